//! Decides how sure we can be that a stack writes to the state that its backend block describes.
//!
//! The user might select another Terraform workspace, pass different arguments to `init`, or only
//! use the directory as a template. In those cases, identical backend blocks don't prove that two
//! stacks overwrite each other's state.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use crate::config::{BackendConfig, Module};
use crate::github::inputs::SiblingStacks;
use crate::github::repository::GithubRepository;
use crate::github::workflows::SelectedWorkspace;
use crate::project::{DEFAULT_WORKSPACE, StackDefinition, StackInput, StateAddress, Workspace};

/// The choices made outside the configuration that affect which state a stack uses.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub struct StateSelection {
    /// The Terraform workspaces selected by `.terraform/environment` or by GitHub workflows.
    workspaces: BTreeSet<Box<str>>,
    /// Whether a workflow or the Terragrunt unit may select a Terraform workspace whose name we
    /// don't know.
    has_unknown_workspace: bool,
    /// Whether a workflow may override a backend argument that locates the state, and the settings
    /// don't provide its value.
    is_overridden: bool,
    /// Whether the stack has backend files, and workflows pass all of them when running in its
    /// directory.
    has_workflow: bool,
}

impl StateSelection {
    pub(crate) fn new(
        workspace: &Workspace,
        github: Option<&GithubRepository>,
        stack: &StackDefinition,
        backend: Option<&BackendConfig>,
    ) -> Self {
        let on_disk = workspace.listing.selected_workspaces.get(&*stack.directory);
        let mut selection = Self {
            workspaces: on_disk.into_iter().cloned().collect(),
            has_unknown_workspace: stack
                .unit
                .as_ref()
                .is_some_and(|it| it.may_select_workspace),
            ..Self::default()
        };
        let Some(github) = github else {
            return selection;
        };
        let mut arguments = backend
            .into_iter()
            .flat_map(|it| locating_arguments(&it.kind));
        selection.is_overridden = arguments.any(|name| {
            github.may_pass_to_backend(&stack.directory, name)
                && !stack.backend_arguments.contains_key(*name)
        });
        let mut files = stack.backend_files.iter();
        selection.has_workflow =
            files.len() > 0 && files.all(|file| github.passes_backend_file(&stack.directory, file));
        for selected in github.selected_workspaces(&stack.directory) {
            match selected {
                SelectedWorkspace::Named(name) => _ = selection.workspaces.insert(name.into()),
                SelectedWorkspace::Unknown => selection.has_unknown_workspace = true,
                SelectedWorkspace::Unselected => {}
            }
        }
        selection
    }
}

/// Which states are written when a stack is applied.
pub enum WrittenStates {
    /// The state at the stack's own address.
    Own,
    /// The states of the Terraform workspaces that are selected for the stack's directory.
    Selected(Vec<StateAddress>),
    /// The directory appears to be used with Terraform workspaces that we can't name, so `default`
    /// may be unused.
    AnyWorkspace,
}

impl StackInput {
    /// Whether this stack is one of a directory's environments, with no variable file or workflow
    /// to show that it is actually applied.
    pub(crate) fn is_unconfirmed_environment(&self) -> bool {
        self.completeness.lacks_var_files()
            || self.completeness.has_only_shared_file && !self.state_selection.has_workflow
    }

    pub fn written_states(&self) -> WrittenStates {
        let selection = &self.state_selection;
        if *self.workspace != *DEFAULT_WORKSPACE || self.is_declared || !self.supports_workspaces()
        {
            WrittenStates::Own
        } else if !selection.workspaces.is_empty() {
            let names = selection.workspaces.iter();
            WrittenStates::Selected(names.filter_map(|it| self.address_in(it)).collect())
        } else if selection.has_unknown_workspace || self.seems_to_use_workspaces() {
            WrittenStates::AnyWorkspace
        } else {
            WrittenStates::Own
        }
    }

    /// Returns the backend's `workspace_key_prefix`, if it is set and this stack is in the
    /// `default` workspace.
    pub fn workspace_key_prefix(&self) -> Option<&str> {
        let prefix = self.backend.as_ref()?.text("workspace_key_prefix")?;
        (*self.workspace == *DEFAULT_WORKSPACE).then(|| prefix.trim_end_matches('/'))
    }

