//! The state of each stack and its age, for programs.

use std::time::SystemTime;

use serde_json::{Value, json};

use crate::analysis::Snapshot;
use crate::report::json::timed_state_json;
use crate::settings::StateSettings;
use crate::state::merge_objects;

/// The state of each stack at a time, sorted by stack.
pub fn stack_states_json(
    snapshot: &Snapshot,
    settings: &StateSettings,
    now: SystemTime,
) -> Vec<Value> {
    let stacks = snapshot.stacks.iter().map(|stack| {
        let state = stack.state.as_ref().map(|state| {
            let is_old = settings.is_old(stack, now).is_some();
            let missing: Vec<_> = state
                .file
                .missing_facts
                .iter()
                .map(|it| it.as_str())
                .collect();
            let state = timed_state_json(snapshot, state, "cached_at");
            merge_objects([state, json!({ "is_old": is_old, "missing_facts": missing })])
        });
        json!({ "name": stack.name, "state": state })
    });
    stacks.collect()
}
