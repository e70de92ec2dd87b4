//! Finds the other stacks that may also manage an object which an edit destroys, when an unknown
//! scope (account, project or subscription) prevents us from proving that it is the same object.
//!
//! ```hcl
//! # Stacks `a` and `b` both declare this topic, and their accounts are unknown.
//! # The change deletes the block from `a`.
//! resource "aws_sns_topic" "alerts" { name = "alerts" }
//! ```
//!
//! Deleting one copy looks like the way to resolve a duplicate, but if both stacks use the same
//! account, it destroys the shared topic.

use std::collections::BTreeSet;

use gantrycd_claims::WeakUse;
use gantrycd_plan::LazyStack;
use gantrycd_plan::predict::WrittenName;

use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, to_affected_consumer, weaken};
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

impl StackEdit<'_> {
    pub(super) fn add_possible_duplicates(
        &self,
        reviewed: &Snapshot,
        found: &mut ConsumersByAddress,
    ) {
        let rows = self
            .older
            .list_harmful_rows(reviewed, self.new.id)
            .into_iter();
        let removed = rows.filter(|row| reviewed.row(*row).change.action.removes_object());
        let removed: BTreeSet<_> = removed.map(|row| reviewed.address(row)).collect();
        if removed.is_empty() {
            return;
        }
        for name in self
            .old
            .written_names()
            .iter()
            .filter(|it| removed.contains(&it.address))
        {
            for other in self.current.stacks.iter_lazy() {
                // Require the copy in the base revision too. If the same change adds it to the
                // other stack, this is a move.
                if let Some(copy) = self.find_copy(other, name)
                    && let Some(versions) = self.older.find_versions(other.id)
                    && self.find_copy(versions.old, name).is_some()
                {
                    let header = other.resource(copy.block).base().header_location();
                    let consumer = to_affected_consumer(
                        other.id,
                        copy.address.to_string(),
                        Some(self.current.written_location(header)),
                    );
                    let consumers = found.entry((&name.address).into()).or_default();
                    consumers.push(weaken(consumer, WeakUse::PossibleDuplicate));
                }
            }
        }
    }

    /// Finds a resource in stack `other` that would be a duplicate of `name` if their scopes were
    /// known to be the same.
    fn find_copy<'s>(&self, other: &'s LazyStack, name: &WrittenName) -> Option<&'s WrittenName> {
        let resource_type = &name.address.resource_type;
        let is_candidate = other.directory != self.old.directory
            && (other.state.is_none() || self.old.state.is_none())
            && other.completeness.is_deployed()
            && other.declares_type(resource_type)
            && may_share_scope(other, self.old, resource_type);
        let names = is_candidate.then(|| other.written_names())?;
        names.iter().find(|it| name.differs_only_by_scope(it))
    }
}
