//! Uses the recorded plans and errors to confirm that an edit labeled "harmful" really is.

use serde_json::{Value as Json, json};

use super::edit::{Edit, Proof};
use super::recording::Case;
use super::workspace::States;
use crate::tools::provider::{items, text};

/// Whether the recording contains the evidence that the edit's [`Proof`] describes. The edit's
/// `victims` are the stacks that it is said to harm.
pub fn is_proven(edit: &Edit, case: &Case, states: &States) -> bool {
    let plan = case.plans.get(&edit.stacks[0].stack);
    let victims_have = |value: &Json| {
        let mut states = edit.victims.iter().map(|victim| states[victim].to_string());
        states.all(|state| state.contains(text(value)))
    };
    match (&edit.proof, &case.victim_plan) {
        (Some(Proof::Loses { address, attribute }), _) => {
            let change = find_change(plan.unwrap(), address);
            let (before, after) = (&change["before"][attribute], &change["after"][attribute]);
            let is_deleted = items(&change["actions"]).contains(&json!("delete"));
            (is_deleted || before != after) && victims_have(before)
        }
        (Some(Proof::Imports { address }), _) => {
            victims_have(&find_change(plan.unwrap(), address)["importing"]["id"])
        }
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
