//! Recognises a duplicate of the older revision whose conflict has another harm now.
//!
//! ```hcl
//! # app: the stack legacy manages this role too, in both revisions.
//! resource "aws_iam_role" "ci" { name = "ci" }
//!
//! # The change deletes only this block.
//! import {
//!   to = aws_iam_role.ci
//!   id = "ci"
//! }
//! ```
//!
//! Without a state, a resource looks new after its `import` block is deleted. With an assumed
//! state, it no longer looks new. In both cases the harm differs, but the change has not added the
//! duplicate.

use gantrycd_claims::{Conflict, ConflictSubject, Harm, RowRef};
use gantrycd_identity::placeholder::is_placeholder;
use gantrycd_plan::{Action, overlap_uses_of_row};

use super::OlderSnapshot;
use crate::snapshot::Snapshot;

impl OlderSnapshot {
    /// Whether all parties of a conflict in `snapshot` had its object in the older revision, and
    /// only a missing state changes the harm.
    pub fn was_shared(&self, snapshot: &Snapshot, conflict: &Conflict) -> bool {
        if conflict.harm.is_none_or(Harm::is_loss) || !conflict.is_about_managed_object() {
            return false;
        }
        let imports = conflict.parties().map(|party| {
            let action = self.find_older_action(snapshot, party.row()?, &conflict.subject)?;
            let is_assumed = snapshot.stacks.lazy(party.stack).assumed.is_some();
            Some(
                is_assumed
                    || action == Action::Import
                        && self.snapshot.stacks.lazy(party.stack).state.is_none(),
            )
        });
        let imports: Option<Vec<bool>> = imports.collect();
        imports.is_some_and(|imports| imports.contains(&true))
    }

    /// Finds the action of a resource in the older revision. Returns `None` if that revision lacks
    /// the resource, or if the resource had another object.
    fn find_older_action(
        &self,
        snapshot: &Snapshot,
        row: RowRef,
        subject: &ConflictSubject,
    ) -> Option<Action> {
        let stack = self.snapshot.stacks.get_lazy(row.stack)?.force();
        let (id, old) = stack
            .rows
            .unpack_all()
            .iter_enumerated()
            .find(|(_, old)| old.address == *snapshot.address(row))?;
        let has_subject = match subject {
            // An import has the id of the scope, where a new resource has its label.
            ConflictSubject::Duplicate(object) => {
                may_be_same_id(&object.id, &old.planned_claim()?.id)
            }
            ConflictSubject::Overlap(used) => overlap_uses_of_row(&stack.overlap_uses, id)
                .iter()
                .any(|old| old.key == used.key),
            _ => false,
        };
        has_subject.then_some(old.change.action)
    }
}

/// Whether two ids differ only where the first has a stand-in.
fn may_be_same_id(new: &str, old: &str) -> bool {
    let new = new.split([':', '/']).collect::<Vec<_>>();
    let old = old.split([':', '/']).collect::<Vec<_>>();
    new.len() == old.len()
        && new
            .iter()
            .zip(old)
            .all(|(new, old)| *new == old || is_placeholder(new))
}
