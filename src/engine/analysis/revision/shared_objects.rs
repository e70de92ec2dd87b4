//! Recognizes a duplicate that already existed in the base revision, so that it isn't reported as
//! new just because its predicted effect (its `Harm`) differs.
//!
//! ```hcl
//! # app: in both revisions, stack `legacy` also manages this role.
//! resource "aws_iam_role" "ci" { name = "ci" }
//!
//! # The change deletes only this block.
//! import {
//!   to = aws_iam_role.ci
//!   id = "ci"
//! }
//! ```
//!
//! Without state, a resource looks new as soon as its `import` block is deleted. Conversely, it
//! stops looking new when we assume a state for its stack. Either way the predicted effect changes,
//! but the edit didn't introduce the duplicate. Neither does a new address, such as the one that
//! `count = 1` gives the resource.

use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowRef};
use gantrycd_identity::Address;
use gantrycd_language::eval::is_hole;
use gantrycd_plan::{Action, ResolvedRow, overlap_uses_of_row};

use super::OlderSnapshot;
use crate::snapshot::Snapshot;

impl OlderSnapshot {
    /// Whether every resource in `conflict` already managed its object in the base revision, and
    /// missing state explains why the predicted effect differs.
    pub fn was_shared(&self, snapshot: &Snapshot, conflict: &Conflict) -> bool {
        if conflict.harm.is_none_or(Harm::is_loss) || !conflict.is_about_managed_object() {
            return false;
        }
        let explained = conflict.parties().map(|party| {
            let row = party.row()?;
            let old = self.find_older_row(snapshot, row, &conflict.subject)?;
            let is_assumed = snapshot.stacks.lazy(party.stack).assumed.is_some();
            let looks_new =
                old.change.action == Action::Import || old.address != *snapshot.address(row);
            Some(is_assumed || looks_new && self.snapshot.stacks.lazy(party.stack).state.is_none())
        });
        let explained: Option<Vec<bool>> = explained.collect();
        explained.is_some_and(|it| it.contains(&true))
    }

    /// Returns the base revision's version of a resource instance in `snapshot`. Returns `None` if
    /// the instance didn't exist then, or if it managed something other than `subject`.
    fn find_older_row(
        &self,
        snapshot: &Snapshot,
        row: RowRef,
        subject: &ConflictSubject,
    ) -> Option<&ResolvedRow> {
        let old = self.snapshot.stacks.get_lazy(row.stack)?.force();
        let find = |address: &Address| {
            let mut rows = old.rows.unpack_all().iter_enumerated();
            rows.find(|(_, it)| it.address == *address)
        };
        let address = snapshot.address(row);
        let (id, older) = find(address).or_else(|| {
            let stacks = self.find_versions(row.stack);
            let effect = self.find_effect(stacks.filter(|it| it.new.state.is_none())?);
            find(effect.old_addresses.get(address)?)
        })?;
        let has_subject = match subject {
            // An imported ID contains the real account ID, whereas an ID predicted for a new
            // resource may contain a hole for the scope's label.
            ConflictSubject::Duplicate(object) => {
                may_be_same_id(&object.id, &older.planned_claim()?.id)
            }
            ConflictSubject::Overlap(used) => overlap_uses_of_row(&old.overlap_uses, id)
                .iter()
                .any(|old| old.key == used.key),
            _ => false,
        };
        has_subject.then_some(older)
    }
}

/// Whether two IDs are equal, except for segments where `new` has a hole.
fn may_be_same_id(new: &str, old: &str) -> bool {
    let new = new.split([':', '/']).collect::<Vec<_>>();
    let old = old.split([':', '/']).collect::<Vec<_>>();
    new.len() == old.len()
        && new
            .iter()
            .zip(old)
            .all(|(new, old)| *new == old || is_hole(new))
}
