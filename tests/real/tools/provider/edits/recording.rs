//! Defines the format in which each edit's state, plan and effects are recorded.

use std::collections::BTreeMap;

use gantrycd_support::programs::Tool;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::edit::Effects;

/// Cases by the name of their edit or round.
pub type Cases = BTreeMap<String, Case>;

/// The results of the real programs for some edits.
#[derive(Serialize, Deserialize)]
pub struct Case {
    /// The hash of the edited configuration, which shows that a recording is outdated.
    pub input: String,
    /// The states of `a` and `b` before the apply.
    pub states: [Json; 2],
    pub plan: Json,
    /// `None` if only the round of this edit was applied.
    pub effects: Option<Effects>,
}

pub fn recording_name(tool: Tool) -> String {
    format!("edits_{}", tool.name())
}
