//! Finds the resources that a change adds to each stack, so that a block which was cut from one
//! stack and pasted into another can be recognized as a move.
//!
//! ```hcl
//! # The change moves this block from stack `app` to `storage`, which has no cached state.
//! resource "aws_s3_bucket" "uploads" { bucket = "uploads" }
//! ```
//!
//! Without state, every resource in `storage` looks new, and only the base revision shows which
//! ones the change really adds. The two revisions are compared by `MoveFingerprint`, a hash of a
//! resource's ID, name or address.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;
use gantrycd_plan::moves::MoveFingerprint;

use crate::snapshot::Snapshot;
use crate::snapshot::revision::AddedFingerprints;

/// Maps the fingerprints of incoming resources to the `changed` stacks that have them now but
/// didn't in the base revision. Fingerprints that only identify a resource type are ignored.
pub(super) fn find_added_fingerprints(
    older: &Snapshot,
    current: &Snapshot,
    changed: &BTreeSet<StackId>,
    successors: &BTreeMap<StackId, Option<StackId>>,
) -> AddedFingerprints {
    let predecessors: BTreeMap<_, _> = successors
        .iter()
        .filter_map(|(old, new)| Some(((*new)?, *old)))
        .collect();
    let mut added = AddedFingerprints::new();
    for stack in changed.iter().filter_map(|id| current.stacks.get_lazy(*id)) {
        let old = predecessors.get(&stack.id).map(|id| older.stacks.lazy(*id));
        let fingerprints = stack.outline.move_fingerprints.arriving.iter();
        for fingerprint in fingerprints.filter(|fingerprint| !fingerprint.is_type()) {
            if old.is_none_or(|old| !has_fingerprint(old, fingerprint)) {
                added.entry(*fingerprint).or_default().insert(stack.id);
            }
        }
    }
    added
}

fn has_fingerprint(stack: &LazyStack, fingerprint: &MoveFingerprint) -> bool {
    stack
        .outline
        .move_fingerprints
        .arriving
        .binary_search(fingerprint)
        .is_ok()
}
