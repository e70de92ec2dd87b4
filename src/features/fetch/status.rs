//! Reports each stack's backend, whether state is available for it, and how old that state is, as
//! JSON for the `status` and `explain` commands and the language server.

use std::time::{SystemTime, UNIX_EPOCH};

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::{AddressGap, StackState};
use gantrycd_inputs::settings::StateSettings;
use gantrycd_inputs::state::merge_objects;
use gantrycd_plan::Stack;
use gantrycd_views::report::json::state_json;
use serde_json::{Value, json};

/// Returns a JSON description of each stack's state, sorted by stack. `now` determines whether
/// cached state is reported as old.
pub fn stack_states_json(
    snapshot: &Snapshot,
    settings: &StateSettings,
    now: SystemTime,
) -> Vec<Value> {
    let stacks = snapshot.stacks.plan_all().map(|stack| {
        let is_old = settings.is_old(stack, now).is_some();
        let is_outdated = stack.has_outdated_copy();
        let state = stack.local_state().map(|state| {
            let missing: Vec<_> = state
                .file
                .missing_facts
                .iter()
                .map(|it| it.as_str())
                .collect();
            let age = json!({
                "cached_at": cached_at(state), "is_old": is_old, "is_outdated": is_outdated,
            });
            merge_objects([
                state_json(snapshot, state),
                age,
                json!({ "missing_facts": missing }),
            ])
        });
        let absent = if stack.is_never_applied() {
            stack.absent_state.as_ref()
        } else {
            None
        };
        let never_applied = absent.map(|it| {
            json!({
                "checked_at": cached_at(it),
                "is_old": is_old,
                "is_outdated": is_outdated,
            })
        });
        json!({
            "name": stack.name,
            "state": state,
            "never_applied": never_applied,
            "backend": backend_json(stack),
        })
    });
    stacks.collect()
}

/// Returns when the state was cached, as a Unix timestamp in seconds. Returns `None` for a file
/// that wasn't written by `refresh` or `import-state`.
fn cached_at(state: &StackState) -> Option<u64> {
    Some(
        state
            .file
            .cached_at?
            .duration_since(UNIX_EPOCH)
            .ok()?
            .as_secs(),
    )
}

/// Describes the backend's type and state address, along with any missing or unknown arguments that
/// leave the address undetermined.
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
