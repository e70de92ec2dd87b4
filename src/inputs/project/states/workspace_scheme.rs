//! The ways in which backends name their Terraform workspaces.

use std::path::Path;

use serde_json::Value as Json;

use crate::project::{DEFAULT_WORKSPACE, StackInput};

/// Backends with [`WorkspaceScheme::CreatesDefault`].
const CREATING_BACKENDS: &[&str] = &["azurerm", "gcs", "kubernetes"];

/// The file in which `init` records the backend of a directory.
pub const BACKEND_RECORD: &str = ".terraform/terraform.tfstate";

/// The way in which a backend names its Terraform workspaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum WorkspaceScheme {
    /// The backend has `default`, and reading it never writes.
    Plain,
    /// The backend always lists `default`, and creates its state when the tool reads it.
    CreatesDefault,
    /// The stack has one workspace in a service such as HCP Terraform. With the name, the tool
    /// refuses a missing workspace. Without it, the tool uses the selection of the directory.
    Single(Option<Box<str>>),
    /// `tags` or `prefix` match workspaces in such a service.
    Matched,
    /// A `cloud` block leaves the name to `TF_WORKSPACE`.
    FromVariable,
}

impl WorkspaceScheme {
    /// Whether the backend can list the workspaces of a stack.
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
            // The block is computed, or the user passed it to `init`.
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
    /// Whether the stack stands for `default` in a service without that workspace. Such a stack
    /// never gets a state.
    pub fn is_missing_default(&self) -> bool {
        use WorkspaceScheme::{FromVariable, Matched};
        *self.workspace == *DEFAULT_WORKSPACE
            && matches!(WorkspaceScheme::new(self), Matched | FromVariable)
    }
}

/// The `type` and the `config` of the backend that `init` recorded in a directory.
pub fn recorded_backend(directory: &Path) -> Option<Json> {
    let path = match std::env::var_os("TF_DATA_DIR").filter(|it| !it.is_empty()) {
        Some(data) => directory.join(data).join("terraform.tfstate"),
        None => directory.join(BACKEND_RECORD),
    };
    let mut record: Json = gantrycd_base::files::read_json(&path)?;
    Some(record.get_mut("backend")?.take())
}