    /// Whether the backend keeps a separate state for each Terraform workspace. Some, such as
    /// `http`, only have one.
    pub fn supports_workspaces(&self) -> bool {
        self.address_in("other") != self.address_in(DEFAULT_WORKSPACE)
    }

    /// Whether this stack is probably meant to run in a named Terraform workspace like `other`'s,
    /// which doesn't exist yet. That is the case if its configuration uses `terraform.workspace`,
    /// but all we know of is a `default` workspace without state.
    pub fn needs_named_workspace_like(&self, other: &Self) -> bool {
        let mut nodes = self.tree.iter().flat_map(|tree| tree.nodes());
        *self.workspace == *DEFAULT_WORKSPACE
            && other.workspace != self.workspace
            && self.local_state().is_none()
            && self.siblings != SiblingStacks::OtherWorkspaces
            && nodes.any(|node| uses_workspace_name(&node.module))
    }

    pub fn seems_to_use_workspaces(&self) -> bool {
        let mut arguments = self.backend.iter().flat_map(|it| it.arguments.keys());
        let mut nodes = self.tree.iter().flat_map(|tree| tree.nodes());
        self.siblings == SiblingStacks::OtherWorkspaces
            || arguments.any(|name| matches!(&**name, "workspace_key_prefix" | "workspace_dir"))
            || nodes.any(|node| uses_workspace_name(&node.module))
    }

    /// Whether part of the state address may come from `init` options or environment variables,
    /// even if the backend block would work without them.
    pub fn may_have_partial_backend(&self) -> bool {
        let Some(backend) = self.backend.as_ref().filter(|it| !it.is_local()) else {
            return false;
        };
        let mut names = locating_arguments(&backend.kind).iter();
        self.state_selection.is_overridden
            || names.any(|name| !backend.arguments.contains_key(*name))
    }

    /// Whether the backend looks like a template, because it contains a placeholder such as
    /// `<bucket>` or a name that the service would reject.
    pub fn is_template(&self) -> bool {
        self.backend.as_ref().is_some_and(|backend| {
            locating_arguments(&backend.kind)
                .iter()
                .chain(&["workspace_key_prefix"])
                .any(|name| {
                    let value = backend.arguments.get(*name).and_then(Option::as_ref);
                    value.is_some_and(|value| is_placeholder(&backend.kind, name, value))
                })
        })
    }
}

fn uses_workspace_name(module: &Module) -> bool {
    let mut texts = module.files.iter().map(|file| file.source().text());
    texts.any(|text| text.contains("workspace"))
        && (module.uses("terraform", "workspace") || module.uses("tofu", "workspace"))
}

/// Lists the arguments that usually distinguish one state from another for a backend type. The last
/// one is the most specific.
pub fn locating_arguments(kind: &str) -> &'static [&'static str] {
    match kind {
        "s3" | "oci" => &["bucket", "key"],
        "gcs" | "cos" | "oss" => &["bucket", "prefix"],
        "azurerm" => &["storage_account_name", "container_name", "key"],
        "cloud" | "remote" => &["organization", "workspaces"],
        "consul" => &["address", "path"],
        "http" => &["address"],
        "kubernetes" => &["config_context", "secret_suffix"],
        "pg" => &["conn_str", "schema_name"],
        "local" => &["path"],
        _ => &[],
    }
}

fn is_placeholder(kind: &str, argument: &str, value: &Json) -> bool {
    match value {
        Json::String(text) => text.contains(['$', '<', '{']) || !is_accepted(kind, argument, text),
        Json::Object(entries) => entries
            .values()
            .any(|it| is_placeholder(kind, argument, it)),
        _ => false,
    }
}

/// Whether `name` follows the service's naming rules for this backend argument. Arguments without
/// known rules are accepted.
fn is_accepted(kind: &str, argument: &str, name: &str) -> bool {
    let (punctuation, allows_upper_case) = match (kind, argument) {
        ("s3", "bucket") => (".-", false),
        ("gcs", "bucket") => (".-_", false),
        ("cos" | "oss", "bucket") | ("azurerm", "container_name") => ("-", false),
        ("azurerm", "storage_account_name") => ("", false),
        ("oci", "bucket") | (_, "organization") => (".-_", true),
        _ => return true,
    };
    name.starts_with(|letter: char| letter.is_ascii_alphanumeric())
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || punctuation.contains(it))
        && (allows_upper_case || !name.contains(|it: char| it.is_ascii_uppercase()))
}
