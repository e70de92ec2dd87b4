//! The address of a state in its backend. A `terraform_remote_state` data source reads the stack that
//! has the same address.
//!
//! The arguments are those of <https://developer.hashicorp.com/terraform/language/backend>.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::config::BackendConfig;

use super::{StackInput, normalize};

/// Identifies a state by the arguments that locate it. Credentials, locks and encryption are left
/// out.
#[derive(Clone, PartialEq, Eq, Hash, Debug, PartialOrd, Ord, Serialize, Deserialize)]
pub enum StateAddress {
    /// The absolute path of a local state.
    File(PathBuf),
    /// The type of the backend, its server, then the values that locate the state in it.
    Remote(Box<[Box<str>]>),
}

impl StateAddress {
    /// `None` if a locating argument or the type of the backend is unknown. `directory` is where
    /// Terraform runs.
    pub fn new(backend: &BackendConfig, workspace: &str, directory: &Path) -> Option<Self> {
        // an empty text is a placeholder for `-backend-config`
        let required = |name| backend.text(name).filter(|text| !text.is_empty());
        let optional = |name, default| match backend.arguments.get(name) {
            None => backend.is_complete.then_some(default),
            Some(Some(Json::Null)) => Some(default),
            Some(_) => backend.text(name),
        };
        let kind = if backend.is_cloud() {
            "remote"
        } else {
            &backend.kind
        };
        let server = identify_server(backend, directory)?;
        let remote = |values: &[&str]| {
            let values = [&[kind, &server], values].concat();
            Self::Remote(values.into_iter().map(Box::from).collect())
        };
        let file = |path: &str| Self::File(follow_link(normalize(&directory.join(path))));
        let is_default = workspace == "default";
        Some(match kind {
            "local" if is_default => file(optional("path", "terraform.tfstate")?),
            "local" => {
                let workspaces = optional("workspace_dir", "terraform.tfstate.d")?;
                file(&format!("{workspaces}/{workspace}/terraform.tfstate"))
            }
            "s3" if is_default => remote(&[required("bucket")?, required("key")?]),
            // readers often write this whole key instead of the workspace
            "s3" => {
                let prefix = optional("workspace_key_prefix", "env:")?;
                let key = format!("{prefix}/{workspace}/{}", required("key")?);
                remote(&[required("bucket")?, key.trim_start_matches('/')])
            }
            "gcs" => {
                let prefix = optional("prefix", "")?.trim_matches('/');
                remote(&[required("bucket")?, prefix, workspace])
            }
            "azurerm" => {
                let account = required("storage_account_name")?;
                remote(&[
                    account,
                    required("container_name")?,
                    required("key")?,
                    workspace,
                ])
            }
            "cos" | "oci" | "oss" => {
                let prefix = match kind {
                    "cos" => optional("prefix", "")?,
                    "oss" => optional("prefix", "env:")?,
                    _ if is_default => "",
                    _ => optional("workspace_key_prefix", "tf-state-env")?,
                };
                let key = optional("key", "terraform.tfstate")?;
                remote(&[
                    required("bucket")?,
                    prefix.trim_matches('/'),
                    key,
                    workspace,
                ])
            }
            "consul" => remote(&[required("path")?, workspace]),
            "http" => remote(&[without_credentials(required("address")?)?]),
            "kubernetes" => {
                let namespace = optional("namespace", "default")?;
                remote(&[namespace, required("secret_suffix")?, workspace])
            }
            "pg" => {
                let database = identify_database(required("conn_str")?)?;
                let schema = optional("schema_name", "terraform_remote_state")?;
                remote(&[
                    &database,
                    schema,
                    optional("table_name", "states")?,
                    workspace,
                ])
            }
            "remote" => {
                let host = optional("hostname", "app.terraform.io")?;
                remote(&[
                    host,
                    required("organization")?,
                    &cloud_workspace(backend, workspace)?,
                ])
            }
            _ => return None,
        })
    }
}

impl StackInput {
    /// Where the stack stores its state. `None` if that is unknown.
    pub(crate) fn find_state_address(&self) -> Option<StateAddress> {
        self.address_in(&self.workspace).or_else(|| {
            let is_local = self.backend.as_ref().is_none_or(|it| it.is_local());
            let state = self.stored_state().filter(|_| is_local)?;
            Some(StateAddress::File(state.path.to_path_buf()))
        })
    }

