//! Defines the format in which the real results of edits to stack `b` are recorded: the state, the
//! plan, and the effects on stack `a`, which manages many of the same objects.

use std::collections::BTreeMap;

use gantrycd_support::programs::Tool;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::edit::Effects;

/// Recorded cases, keyed by the name of their edit or round (a group of edits applied together).
pub type Cases = BTreeMap<String, Case>;

/// What Terraform or OpenTofu produced for one edit or round.
#[derive(Serialize, Deserialize)]
pub struct Case {
    /// A hash of the edited configuration, used to detect an outdated recording.
    pub input: String,
    /// The states of `a` and `b` before the apply.
    pub states: [Json; 2],
    /// The plan for the edited stack, `b`.
    pub plan: Json,
    /// What the apply did to `a`, or `None` if the edit was only applied as part of its round.
    pub effects: Option<Effects>,
}

pub fn recording_name(tool: Tool) -> String {
    format!("edits_{}", tool.name())
}
