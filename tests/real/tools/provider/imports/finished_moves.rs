//! Tests recorded moves in which all applied blocks are cut from stack `a` and pasted into stack
//! `b`. After `finish-move --write`, the real plans must not replace an object or overwrite a
//! secret.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};

use super::types_with_evidence;

pub const RECORDING: &str = "finished_moves";

#[derive(PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MoveResult {
    /// The plans keep the object and its secrets.
    Kept,
    /// The fix has refused, for this reason.
    Refused(String),
    /// The old stack had planned the same harm for these paths before the move.
    Emulator(BTreeSet<String>),
    /// The fix has failed in this way.
    Harmed(String),
}

/// By type, and then by batch and label.
pub type MoveResults = BTreeMap<String, BTreeMap<String, MoveResult>>;

pub fn assert_no_harm(results: &MoveResults) {
    let mut harmed = Vec::new();
    for (resource_type, labels) in results {
        for (label, result) in labels {
            if let MoveResult::Harmed(harm) = result {
                harmed.push(format!("{resource_type} {label}: {harm}"));
            }
        }
    }
    assert!(harmed.is_empty(), "{harmed:#?}");
}

#[test]
fn each_confirmed_type_was_moved_without_harm() {
    let mut results: MoveResults = terraform::read_recorded(RECORDING);
    assert_no_harm(&results);
    results.retain(|_, labels| labels.values().any(|result| *result == MoveResult::Kept));
    let mut missing = types_with_evidence(true);
    missing.retain(|resource_type| !results.contains_key(resource_type));
    assert!(missing.is_empty(), "{missing:#?}");
}