    /// Where the backend of the stack stores the state of a Terraform workspace.
    pub(super) fn address_in(&self, workspace: &str) -> Option<StateAddress> {
        let implicit = BackendConfig {
            kind: "local".into(),
            arguments: BTreeMap::new(),
            // an unread file may have a backend
            is_complete: self.has_all_files(),
        };
        let backend = self.backend.as_deref().unwrap_or(&implicit);
        StateAddress::new(backend, workspace, &self.directory)
    }
}

/// The target if a state file is a symbolic link. A reader may name either of them.
fn follow_link(path: PathBuf) -> PathBuf {
    match (path.read_link(), path.parent()) {
        (Ok(target), Some(directory)) => normalize(&directory.join(target)),
        _ => path,
    }
}

/// Identifies the server, cluster or cloud of a backend. Two of them can have states with equal
/// names. `None` if an argument that selects it is unknown.
fn identify_server(backend: &BackendConfig, directory: &Path) -> Option<String> {
    let argument = |name: &str| match backend.arguments.get(name) {
        None => backend.is_complete.then_some(Json::Null),
        Some(value) => value.clone(),
    };
    let arguments =
        |names: &[&str]| -> Option<Json> { names.iter().map(|name| argument(name)).collect() };
    let server = match &*backend.kind {
        "s3" => {
            let (endpoints, deprecated) = (argument("endpoints")?, argument("endpoint")?);
            let endpoint = endpoints["s3"].as_str().or(deprecated.as_str());
            // The name of a bucket is unique in one partition.
            let region = backend.text("region").unwrap_or_default();
            let partitions = ["cn-", "us-gov-", "eusc-"];
            json!([
                endpoint,
                partitions
                    .iter()
                    .find(|prefix| region.starts_with(**prefix))
            ])
        }
        "azurerm" => json!([
            argument("environment")?.as_str().unwrap_or("public"),
            argument("metadata_host")?
        ]),
        "gcs" => argument("storage_custom_endpoint")?,
        "cos" => arguments(&["region", "endpoint", "domain"])?,
        "oci" => arguments(&["region", "namespace"])?,
        "consul" => arguments(&["address", "datacenter"])?,
        "kubernetes" => {
            let (path, paths) = (argument("config_path")?, argument("config_paths")?);
            let paths = paths.as_array().into_iter().flatten().chain([&path]);
            let files = paths.filter_map(Json::as_str).map(|path| {
                if path.starts_with('~') {
                    return path.to_owned();
                }
                normalize(&directory.join(path)).display().to_string()
            });
            let cluster = arguments(&[
                "host",
                "config_context",
                "config_context_cluster",
                "in_cluster_config",
            ])?;
            json!([Vec::from_iter(files), cluster])
        }
        _ => Json::Null,
    };
    Some(server.to_string())
}

/// The parts of a PostgreSQL URL that select the database. Parameters can replace its host and path.
fn identify_database(url: &str) -> Option<String> {
    let mut parts = without_credentials(url)?.split(['?', '&']);
    let mut locating = vec![parts.next()?];
    locating.extend(parts.filter(|parameter| {
        matches!(
            parameter.split_once('='),
            Some(("host" | "port" | "dbname", _))
        )
    }));
    Some(locating.join("&"))
}

/// A URL from its host on. `None` for other text.
fn without_credentials(url: &str) -> Option<&str> {
    let (_, rest) = url.split_once("://")?;
    let authority = rest.split('/').next()?;
    Some(&rest[authority.rfind('@').map_or(0, |at| at + 1)..])
}

/// The name of a workspace in a service such as HCP Terraform.
fn cloud_workspace(backend: &BackendConfig, workspace: &str) -> Option<String> {
    let workspaces = backend.arguments.get("workspaces")?.as_ref()?;
    if let Some(name) = workspaces["name"].as_str() {
        return Some(name.to_owned());
    }
    let prefix = workspaces["prefix"].as_str().unwrap_or_default();
    (workspace != "default").then(|| format!("{prefix}{workspace}"))
}
