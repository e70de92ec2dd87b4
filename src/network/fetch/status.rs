//! The state of each stack and its age, for programs.

use std::time::SystemTime;

use serde_json::{Value, json};

use crate::engine::analysis::Snapshot;
use crate::engine::plan::Stack;
use crate::inputs::project::AddressGap;
use crate::inputs::settings::StateSettings;
use crate::inputs::state::merge_objects;
use crate::views::report::json::timed_state_json;

/// The state of each stack at a time, sorted by stack.
pub(crate) fn stack_states_json(
    snapshot: &Snapshot,
    settings: &StateSettings,
    now: SystemTime,
) -> Vec<Value> {
    let stacks = snapshot.stacks.plan_all().map(|stack| {
        let state = stack.local_state().map(|state| {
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
        json!({ "name": stack.name, "state": state, "backend": backend_json(stack) })
    });
    stacks.collect()
}

/// The type of the backend, and the address of the state or the arguments that it lacks.
fn backend_json(stack: &Stack) -> Option<Value> {
    let kind = &stack.backend.as_ref()?.kind;
    let (missing, unknown) = match stack.address_gap() {
        Some(AddressGap::Arguments { missing, unknown }) => (missing, unknown),
        Some(AddressGap::Unsupported) | None => Default::default(),
    };
    let address = stack
        .state_address
        .as_ref()
        .map(|it| it.describe(&stack.root));
    Some(json!({ "type": kind, "address": address, "missing": missing, "unknown": unknown }))
}
