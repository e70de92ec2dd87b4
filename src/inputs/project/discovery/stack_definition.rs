//! Describes a discovered stack: its name and directory, the backend and variable files passed to
//! it, and its state.
//!
//! The state may be a local file or an inventory (state that was fetched or imported into
//! `.gantrycd/state`). A saved plan can supply it too, and missing state can be substituted from
//! the organization index or an older revision. Module trees and variable values are added later,
//! in `StackInput`.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use crate::github::inputs::{AppliedStack, SiblingStacks};
use crate::project::states::given_plans::AttachedPlan;
use crate::project::states::plan_fit::RejectedPlan;
use crate::project::states::published_states::PublishedState;
use crate::project::{AssumedState, StackId, StackOrigin};
use crate::settings::{PassedArguments, Settings, StackName, Tool};
use crate::state::State;
use crate::terragrunt::Unit;

/// A stack as found by discovery. Most edits to its configuration leave the definition valid.
#[derive(Clone, PartialEq, Debug)]
pub struct StackDefinition {
    pub id: StackId,
    pub origin: StackOrigin,
    /// The stack's name, which is `origin` formatted as a string. Use `origin` instead of parsing
    /// this.
    pub name: Box<str>,
    /// The name of the stack's Terraform workspace.
    pub workspace: Box<str>,
    /// Whether `gantrycd.hcl` declares this Terraform workspace.
    pub is_declared: bool,
    /// The absolute path of the directory in which the stack is applied.
    pub directory: Arc<Path>,
    /// The absolute path of the root module's directory, or `None` for a stack without
    /// configuration.
    pub root_module: Option<Arc<Path>>,
    /// The directory's Terragrunt unit, if any, which supplies the root module and the backend.
    pub unit: Option<Arc<Unit>>,
    /// The `-backend-config` files that complete the backend block. Later files take precedence.
    pub backend_files: Box<[Arc<Path>]>,
    /// The arguments from the `backend_config` setting, which take precedence over `backend_files`.
    pub backend_arguments: PassedArguments,
    /// The files passed with `-var-file`, or `None` if the `var_files` setting isn't used.
    pub var_files: Option<Box<[Arc<Path>]>>,
    /// Whether other stacks share this directory, and how they differ from this one.
    pub siblings: SiblingStacks,
    /// The stack's current state, if available.
    pub state: Option<StackState>,
    /// An inventory recording that the backend had no state for this stack.
    pub absent_state: Option<StackState>,
    /// An inventory that isn't used, because it was fetched when the backend pointed to a different
    /// address.
    pub foreign_state: Option<StackState>,
    /// State files that exist but couldn't be read, in whole or in part.
    pub unreadable: Vec<UnreadableState>,
    /// A saved plan to use instead of our own prediction. If present, `state` is the plan's prior
    /// state.
    pub plan: Option<AttachedPlan>,
    /// A saved plan that isn't used, because it doesn't match the stack.
    pub rejected_plan: Option<RejectedPlan>,
    /// Resource instances from the organization index that substitute for missing state.
    pub published: Option<Arc<PublishedState>>,
    /// Resource instances predicted from an older revision that substitute for missing state.
    pub assumed: Option<Arc<AssumedState>>,
}

impl StackDefinition {
    /// Returns a copy of the definition with an updated Terragrunt unit.
    pub fn with_unit(&self, unit: &Arc<Unit>) -> Self {
        Self {
            root_module: Some(unit.module.directory.clone()),
            unit: Some(unit.clone()),
            ..self.clone()
        }
    }

    /// Whether `refresh` found no state for the stack in its backend. A destroyed stack is
    /// different: it still has a `state`, just an empty one.
    pub fn is_never_applied(&self) -> bool {
        self.state.is_none() && self.absent_state.is_some()
    }

    /// Whether the stack has state other than the empty one that `init` writes to some backends.
    pub fn has_used_state(&self) -> bool {
        self.state.as_ref().is_some_and(|it| !it.file.is_unused())
    }

    /// Whether this is an undeclared `default` workspace that was never applied, in a directory
    /// that has other Terraform workspaces.
    pub fn is_unused_default_workspace(&self) -> bool {
        self.is_never_applied()
            && !self.is_declared
            && self.origin.suffix().is_none()
            && self.siblings == SiblingStacks::OtherWorkspaces
    }

    /// Whether `refresh` found that the stack's cached state no longer matches the backend.
    pub fn has_outdated_copy(&self) -> bool {
        let copy = self.state.as_ref().or(self.absent_state.as_ref());
        copy.is_some_and(|copy| copy.file.is_outdated)
    }

    /// Returns the cached state of a stack whose directory was deleted or has no configuration.
    /// `refresh` has no way to update such state.
    pub fn orphaned_copy(&self) -> Option<&StackState> {
        let state = self.local_state()?;
        if !self.has_only_state() {
            return None;
        }
        state.file.cached_at.is_some().then_some(state)
    }

