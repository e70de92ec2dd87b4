//! Derives a `StateAddress` from a backend's arguments, following each backend type's naming rules.
//!
//! For example, the `s3` backend with `key = "app.tfstate"` stores the workspace `prod` at
//! `env:/prod/app.tfstate`. Applying these rules and the defaults lets us match backends that
//! describe the same state differently. See
//! <https://developer.hashicorp.com/terraform/language/backend>.

use std::borrow::Cow;
use std::path::{Path, PathBuf};

use gantrycd_base::files::path_text;
use serde_json::{Value as Json, json};

use crate::config::BackendConfig;
use crate::project::{DEFAULT_WORKSPACE, normalize};

use super::{AddressGap, StateAddress};

/// The default name of a state file or object.
const DEFAULT_KEY: &str = "terraform.tfstate";

impl StateAddress {
    /// Like [`Self::new`], but returns the reason if the address can't be determined.
    pub fn locate(
        backend: &BackendConfig,
        workspace: &str,
        directory: &Path,
    ) -> Result<Self, AddressGap> {
        let mut reader = AddressReader {
            backend,
            workspace,
            directory,
            missing: Vec::new(),
            unknown: Vec::new(),
        };
        let address = reader.read().ok_or(AddressGap::Unsupported)?;
        let AddressReader {
            missing, unknown, ..
        } = reader;
        if missing.is_empty() && unknown.is_empty() {
            Ok(address)
        } else {
            Err(AddressGap::Arguments { missing, unknown })
        }
    }
}

/// Reads the backend arguments that locate a state. It carries on after a missing or unknown
/// argument, so that all of them can be reported together.
struct AddressReader<'a> {
    backend: &'a BackendConfig,
    workspace: &'a str,
    /// The directory that Terraform runs in.
    directory: &'a Path,
    missing: Vec<&'static str>,
    unknown: Vec<&'static str>,
}

impl<'a> AddressReader<'a> {
    /// Builds the address, or returns `None` for an unsupported backend.
    ///
    /// Where the Terraform workspace is part of the stored object's name, the address uses that
    /// full name. Consumers often spell it out, as in `key = "env:/prod/app.tfstate"`, instead of
    /// setting `workspace`.
    fn read(&mut self) -> Option<StateAddress> {
        let workspace = self.workspace;
        let kind = if self.backend.is_cloud() {
            "remote"
        } else {
            &self.backend.kind
        };
        let names: Vec<Cow<str>> = match kind {
            "local" => return Some(self.read_file()),
            "s3" => {
                let bucket = self.required("bucket");
                let key = self.required("key");
                vec![bucket.into(), self.key_in_workspace(key, "env:")]
            }
            "oci" => {
                let bucket = self.required("bucket");
                let key = self.optional("key", DEFAULT_KEY);
                vec![bucket.into(), self.key_in_workspace(key, "tf-state-env")]
            }
            "gcs" => {
                let bucket = self.required("bucket");
                let prefix = self.optional("prefix", "").trim_matches('/');
                vec![bucket.into(), prefix.into(), workspace.into()]
            }
            "azurerm" => {
                let account = self.required("storage_account_name");
                let container = self.required("container_name");
                let key = self.required("key");
                vec![
                    account.into(),
                    container.into(),
                    self.with_suffix(key, "env:"),
                ]
            }
            "cos" | "oss" => {
                let bucket = self.required("bucket");
                let prefix = self.optional("prefix", if kind == "oss" { "env:" } else { "" });
                let key = self.optional("key", DEFAULT_KEY);
                let workspace = if self.is_default() { "" } else { workspace };
                vec![bucket.into(), join_path([prefix, workspace, key]).into()]
            }
            "consul" => {
                let path = self.required("path");
                vec![self.with_suffix(path, "-env:")]
            }
            "http" => vec![self.parsed("address", without_credentials).into()],
            "kubernetes" => {
                let namespace = self.optional("namespace", "default");
                vec![
                    namespace.into(),
                    self.required("secret_suffix").into(),
                    workspace.into(),
                ]
            }
            "pg" => {
                let database = self.parsed("conn_str", identify_database);
                let schema = self.optional("schema_name", "terraform_remote_state");
                let table = self.optional("table_name", "states");
                vec![
                    database.into(),
                    schema.into(),
                    table.into(),
                    workspace.into(),
                ]
            }
            "remote" => {
                let host = self.optional("hostname", "app.terraform.io");
                let organization = self.required("organization");
                vec![
                    host.into(),
                    organization.into(),
                    self.cloud_workspace().into(),
                ]
            }
            _ => return None,
        };
        let values = [kind.into(), self.identify_server().into()]
            .into_iter()
            .chain(names);
        Some(StateAddress::Remote(values.map(Box::from).collect()))
    }

