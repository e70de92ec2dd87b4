//! Classifies backends by how they name and list their Terraform workspaces.
//!
//! Fetching state has to allow for the differences. Most backends have a `default` workspace, but
//! some create its state as a side effect of reading it. HCP Terraform instead selects workspaces
//! by name, tags or prefix.

use std::path::Path;

use serde_json::Value as Json;

use crate::project::{DEFAULT_WORKSPACE, StackInput};

/// The backend types that use [`WorkspaceScheme::CreatesDefault`].
const CREATING_BACKENDS: &[&str] = &["azurerm", "gcs", "kubernetes"];

/// The file in which `init` records a directory's backend configuration.
pub const BACKEND_RECORD: &str = ".terraform/terraform.tfstate";

/// How a backend names its Terraform workspaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum WorkspaceScheme {
    /// The backend has a `default` workspace, and reading it has no side effects.
    Plain,
    /// The backend always lists `default`, and creates its state when Terraform or OpenTofu reads
    /// it.
    CreatesDefault,
    /// The stack has a single workspace in a service such as HCP Terraform. Given the name,
    /// Terraform or OpenTofu fails if the workspace doesn't exist. Without one, it uses the
    /// workspace selected in the directory.
    Single(Option<Box<str>>),
    /// The backend selects workspaces by `tags` or `prefix`, in a service such as HCP Terraform.
    Matched,
    /// A `cloud` block leaves the workspace name to the `TF_WORKSPACE` environment variable.
    FromVariable,
}

impl WorkspaceScheme {
    /// Whether the backend can list the stack's workspaces.
    pub fn has_list(&self) -> bool {
        matches!(self, Self::Plain | Self::CreatesDefault | Self::Matched)
    }

    pub fn new(stack: &StackInput) -> Self {
        let backend = match stack.backend.as_deref() {
            Some(backend) if backend.is_cloud() => backend,
            Some(backend) if CREATING_BACKENDS.contains(&&*backend.kind) => {
                return Self::CreatesDefault;
            }
            _ => return Self::Plain,
        };
        let is_cloud_block = *backend.kind == *"cloud";
        let workspaces = match backend.arguments.get("workspaces") {
            Some(Some(written)) => Some(written.clone()),
            None if is_cloud_block && backend.is_complete => Some(Json::Null),
            // The `workspaces` block is computed or was passed to `init`, so use what `init`
            // recorded.
            _ => recorded_backend(&stack.directory).map(|it| it["config"]["workspaces"].clone()),
        };
        if stack.origin.is_backend_file() {
            return Self::Single(None);
        }
        let Some(workspaces) = workspaces else {
            return Self::Single(None);
        };
        let is_matched = ["tags", "prefix"]
            .iter()
            .any(|it| !workspaces[it].is_null());
        match workspaces["name"].as_str().filter(|name| !name.is_empty()) {
            // The `remote` backend calls its only workspace `default`.
            Some(name) => Self::Single(is_cloud_block.then(|| name.into())),
            None if is_matched => Self::Matched,
            None if is_cloud_block => Self::FromVariable,
            None => Self::Single(None),
        }
    }
}

impl StackInput {
    /// Whether this stack represents the `default` workspace in a service that doesn't have one, in
    /// which case it will never have state.
    pub fn is_missing_default(&self) -> bool {
        use WorkspaceScheme::{FromVariable, Matched};
        *self.workspace == *DEFAULT_WORKSPACE
            && matches!(WorkspaceScheme::new(self), Matched | FromVariable)
    }
}

/// Reads the backend that `init` recorded for a directory, as a JSON object with `type` and
/// `config`. Respects `TF_DATA_DIR`.
pub fn recorded_backend(directory: &Path) -> Option<Json> {
    let path = match std::env::var_os("TF_DATA_DIR").filter(|it| !it.is_empty()) {
        Some(data) => directory.join(data).join("terraform.tfstate"),
        None => directory.join(BACKEND_RECORD),
    };
    let mut record: Json = gantrycd_base::files::read_json(&path)?;
    Some(record.get_mut("backend")?.take())
}
