//! Shared wording about fetching remote state, so that editor messages, hovers and the status
//! describe it in the same way. Also has the helpers that select the stacks those messages are
//! about.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, describe_stacks};
use gantrycd_fetch::Obstacle;
use gantrycd_inputs::project::StackId;
use serde_json::{Value, json};

use crate::protocol::uri::uri_of;

pub(crate) const REPLACE_TITLE: &str = "Replace the outdated states";

pub(crate) const RISK: &str =
    "Like a plan, fetching uses your credentials and can run this repository's tools.";

pub(crate) fn count_remote_stacks(snapshot: &Snapshot) -> usize {
    snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.has_remote_state())
        .count()
}

/// Lists the remote stacks whose cached state was found to no longer match the backend.
pub(crate) fn list_outdated(snapshot: &Snapshot) -> Vec<StackId> {
    let outdated = snapshot.stacks.iter_lazy().filter(|stack| {
        stack.state.is_some() && stack.has_outdated_copy() && stack.has_remote_state()
    });
    outdated.map(|stack| stack.id).collect()
}

pub(crate) fn describe_outdated(stacks: &[StackId]) -> String {
    format!(
        "Cached state for {} is outdated. The state in the backend is older, unrelated or \
         missing. Only replace the cached state if the backend is right.",
        describe_stacks(stacks.iter())
    )
}

/// Builds a notice that counts the stacks whose state can't be polled in the background, and
/// explains why for the first one. Returns `None` if `obstacles` is empty.
pub(crate) fn describe_obstacles(obstacles: &[(StackId, &Obstacle)]) -> Option<String> {
    let (name, first) = obstacles.first()?;
    Some(format!(
        "State for {} can't be kept current. New applies only show up after you fetch again \
         ({name}: {}).",
        count_noun(obstacles.len(), "stack"),
        first.reason
    ))
}

/// Builds the `gantrycd.refresh` argument that fetches everything under the snapshot's root,
/// including all Terraform workspaces.
pub(crate) fn fetch_argument(snapshot: &Snapshot) -> Value {
    json!({ "uri": uri_of(&snapshot.root), "workspaces": "all" })
}