    /// Whether the stack's directory was deleted or has no configuration.
    pub fn has_only_state(&self) -> bool {
        self.root_module.is_none() && self.origin.directory().is_some()
    }

    /// Whether other stacks share this stack's directory.
    pub fn has_siblings(&self) -> bool {
        self.siblings != SiblingStacks::None
    }

    /// Returns the stack's name without its `@NAME` suffix.
    pub fn base_name(&self) -> &str {
        self.origin.directory().unwrap_or(&self.name)
    }

    /// Returns the names by which `gantrycd.hcl` can refer to the stack.
    pub fn settings_name(&self) -> StackName<'_> {
        StackName {
            full: &self.name,
            directory: self.base_name(),
        }
    }

    /// Returns whether the settings select Terraform or OpenTofu for this stack. Always `None` for
    /// a Terragrunt unit, since Terragrunt makes its own choice.
    pub(crate) fn tool_setting(&self, settings: &Settings) -> Option<Tool> {
        let tool = settings
            .layers()
            .find_map(|layer| layer.states.tool(self.settings_name()));
        if self.unit.is_none() { tool } else { None }
    }

    /// Returns the details needed to match the stack with a workflow step.
    pub fn as_applied(&self) -> AppliedStack<'_> {
        AppliedStack {
            directory: &self.directory,
            workspace: &self.workspace,
            siblings: self.siblings,
        }
    }

    /// Whether backend files or the `backend_config` setting complete the stack's backend block.
    pub fn has_backend_options(&self) -> bool {
        !self.backend_files.is_empty() || !self.backend_arguments.is_empty()
    }

    /// Returns the `backend_config` arguments whose values are known.
    pub fn known_backend_arguments(&self) -> impl Iterator<Item = (&str, &str)> {
        self.backend_arguments
            .iter()
            .filter_map(|(name, value)| Some((name.as_str(), value.as_deref()?)))
    }

    /// Whether a file is passed to this stack with `-backend-config` or `-var-file`.
    pub fn is_passed(&self, path: &Path) -> bool {
        self.var_files
            .iter()
            .flatten()
            .chain(&self.backend_files)
            .any(|file| file.as_os_str() == path.as_os_str())
    }

    /// Whether both stacks have the same version of the same state file, or both have no state.
    pub fn has_same_state(&self, other: &Self) -> bool {
        match (&self.state, &other.state) {
            (Some(own), Some(other)) => own.is_same_version(other),
            (own, other) => own.is_none() && other.is_none(),
        }
    }
}

/// A stack's parsed state, and the file it was read from.
#[derive(Clone, Debug)]
pub struct StackState {
    /// The absolute path of the state file or inventory.
    pub path: Arc<Path>,
    pub file: Arc<State>,
    /// When the state was last known to be current: the inventory's fetch time, or else the file's
    /// modification time.
    pub modified: Option<SystemTime>,
}

impl StackState {
    /// Returns the lineage, the ID that Terraform keeps across all versions and copies of a state.
    pub fn lineage(&self) -> Option<&str> {
        self.file.lineage.as_deref().filter(|it| !it.is_empty())
    }

    /// Returns an [`UnreadableState`] describing the state's malformed resources, if it has any.
    pub(super) fn malformed_part(&self) -> Option<UnreadableState> {
        let problem = match self.file.malformed_rows {
            0 => return None,
            1 => "1 resource in it is malformed".to_owned(),
            count => format!("{count} resources in it are malformed"),
        };
        Some(UnreadableState {
            path: self.path.clone(),
            problem,
            modified: self.modified,
            is_partly_read: true,
        })
    }

    fn is_same_version(&self, other: &Self) -> bool {
        self.path == other.path && self.file.is_same_version(&other.file)
    }
}

/// Ignores the time of the last fetch, since that doesn't affect the predicted plan.
impl PartialEq for StackState {
    fn eq(&self, other: &Self) -> bool {
        self.is_same_version(other) && self.file.is_outdated == other.file.is_outdated
    }
}

/// A state file that couldn't be read, in whole or in part.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct UnreadableState {
    /// The absolute path of the state file or inventory.
    pub path: Arc<Path>,
    /// A one-line message explaining what's wrong and, where possible, how to fix it.
    pub problem: String,
    pub(crate) modified: Option<SystemTime>,
    /// Whether the file was read apart from some malformed entries.
    pub is_partly_read: bool,
}

impl UnreadableState {
    /// Whether `copy` was cached no earlier than this file was written. Times are compared in whole
    /// seconds, because that's all that inventories store.
    pub(crate) fn is_superseded_by(&self, copy: &StackState) -> bool {
        let seconds = |time: Option<SystemTime>| {
            let since = time?.duration_since(SystemTime::UNIX_EPOCH).ok()?;
            Some(since.as_secs())
        };
        match (seconds(self.modified), seconds(copy.modified)) {
            (Some(written), Some(copied)) => written <= copied,
            _ => false,
        }
    }
}
