//! The argument of `gantrycd.refresh`, and the stacks that it selects.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::settings::StateSettings;
use gantrycd_network::fetch::{
    FetchTarget, PackageRequest, StackFilter, TargetError, TargetSelection, WorkspaceFilter,
    find_package_requests, select_targets,
};
use serde::Deserialize as _;
use serde_json::Value;

use super::consent::Answer;
use crate::command_error::CommandError;
use crate::view::AnalysisView;

#[derive(Clone)]
pub(super) struct FetchRequest {
    /// `None` stands for all open workspaces.
    root: Option<Arc<Path>>,
    stacks: StackFilter,
    /// `None` uses the workspace's setting.
    workspaces: Option<WorkspaceFilter>,
    pub(super) force: bool,
    /// The answer to the question whether to fetch the states.
    pub(super) answer: Option<Answer>,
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
            root: None,
            answer: None,
        }
    }

    /// Everything in one workspace.
    pub(super) fn for_button(root: &Arc<Path>, answer: Option<Answer>) -> Self {
        Self {
            root: Some(root.clone()),
            workspaces: Some(WorkspaceFilter::All),
            answer,
            ..Self::all()
        }
    }

    /// A round in the background lists the Terraform workspaces only after the base has moved.
    pub(super) fn for_round(has_new_base: bool) -> Self {
        let workspaces = if has_new_base {
            WorkspaceFilter::All
        } else {
            WorkspaceFilter::Known
        };
        Self {
            workspaces: Some(workspaces),
            ..Self::all()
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
            root: None,
            answer: Option::deserialize(&argument["answer"])
                .map_err(|_| CommandError::InvalidAnswer)?,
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
            if self.root.as_ref().is_none_or(|root| *root == snapshot.root) {
                match self.targets_in(snapshot, view) {
                    Ok(targets) => workspace_targets.push(targets),
                    Err(error) => last_error = Some(error),
                }
            }
        }
        match last_error {
            Some(error) if workspace_targets.is_empty() => Err(error.into()),
            _ => Ok(workspace_targets),
        }
    }

    pub(super) fn targets_in(
        &self,
        snapshot: &Snapshot,
        view: &AnalysisView,
    ) -> Result<WorkspaceTargets, TargetError> {
        let settings = snapshot.merged_settings(&view.editor_settings).states;
        let default = if settings.all_workspaces {
            WorkspaceFilter::All
        } else {
            WorkspaceFilter::Known
        };
        let selection = TargetSelection {
            stacks: self.stacks.clone(),
            workspaces: self.workspaces.clone().unwrap_or(default),
        };
        Ok(WorkspaceTargets {
            snapshot: snapshot.clone(),
            states: select_targets(snapshot, &settings, &selection)?,
            modules: find_package_requests(snapshot, &settings, &self.stacks),
            settings,
        })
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
            json!({ "answer": "yes" }),
        ] {
            assert!(which(wrong).is_err());
        }
    }
}
