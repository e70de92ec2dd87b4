//! The texts about fetches that messages, hovers and the status share.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, describe_stacks};
use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::{Obstacle, is_remote};
use serde_json::{Value, json};

use crate::protocol::uri::uri_of;

pub(crate) const REPLACE_TITLE: &str = "Replace the outdated states";

pub(crate) const RISK: &str =
    "Like a plan, fetching uses your credentials and can run this repository's tools.";

pub(crate) fn count_remote_stacks(snapshot: &Snapshot) -> usize {
    snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| is_remote(stack))
        .count()
}

/// The stacks whose backends contradict their stored states.
pub(crate) fn list_outdated(snapshot: &Snapshot) -> Vec<StackId> {
    let outdated = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.state.is_some() && stack.has_outdated_copy() && is_remote(stack));
    outdated.map(|stack| stack.id).collect()
}

pub(crate) fn describe_outdated(stacks: &[StackId]) -> String {
    format!(
        "Cached state for {} is outdated. The state in the backend is older, unrelated or \
         missing. Only replace the cached state if the backend is right.",
        describe_stacks(stacks.iter())
    )
}

/// Describes the stacks that cannot be kept current, with the first reason. Returns `None` if there
/// is no obstacle.
pub(crate) fn describe_obstacles(obstacles: &[(StackId, &Obstacle)]) -> Option<String> {
    let (name, first) = obstacles.first()?;
    Some(format!(
        "State for {} can't be kept current. New applies only show up after you fetch again \
         ({name}: {}).",
        count_noun(obstacles.len(), "stack"),
        first.reason
    ))
}

/// The argument of `gantrycd.refresh` that fetches everything in one workspace.
pub(crate) fn fetch_argument(snapshot: &Snapshot) -> Value {
    json!({ "uri": uri_of(&snapshot.root), "workspaces": "all" })
}
