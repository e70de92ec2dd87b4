//! Defines the format in which real states, plans and errors are recorded for the test
//! organization, a set of six stacks to which the tests make harmful and harmless edits.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::workspace::States;

#[derive(Serialize, Deserialize)]
pub struct Recording {
    /// The states of the unedited organization.
    pub states: States,
    /// The recorded cases, keyed by the name of their edit.
    pub cases: BTreeMap<String, Case>,
}

/// What the real tools produced for one edit.
#[derive(Default, Serialize, Deserialize)]
pub struct Case {
    /// A hash of the edited configuration, used to detect an outdated recording.
    pub input: String,
    /// The plan for each edited stack before any of them is applied. Failed plans are left out.
    pub plans: BTreeMap<String, Json>,
    /// The plan of the stack that the edit harms, once the edit has been applied, or its errors if
    /// it fails. Only recorded if it is needed to prove the harm.
    pub victim_plan: Option<Result<Json, String>>,
    /// The errors from applying the stacks in the wrong order.
    pub reversed_errors: String,
    /// The applies in the right order. Empty if the edit was only planned.
    pub applies: Vec<Apply>,
}

/// A successful apply.
#[derive(Serialize, Deserialize)]
pub struct Apply {
    pub stack: String,
    /// The states from just before this apply.
    pub states_before: States,
    pub plan: Json,
}
