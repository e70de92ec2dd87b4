//! Uses the recorded plans and errors to confirm that an edit labeled "harmful" really harms other
//! stacks. Each such edit names the evidence to look for, as a [`Proof`], so that the test doesn't
//! have to trust the label.

use serde_json::{Value as Json, json};

use super::edit::{Edit, Proof};
use super::recording::Case;
use super::workspace::States;
use crate::tools::provider::{items, text};

/// Whether the recording contains the evidence that the edit's [`Proof`] describes. The edit's
/// `victims` are the stacks that it is said to harm, and `states` are from before the edit.
pub fn is_proven(edit: &Edit, case: &Case, states: &States) -> bool {
    let plan = case.plans.get(&edit.stacks[0].stack);
    // Whether the state of every harmed stack contains this string, such as an ID.
    let is_in_harmed_states = |value: &Json| {
        let mut states = edit.victims.iter().map(|victim| states[victim].to_string());
        states.all(|state| state.contains(text(value)))
    };
    // `victim_plan` is the harmed stack's plan, or its errors, once the edit has been applied.
    match (&edit.proof, &case.victim_plan) {
        // The edit deletes or changes a value that the harmed stacks rely on.
        (Some(Proof::Loses { address, attribute }), _) => {
            let change = find_change(plan.unwrap(), address);
            let (before, after) = (&change["before"][attribute], &change["after"][attribute]);
            let is_deleted = items(&change["actions"]).contains(&json!("delete"));
            (is_deleted || before != after) && is_in_harmed_states(before)
        }
        // The edit imports an object that the harmed stacks manage.
        (Some(Proof::Imports { address }), _) => {
            is_in_harmed_states(&find_change(plan.unwrap(), address)["importing"]["id"])
        }
        // The harmed stack's next plan fails, or silently empties a list.
        (Some(Proof::Fails { error }), Some(Err(errors))) => errors.contains(error),
        (Some(Proof::Empties { address }), Some(Ok(plan))) => {
            let change = find_change(plan, address);
            is_emptied(&change["before"], &change["after"])
        }
        // An edit that changes where state is stored has no plan, so it needs no proof.
        (None, _) => plan.is_none(),
        _ => false,
    }
}

/// Returns the planned change for the resource at `address`.
fn find_change<'a>(plan: &'a Json, address: &str) -> &'a Json {
    let mut changes = items(&plan["resource_changes"]).iter();
    let found = changes.find(|change| change["address"] == address);
    &found.expect(address)["change"]
}

/// Whether a list at any depth loses all its entries.
fn is_emptied(before: &Json, after: &Json) -> bool {
    match (before, after) {
        (Json::Array(before), Json::Array(after)) if after.is_empty() => !before.is_empty(),
        (Json::Array(before), Json::Array(after)) => {
            std::iter::zip(before, after).any(|(before, after)| is_emptied(before, after))
        }
        (Json::Object(before), _) => before.iter().any(|(key, old)| is_emptied(old, &after[key])),
        _ => false,
    }
}
