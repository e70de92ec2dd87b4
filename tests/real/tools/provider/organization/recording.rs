//! Defines the format in which the test organization's real states, plans and errors are recorded.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::workspace::States;

#[derive(Serialize, Deserialize)]
pub struct Recording {
    /// The states of the unedited organization.
    pub states: States,
    /// The cases by the name of their edit.
    pub cases: BTreeMap<String, Case>,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Case {
    /// The hash of the edited configuration, which shows that a recording is outdated.
    pub input: String,
    /// The plans of the edited stacks before the first apply, without those that fail.
    pub plans: BTreeMap<String, Json>,
    /// The victim's plan after the apply, or its errors.
    pub victim_plan: Option<Result<Json, String>>,
    /// The errors of an apply in the wrong order.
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
