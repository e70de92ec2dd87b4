//! The argument of `gantrycd.refresh`, and the stacks that it selects.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::settings::StateSettings;
use gantrycd_network::fetch::{
    FetchTarget, PackageRequest, StackFilter, TargetSelection, WorkspaceFilter,
    find_package_requests, select_targets,
};
use serde::Deserialize as _;
use serde_json::Value;

use crate::command_error::CommandError;
use crate::view::AnalysisView;

pub(super) struct FetchRequest {
    stacks: StackFilter,
    /// `None` uses the workspace's setting.
    workspaces: Option<WorkspaceFilter>,
    pub(super) force: bool,
}

/// The states and modules of the selected stacks of one workspace.
pub(super) struct WorkspaceTargets {
    pub(super) snapshot: Snapshot,
    pub(super) settings: StateSettings,
    pub(super) states: Vec<FetchTarget>,
    pub(super) modules: Vec<PackageRequest>,
}

impl FetchRequest {
    pub(super) fn all() -> Self {
        Self {
            stacks: StackFilter::All,
            workspaces: None,
            force: false,
        }
    }

    pub(super) fn from_argument(argument: &Value) -> Result<Self, CommandError> {
        let names = |value: &Value| Vec::<String>::deserialize(value).ok();
        let stacks = match &argument["stacks"] {
            Value::Null => StackFilter::All,
            Value::String(all) if all == "all" => StackFilter::All,
            Value::String(changed) if changed == "changed" => StackFilter::Changed,
            other => StackFilter::Named(names(other).ok_or(CommandError::InvalidStacks)?),
        };
        let workspaces = match &argument["workspaces"] {
            Value::Null => None,
            Value::String(all) if all == "all" => Some(WorkspaceFilter::All),
            other => Some(WorkspaceFilter::Named(
                names(other).ok_or(CommandError::InvalidWorkspaces)?,
            )),
        };
        Ok(Self {
            stacks,
            workspaces,
            force: argument["force"].as_bool().unwrap_or(false),
        })
    }

    /// The selected stacks of each workspace. Workspaces without a named stack are left out.
    ///
    /// # Errors
    /// If no workspace has a named stack.
    pub(super) fn targets(
        &self,
        view: &AnalysisView,
    ) -> Result<Vec<WorkspaceTargets>, CommandError> {
        let mut workspace_targets = Vec::new();
        let mut last_error = None;
        for snapshot in view.snapshots() {
            let settings = snapshot.merged_settings(&view.editor_settings);
            let default = if settings.states.all_workspaces {
                WorkspaceFilter::All
            } else {
                WorkspaceFilter::Known
            };
            let selection = TargetSelection {
                stacks: self.stacks.clone(),
                workspaces: self.workspaces.clone().unwrap_or(default),
            };
            match select_targets(snapshot, &settings.states, &selection) {
                Ok(states) => workspace_targets.push(WorkspaceTargets {
                    snapshot: snapshot.clone(),
                    modules: find_package_requests(snapshot, &settings.states, &self.stacks),
                    settings: settings.states,
                    states,
                }),
                Err(error) => last_error = Some(error),
            }
        }
        match last_error {
            Some(error) if workspace_targets.is_empty() => Err(error.into()),
            _ => Ok(workspace_targets),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn parses_arguments() {
        let which =
            |argument| FetchRequest::from_argument(&argument).map(|it| format!("{:?}", it.stacks));
        assert_eq!(which(json!(null)).unwrap(), "All");
        assert_eq!(which(json!({ "stacks": "all" })).unwrap(), "All");
        assert_eq!(which(json!({ "stacks": "changed" })).unwrap(), "Changed");
        let named = which(json!({ "stacks": ["a", "b/*"] })).unwrap();
        assert_eq!(named, r#"Named(["a", "b/*"])"#);
        for wrong in [
            json!({ "stacks": "some" }),
            json!({ "stacks": [1] }),
            json!({ "stacks": 1 }),
            json!({ "workspaces": "some" }),
        ] {
            assert!(which(wrong).is_err());
        }
    }
}
