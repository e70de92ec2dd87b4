//! Selects the overlaps that get a finding, and relates them to rows and duplicates.

use std::collections::BTreeSet;

use crate::engine::plan::{OverlapUse, overlap_uses_of_row};
use crate::identity::overlap::{OverlapKey, OverlapRelation, OverlapRole};

use super::overlaps::KeyUser;
use super::{ClaimIndex, Overlap, RowRef};

impl ClaimIndex {
    /// The overlaps that have a finding of their own.
    pub(crate) fn reported_overlaps(&self, key: OverlapKey) -> impl Iterator<Item = Overlap> {
        let unlisted = self.distinct_overlaps(key).filter(|it| !self.is_listed(it));
        unlisted.cloned().filter_map(|mut overlap| {
            let cause = overlap.cause.stack;
            overlap.others.retain(|row| self.compares(cause, row.stack));
            (!overlap.others.is_empty()).then_some(overlap)
        })
    }

    /// All overlaps, in no useful order.
    pub(crate) fn all_overlaps(&self) -> impl Iterator<Item = &Overlap> {
        self.overlaps
            .keys()
            .flat_map(|key| self.distinct_overlaps(*key))
    }

    /// The rows that a row harms, and those that harm it. A row can occur twice.
    pub(crate) fn overlapping_rows(&self, row: RowRef) -> Vec<RowRef> {
        let mut rows = Vec::new();
        for overlap in self.overlaps_with_keys_of(row) {
            if overlap.cause == row {
                rows.extend(&overlap.others);
            } else if overlap.others.binary_search(&row).is_ok() {
                rows.push(overlap.cause);
            }
        }
        rows
    }

    /// The rows of the same stack that are inside of the object of a row, such as its settings.
    pub(crate) fn own_contents(&self, parent: RowRef) -> BTreeSet<RowRef> {
        let keys = self.uses_with_role(parent, OverlapRole::Parent);
        let users = keys.flat_map(|used| self.key_users(used.key));
        users
            .filter(|user| user.used.role() == OverlapRole::Content)
            .map(|user| user.row())
            .filter(|row| row.stack == parent.stack && *row != parent)
            .collect()
    }

    /// The slots that a row harms.
    pub(crate) fn slot_overlaps(&self, row: RowRef) -> impl Iterator<Item = &Overlap> {
        self.overlaps_with_keys_of(row).filter(move |overlap| {
            overlap.cause == row && overlap.relation() == OverlapRelation::Slot
        })
    }

    /// Whether the finding of a duplicate lists this overlap as one of its settings: all its stacks
    /// also manage the parent. A setting that the apply destroys needs its own error.
    pub(crate) fn is_listed(&self, overlap: &Overlap) -> bool {
        let has_shared_parent = |content: &OverlapUse| {
            let users = self.key_users(content.key);
            let parents: Vec<KeyUser> = users
                .filter(|user| user.used.role() == OverlapRole::Parent && user.used.stays())
                .collect();
            let mut own = parents
                .iter()
                .filter(|it| it.stack.id == overlap.cause.stack);
            own.any(|own| {
                overlap.others.iter().all(|other| {
                    let mut parents = parents.iter();
                    parents.any(|it| it.stack.id == other.stack && it.has_identity_of(own))
                })
            })
        };
        overlap.relation() == OverlapRelation::Slot
            && !overlap.harm.is_loss()
            && self
                .uses_with_role(overlap.cause, OverlapRole::Content)
                .any(has_shared_parent)
    }

    /// Leaves out an overlap that the same rows also have through a smaller key.
    fn distinct_overlaps(&self, key: OverlapKey) -> impl Iterator<Item = &Overlap> {
        self.overlaps_of_key(key).iter().filter(move |overlap| {
            !self.overlaps_with_keys_of(overlap.cause).any(|other| {
                other.used.key < key
                    && (other.cause, other.used.rule) == (overlap.cause, overlap.used.rule)
                    && (other.harm, &other.others) == (overlap.harm, &overlap.others)
            })
        })
    }

    fn overlaps_with_keys_of(&self, row: RowRef) -> impl Iterator<Item = &Overlap> {
        let uses = self.overlap_uses(row).iter();
        uses.flat_map(|used| self.overlaps_of_key(used.key))
    }

    fn uses_with_role(&self, row: RowRef, role: OverlapRole) -> impl Iterator<Item = &OverlapUse> {
        self.overlap_uses(row)
            .iter()
            .filter(move |used| used.role() == role)
    }

    fn overlap_uses(&self, row: RowRef) -> &[OverlapUse] {
        overlap_uses_of_row(&self.facts(row.stack).overlap_uses, row.row)
    }
}
