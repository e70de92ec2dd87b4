//! Reads a root module's `backend` or `cloud` block, which says where Terraform stores its state.
//! We need this to find a stack's state and to notice when two stacks share one.
//!
//! The block may be only a partial configuration. `BackendConfig` can therefore be completed with
//! backend files and single arguments, as `terraform init -backend-config` does.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_language::eval::{Scope, evaluate, value_to_json};
use gantrycd_language::syntax::{Body, NestedBlock};
use serde_json::Value as Json;

use super::{BlockRef, ConfigFile, StaticScope};

/// A `backend` or `cloud` block.
#[derive(Clone, Debug)]
pub struct Backend {
    /// The file that contains the block.
    pub file: Arc<ConfigFile>,
    /// The block's syntax tree.
    pub block: Arc<NestedBlock>,
    /// The backend's type and arguments, before any backend files or variable values are applied.
    pub config: Arc<BackendConfig>,
}

/// A backend's type and arguments. The arguments can include credentials, so never display them.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct BackendConfig {
    /// The backend type, such as `s3`, or `cloud` for a `cloud` block.
    pub kind: Box<str>,
    /// The arguments by name, with `None` for an unknown value. Nested blocks are stored as
    /// objects.
    pub arguments: BTreeMap<Box<str>, Option<Json>>,
    /// Whether the whole configuration could be read. If not, an argument that is missing from
    /// `arguments` may still be set.
    pub is_complete: bool,
}

impl Backend {
    /// Reads the `backend` or `cloud` block in the `terraform` block `settings`, if there is one.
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

    /// Whether the block refers to variables or local values, as OpenTofu allows.
    pub fn is_computed(&self) -> bool {
        let literals = read_arguments(&self.file, &self.block.body, &());
        literals.values().any(Option::is_none)
    }

    /// Returns the configuration with references to variables and local values evaluated in
    /// `scope`. OpenTofu allows these in a backend block, but Terraform doesn't.
    pub(crate) fn evaluate(&self, scope: &StaticScope) -> BackendConfig {
        BackendConfig {
            arguments: read_arguments(&self.file, &self.block.body, scope),
            ..BackendConfig::clone(&self.config)
        }
    }
}

impl BackendConfig {
    /// Merges in the arguments from a backend file, as `init -backend-config=FILE` does.
    ///
    /// A file that is unreadable (`None`) or malformed could override any argument, so it makes all
    /// of them unknown.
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

    /// Sets one argument, as `init -backend-config=NAME=VALUE` does. Pass `None` if the value is
    /// unknown.
    pub(crate) fn add_argument(&mut self, name: &str, value: Option<&str>) {
        self.arguments.insert(name.into(), value.map(Json::from));
    }

    /// Returns the provider for the cloud that hosts the state bucket, such as `aws` for `s3`.
    /// Returns `None` if the backend doesn't use AWS, Google Cloud or Azure storage.
    pub fn state_bucket_provider(&self) -> Option<&'static str> {
        match &*self.kind {
            // A custom endpoint may be an S3-compatible server, whose buckets are unrelated to AWS.
            "s3" if self.has_any(&["endpoint", "endpoints"]) => None,
            "s3" => Some("aws"),
            "gcs" => Some("google"),
            "azurerm" => Some("azurerm"),
            _ => None,
        }
    }

    /// Whether the backend selects its own credentials or subscription, and so may use a different
    /// account than the stack's providers.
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

    pub fn has_unknown_arguments(&self) -> bool {
        self.arguments.values().any(Option::is_none)
    }

    /// Whether the backend is limited to one workspace, so that Terraform refuses to select
    /// another.
    pub fn has_one_workspace(&self) -> bool {
        let workspaces = self.arguments.get("workspaces").and_then(Option::as_ref);
        *self.kind == *"http" || workspaces.is_some_and(|it| !it["name"].is_null())
    }

    /// Whether backend files can complete this configuration. That excludes the `local` backend,
    /// and `cloud` blocks, for which Terraform rejects them.
    pub fn accepts_backend_files(&self) -> bool {
        !self.is_local() && *self.kind != *"cloud"
    }

    /// Whether this is the `local` backend, which keeps the state in a file on disk.
    pub fn is_local(&self) -> bool {
        *self.kind == *"local"
    }

    /// Whether the state is kept in a service such as HCP Terraform, which has no default
    /// workspace.
    pub fn is_cloud(&self) -> bool {
        matches!(&*self.kind, "cloud" | "remote")
    }

    /// Whether this is a remote backend with at least one argument, and so names a location that
    /// doesn't depend on the stack's directory.
    pub(crate) fn has_remote_location(&self) -> bool {
        !self.is_local() && !self.arguments.is_empty()
    }

    /// Whether this is a `local` backend that sets `path` instead of using the default
    /// `terraform.tfstate`.
    pub fn has_local_path(&self) -> bool {
        self.is_local() && self.arguments.contains_key("path")
    }

    /// Returns the value of argument `name` if it is a known string.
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