    fn read_file(&mut self) -> StateAddress {
        let path = if self.is_default() {
            PathBuf::from(self.optional("path", DEFAULT_KEY))
        } else {
            let workspaces = self.optional("workspace_dir", "terraform.tfstate.d");
            [workspaces, self.workspace, DEFAULT_KEY].iter().collect()
        };
        StateAddress::File(follow_link(normalize(&self.directory.join(path))))
    }

    fn is_default(&self) -> bool {
        self.workspace == DEFAULT_WORKSPACE
    }

    /// Returns an argument's value, or null if it is unset or unknown. Unknown arguments are added
    /// to `unknown`.
    fn value(&mut self, name: &'static str) -> &'a Json {
        match self.backend.arguments.get(name) {
            Some(Some(value)) => return value,
            None if self.backend.is_complete => {}
            _ => self.unknown.push(name),
        }
        &Json::Null
    }

    fn optional(&mut self, name: &'static str, default: &'a str) -> &'a str {
        match self.value(name) {
            Json::String(text) => return text,
            Json::Null => {}
            _ => self.unknown.push(name),
        }
        default
    }

    fn required(&mut self, name: &'static str) -> &'a str {
        let text = self.optional(name, "");
        // An empty string is a placeholder to be filled in with `-backend-config`.
        if text.is_empty() {
            self.note_missing(name);
        }
        text
    }

    fn note_missing(&mut self, name: &'static str) {
        if !self.unknown.contains(&name) {
            self.missing.push(name);
        }
    }

    /// Reads and parses a required argument, treating it as unknown if parsing fails.
    fn parsed<T: Default>(&mut self, name: &'static str, parse: fn(&'a str) -> Option<T>) -> T {
        let text = self.required(name);
        let parsed = parse(text);
        if parsed.is_none() && !text.is_empty() {
            self.unknown.push(name);
        }
        parsed.unwrap_or_default()
    }

