//! Finds the blocks that a change cuts from one stack and pastes into another.
//!
//! ```hcl
//! # The change cuts this block from app, and pastes it into storage, which has no stored state.
//! resource "aws_s3_bucket" "uploads" { bucket = "uploads" }
//! ```
//!
//! Without a state, all resources of `storage` look new. Only the older revision shows that the
//! change adds this one. The revisions are compared by signs: hashes of the id, the name or the
//! address of a resource.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_inputs::project::StackId;
use gantrycd_plan::LazyStack;
use gantrycd_plan::moves::MoveFingerprint;

use crate::snapshot::Snapshot;
use crate::snapshot::revision::AddedFingerprints;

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
