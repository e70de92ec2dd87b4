//! Tests the recorded results of moving resources between stacks. The recorder applies stack `a`
//! against the AWS emulator moto, moves all its blocks to stack `b`, and runs `gantrycd-ls
//! finish-move --write`, which adds the `removed` and `import` blocks. The real plans must then not
//! replace an object or overwrite a secret.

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
    /// `finish-move` refused the move, for the given reason.
    Refused(String),
    /// The original stack already planned the same change to these attributes before the move, so
    /// moto is to blame.
    Emulator(BTreeSet<String>),
    /// The move went wrong in the way described.
    Harmed(String),
}

/// Results keyed by resource type, and then by a label that tells apart the moved resources of that
/// type.
pub type MoveResults = BTreeMap<String, BTreeMap<String, MoveResult>>;

/// Fails if any result is [`MoveResult::Harmed`].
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
fn finish_move_command_keeps_the_cloud_object_for_every_type_known_to_be_importable() {
    let mut results: MoveResults = terraform::read_recorded(RECORDING);
    assert_no_harm(&results);
    // A move may be refused or inconclusive. But if the built-in tables say that a real import has
    // confirmed a type, at least one move of that type must have kept its object.
    results.retain(|_, labels| labels.values().any(|result| *result == MoveResult::Kept));
    let mut missing = types_with_evidence(true);
    missing.retain(|resource_type| !results.contains_key(resource_type));
    assert!(missing.is_empty(), "{missing:#?}");
}