    fn key_in_workspace(&mut self, key: &'a str, default_prefix: &'a str) -> Cow<'a, str> {
        if self.is_default() {
            return key.into();
        }
        let prefix = self.optional("workspace_key_prefix", default_prefix);
        join_path([prefix, self.workspace, key]).into()
    }

    fn with_suffix(&self, name: &'a str, separator: &str) -> Cow<'a, str> {
        if self.is_default() {
            return name.into();
        }
        [name, separator, self.workspace].concat().into()
    }

    /// Returns the full name of the workspace in a service such as HCP Terraform.
    fn cloud_workspace(&mut self) -> String {
        let workspaces = self.value("workspaces");
        if let Some(name) = workspaces["name"].as_str() {
            return name.to_owned();
        }
        if workspaces.is_null() || self.is_default() {
            self.note_missing("workspaces");
        }
        let prefix = workspaces["prefix"].as_str().unwrap_or_default();
        [prefix, self.workspace].concat()
    }

    /// Identifies the server, cluster or cloud that the backend talks to, because states on
    /// different servers can have the same name.
    fn identify_server(&mut self) -> String {
        let server = match &*self.backend.kind {
            "s3" => {
                let endpoints = self.value("endpoints");
                let deprecated = self.value("endpoint");
                let endpoint = endpoints["s3"].as_str().or(deprecated.as_str());
                // Bucket names are only unique within an AWS partition.
                let region = self.backend.text("region").unwrap_or_default();
                let partition = ["cn-", "us-gov-", "eusc-"]
                    .into_iter()
                    .find(|prefix| region.starts_with(prefix));
                json!([endpoint.map(|it| it.trim_end_matches('/')), partition])
            }
            "azurerm" => json!([
                self.optional("environment", "public"),
                self.value("metadata_host")
            ]),
            "gcs" => json!(
                self.optional("storage_custom_endpoint", "")
                    .trim_end_matches('/')
            ),
            "cos" => json!(["region", "endpoint", "domain"].map(|it| self.value(it))),
            "oci" => json!(["region", "namespace"].map(|it| self.value(it))),
            "consul" => json!(["address", "datacenter"].map(|it| self.value(it))),
            "kubernetes" => self.identify_cluster(),
            _ => Json::Null,
        };
        server.to_string()
    }

    fn identify_cluster(&mut self) -> Json {
        let path = self.value("config_path");
        let paths = self.value("config_paths");
        let paths = paths.as_array().into_iter().flatten().chain([path]);
        let files = paths.filter_map(Json::as_str).map(|path| {
            if path.starts_with('~') {
                return path.to_owned();
            }
            path_text(&normalize(&self.directory.join(path))).into_owned()
        });
        let files: Vec<_> = files.collect();
        let cluster = [
            "host",
            "config_context",
            "config_context_cluster",
            "in_cluster_config",
        ];
        json!([files, cluster.map(|it| self.value(it))])
    }
}

/// Joins the parts of an object name with `/`, dropping empty segments as Go's `path.Join` does.
fn join_path(parts: [&str; 3]) -> String {
    let steps = parts.into_iter().flat_map(|part| part.split('/'));
    steps
        .filter(|step| !step.is_empty())
        .collect::<Vec<_>>()
        .join("/")
}

/// Resolves `path` if it is a symlink, because a consumer may refer to either the link or its
/// target.
fn follow_link(path: PathBuf) -> PathBuf {
    match (path.read_link(), path.parent()) {
        (Ok(target), Some(directory)) => normalize(&directory.join(target)),
        _ => path,
    }
}

/// Extracts the parts of a PostgreSQL connection string that select the database. The string is
/// either a list of `name=value` parameters, or a URL whose query parameters can override its host
/// and path.
fn identify_database(connection: &str) -> Option<String> {
    let is_locating = |parameter: &&str| {
        matches!(
            parameter.split_once('='),
            Some(("host" | "port" | "dbname", _))
        )
    };
    if let Some(url) = without_credentials(connection) {
        let mut parts = url.split(['?', '&']);
        let path = parts.next();
        return Some(
            path.into_iter()
                .chain(parts.filter(is_locating))
                .collect::<Vec<_>>()
                .join("&"),
        );
    }
    // Give up on quoted or escaped values, because a password could contain something that looks
    // like a parameter.
    if connection.contains(['\'', '\\']) {
        return None;
    }
    let mut parameters: Vec<_> = connection.split_whitespace().filter(is_locating).collect();
    parameters.sort_unstable();
    let has = |name| parameters.iter().any(|it| it.starts_with(name));
    (has("host=") && has("dbname=")).then(|| parameters.join("&"))
}

/// Strips the scheme and credentials from a URL. Returns `None` if the string isn't a URL, or if it
/// may have a password containing `/`, which would make the host ambiguous.
fn without_credentials(url: &str) -> Option<&str> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split('/').next()?;
    let from_host = &rest[authority.rfind('@').map_or(0, |at| at + 1)..];
    let has_late_credentials = from_host
        .split_once('@')
        .is_some_and(|(start, _)| start.contains(':'));
    (scheme.chars().all(char::is_alphanumeric) && !has_late_credentials).then_some(from_host)
}
