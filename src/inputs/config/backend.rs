//! The backend of a root module: where Terraform stores its state.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_language::eval::{Scope, evaluate, value_to_json};
use gantrycd_language::syntax::{Body, NestedBlock};
use serde_json::Value as Json;

use super::{BlockRef, ConfigFile, StaticScope};

/// A `backend` or `cloud` block.
#[derive(Clone, Debug)]
pub struct Backend {
    /// Its file.
    pub file: Arc<ConfigFile>,
    /// Its syntax tree.
    pub block: Arc<NestedBlock>,
    /// Its type and arguments, without those of backend files and variables.
    pub config: Arc<BackendConfig>,
}

/// The type and the arguments of a backend. Arguments can be credentials: never show them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct BackendConfig {
    /// The label of the block, or `cloud`.
    pub kind: Box<str>,
    /// A value is `None` if it is unknown. Nested blocks are objects.
    pub arguments: BTreeMap<Box<str>, Option<Json>>,
    /// Whether all text could be read. Only then is a missing argument certainly unset.
    pub is_complete: bool,
}

impl Backend {
    /// Reads the backend of a `terraform` block.
    pub(crate) fn from_settings(settings: &BlockRef) -> Option<Self> {
        let body = settings.parse_body_uncached();
        body.blocks.iter().find_map(|block| {
            let kind = match (&*block.keyword.text, &block.labels[..]) {
                ("backend", [kind]) => kind.text.clone(),
                ("cloud", []) => "cloud".into(),
                _ => return None,
            };
            Some(Self {
                file: settings.file.clone(),
                block: block.clone(),
                config: Arc::new(BackendConfig {
                    kind: kind.into(),
                    arguments: read_arguments(&settings.file, &block.body, &()),
                    is_complete: block.body.errors.is_empty(),
                }),
            })
        })
    }

    /// Evaluates the references in its arguments. Only OpenTofu accepts them.
    pub(crate) fn evaluate(&self, scope: &StaticScope) -> BackendConfig {
        BackendConfig {
            arguments: read_arguments(&self.file, &self.block.body, scope),
            ..BackendConfig::clone(&self.config)
        }
    }
}

impl BackendConfig {
    /// Adds the arguments of a backend file, as `init -backend-config=FILE` does. `None` is a file
    /// that cannot be read, which may replace any argument.
    pub(crate) fn add_file(&mut self, file: Option<&ConfigFile>) {
        let Some(file) = file.filter(|it| it.is_complete()) else {
            self.arguments.values_mut().for_each(|value| *value = None);
            self.is_complete = false;
            return;
        };
        self.arguments
            .extend(read_arguments(file, &file.top_level(), &()));
        for block in file.blocks() {
            let object = read_object(file, &file.body(block.id), &());
            self.arguments.insert(block.keyword.into(), object);
        }
    }

    /// Adds an argument, as `init -backend-config=NAME=VALUE` does. `None` is an unknown value.
    pub(crate) fn add_argument(&mut self, name: &str, value: Option<&str>) {
        self.arguments.insert(name.into(), value.map(Json::from));
    }

    /// The provider of the cloud that has its bucket. `None` for other kinds of backends.
    pub fn storing_cloud(&self) -> Option<&'static str> {
        match &*self.kind {
            // Other servers speak the protocol of S3, and have buckets of their own.
            "s3" if self.has_any(&["endpoint", "endpoints"]) => None,
            "s3" => Some("aws"),
            "gcs" => Some("google"),
            "azurerm" => Some("azurerm"),
            _ => None,
        }
    }

    /// Whether it may use another account than the providers of its stack.
    pub fn has_own_login(&self) -> bool {
        self.has_any(&[
            "profile",
            "role_arn",
            "assume_role",
            "access_key",
            "subscription_id",
        ])
    }

    fn has_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.arguments.contains_key(*name))
    }

    pub(crate) fn has_unknown_arguments(&self) -> bool {
        self.arguments.values().any(Option::is_none)
    }

    /// Whether Terraform refuses to select another workspace.
    pub fn has_one_workspace(&self) -> bool {
        let workspaces = self.arguments.get("workspaces").and_then(Option::as_ref);
        *self.kind == *"http" || workspaces.is_some_and(|it| !it["name"].is_null())
    }

    /// Whether backend files can complete it. Terraform refuses them for a `cloud` block.
    pub fn takes_files(&self) -> bool {
        !self.is_local() && *self.kind != *"cloud"
    }

    /// Whether the state is a file on this disk.
    pub fn is_local(&self) -> bool {
        *self.kind == *"local"
    }

    /// Whether the state is in a service such as HCP Terraform, which has no default workspace.
    pub fn is_cloud(&self) -> bool {
        matches!(&*self.kind, "cloud" | "remote")
    }

    /// Whether it names a location outside of the stack's directory.
    pub(crate) fn has_remote_location(&self) -> bool {
        !self.is_local() && !self.arguments.is_empty()
    }

    /// Whether it is a `local` backend with a `path`, so that `terraform.tfstate` is not the state.
    pub fn has_local_path(&self) -> bool {
        self.is_local() && self.arguments.contains_key("path")
    }

    /// The value of an argument, if it is constant text.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.arguments.get(name)?.as_ref()?.as_str()
    }
}

fn read_arguments(
    file: &ConfigFile,
    body: &Body,
    scope: &dyn Scope,
) -> BTreeMap<Box<str>, Option<Json>> {
    let attributes = body.attributes.iter().map(|attribute| {
        let value = value_to_json(&evaluate(&attribute.value, scope, &file.path));
        (attribute.name.text.as_str().into(), value)
    });
    let blocks = body.blocks.iter().map(|block| {
        (
            block.keyword.text.as_str().into(),
            read_object(file, &block.body, scope),
        )
    });
    attributes.chain(blocks).collect()
}

fn read_object(file: &ConfigFile, body: &Body, scope: &dyn Scope) -> Option<Json> {
    let object: Option<Json> = read_arguments(file, body, scope)
        .into_iter()
        .map(|(name, value)| Some((name, value?)))
        .collect();
    if body.errors.is_empty() { object } else { None }
}
