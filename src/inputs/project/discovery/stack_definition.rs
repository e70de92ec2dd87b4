//! The definition of a stack: where it comes from, and which files belong to it.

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

/// A stack as it was discovered. Most edits of its configuration leave this valid.
#[derive(Clone, PartialEq, Debug)]
pub struct StackDefinition {
    pub id: StackId,
    pub origin: StackOrigin,
    /// The printed origin. Never parse it.
    pub name: Box<str>,
    /// The Terraform workspace.
    pub workspace: Box<str>,
    /// Whether `gantrycd.hcl` declares this Terraform workspace.
    pub is_declared: bool,
    /// The absolute directory in which the user applies the stack.
    pub directory: Arc<Path>,
    /// The absolute directory of the root module. `None` for a stack without configuration.
    pub root_module: Option<Arc<Path>>,
    /// Terragrunt's configuration of the directory. It has the root module and the backend.
    pub unit: Option<Arc<Unit>>,
    /// The files that complete the backend block. Later files win.
    pub backend_files: Box<[Arc<Path>]>,
    /// The arguments of `backend_config`. They win over the files.
    pub backend_arguments: PassedArguments,
    /// The files that the user passes with `-var-file`. `None` without the setting `var_files`.
    pub var_files: Option<Box<[Arc<Path>]>>,
    /// The other stacks of its directory.
    pub siblings: SiblingStacks,
    /// The current state.
    pub state: Option<StackState>,
    /// The inventory which records that the backend had no state.
    pub absent_state: Option<StackState>,
    /// An inventory that was made when the backend had another address. It is not used.
    pub foreign_state: Option<StackState>,
    /// States that exist but could not be read.
    pub unreadable: Vec<UnreadableState>,
    /// The real plan that replaces the prediction. `state` is then its prior state.
    pub plan: Option<AttachedPlan>,
    /// A real plan that does not fit the stack, and so replaces nothing.
    pub rejected_plan: Option<RejectedPlan>,
    /// The rows from the organization index that stand in for a missing state.
    pub published: Option<Arc<PublishedState>>,
    /// The rows from an older revision that stand in for a missing state.
    pub assumed: Option<Arc<AssumedState>>,
}

impl StackDefinition {
    /// The same stack with the current version of its unit.
    pub fn with_unit(&self, unit: &Arc<Unit>) -> Self {
        Self {
            root_module: Some(unit.module.directory.clone()),
            unit: Some(unit.clone()),
            ..self.clone()
        }
    }

    /// Whether the backend had no state for the stack when `refresh` asked it. Unlike a destroyed
    /// stack, it has no `state`.
    pub fn is_never_applied(&self) -> bool {
        self.state.is_none() && self.absent_state.is_some()
    }

    /// Whether it was never applied, while its directory has other Terraform workspaces.
    pub fn is_unused_default_workspace(&self) -> bool {
        self.is_never_applied()
            && !self.is_declared
            && self.origin.suffix().is_none()
            && self.siblings == SiblingStacks::OtherWorkspaces
    }

    /// Whether `refresh` has found that the backend contradicts the inventory of the stack.
    pub fn has_outdated_copy(&self) -> bool {
        let copy = self.state.as_ref().or(self.absent_state.as_ref());
        copy.is_some_and(|copy| copy.file.is_outdated)
    }

    /// The stored state, if the directory of the stack is gone or has no configuration. `refresh`
    /// can never update it.
    pub fn orphaned_copy(&self) -> Option<&StackState> {
        let state = self.local_state()?;
        if !self.has_only_state() {
            return None;
        }
        state.file.cached_at.is_some().then_some(state)
    }

    /// Whether the directory of the stack is gone, or has no configuration.
    pub fn has_only_state(&self) -> bool {
        self.root_module.is_none() && self.origin.directory().is_some()
    }

    /// Whether its directory has further stacks.
    pub fn has_siblings(&self) -> bool {
        self.siblings != SiblingStacks::None
    }

    /// The name without `@NAME`.
    pub fn base_name(&self) -> &str {
        self.origin.directory().unwrap_or(&self.name)
    }

    /// The stack as `gantrycd.hcl` can name it.
    pub fn settings_name(&self) -> StackName<'_> {
        StackName {
            full: &self.name,
            directory: self.base_name(),
        }
    }

    /// The tool that the settings choose. Terragrunt makes its own choice.
    pub(crate) fn tool_setting(&self, settings: &Settings) -> Option<Tool> {
        let tool = settings
            .layers()
            .find_map(|layer| layer.states.tool(self.settings_name()));
        if self.unit.is_none() { tool } else { None }
    }

    /// The stack as a workflow can name it.
    pub fn as_applied(&self) -> AppliedStack<'_> {
        AppliedStack {
            directory: &self.directory,
            workspace: &self.workspace,
            siblings: self.siblings,
        }
    }

    /// Whether the settings or a backend file complete its backend block.
    pub fn has_backend_options(&self) -> bool {
        !self.backend_files.is_empty() || !self.backend_arguments.is_empty()
    }

    /// The arguments of `backend_config` that have a value.
    pub fn known_backend_arguments(&self) -> impl Iterator<Item = (&str, &str)> {
        self.backend_arguments
            .iter()
            .filter_map(|(name, value)| Some((name.as_str(), value.as_deref()?)))
    }

    /// Whether the user passes a file to this stack, with `-backend-config` or `-var-file`.
    pub fn is_passed(&self, path: &Path) -> bool {
        self.var_files
            .iter()
            .flatten()
            .chain(&self.backend_files)
            .any(|file| file.as_os_str() == path.as_os_str())
    }

    /// Whether both have the same version of the same state file.
    pub fn has_same_state(&self, other: &Self) -> bool {
        match (&self.state, &other.state) {
            (Some(own), Some(other)) => own.is_same_version(other),
            (own, other) => own.is_none() && other.is_none(),
        }
    }
}

/// The state of a stack.
#[derive(Clone, Debug)]
pub struct StackState {
    /// The absolute path of the file.
    pub path: Arc<Path>,
    pub file: Arc<State>,
    /// When this was the current state: the time in the inventory, or the file's modification time.
    pub modified: Option<SystemTime>,
}

impl StackState {
    /// The id that all versions and copies of a state share.
    pub fn lineage(&self) -> Option<&str> {
        self.file.lineage.as_deref().filter(|it| !it.is_empty())
    }

    /// The entries of the file that could not be read, if there are any.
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

/// No plan depends on the date of the last fetch.
impl PartialEq for StackState {
    fn eq(&self, other: &Self) -> bool {
        self.is_same_version(other) && self.file.is_outdated == other.file.is_outdated
    }
}

/// A state that could not be read.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct UnreadableState {
    /// The absolute path of the file.
    pub path: Arc<Path>,
    /// One line with the reason and the remedy.
    pub problem: String,
    /// The file's modification time.
    pub(crate) modified: Option<SystemTime>,
    /// Whether only some of its entries could not be read.
    pub is_partly_read: bool,
}

impl UnreadableState {
    /// Whether the user has imported a copy of the state since this file was written. Compares
    /// whole seconds, because inventories have no fractions.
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
