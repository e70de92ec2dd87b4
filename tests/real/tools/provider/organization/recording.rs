//! Defines the format in which the test organization's real states, plans and errors are recorded.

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
    /// The affected stack's plan once the edit has been applied, or its errors if it fails.
    pub victim_plan: Option<Result<Json, String>>,
    /// The errors from applying the stacks in the wrong order.
    pub reversed_errors: String,
    pub applies: Vec<Apply>,
}

/// A successful apply.
#[derive(Serialize, Deserialize)]
pub struct Apply {
    pub stack: String,
    pub states_before: States,
    pub plan: Json,
}
