//! Finds the stacks that still manage or import an object that an applied edit has destroyed.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use gantrycd_claims::{ObjectKey, RowRef, WeakUse};
use gantrycd_identity::Address;
use gantrycd_plan::Action;

use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, weaken};

impl StackEdit<'_> {
    /// Adds the stacks that manage or import an object whose block the change deletes, and whose
    /// row is gone.
    pub(crate) fn add_other_managers(&self, found: &mut ConsumersByAddress) {
        let older = &self.older.snapshot;
        let unrecorded: BTreeSet<_> = self
            .old
            .argument_ids()
            .declared
            .iter()
            .filter_map(|it| it.row)
            .filter(|row| row.index() >= self.old.record_count())
            .collect();
        let uncreated = LazyCell::new(|| self.list_uncreated());
        for row in unrecorded {
            let own = RowRef {
                stack: self.old.id,
                row,
            };
            if let Some(claim) = older.row(own).planned_claim() {
                let address = older.address(own);
                if uncreated.contains(address) {
                    continue;
                }
                let key = ObjectKey::new(address, claim);
                // After a finished move, only today's code of the other stack has the object.
                let earlier: BTreeSet<_> = older
                    .claims
                    .rows_with_object(&key)
                    .into_iter()
                    .filter(|it| it.stack != self.old.id && older.row(*it).resource_id.is_some())
                    .map(|it| it.stack)
                    .collect();
                for other in self.current.claims.rows_with_object(&key) {
                    if other.stack == self.new.id {
                        continue;
                    }
                    let manager = self.current.row(other);
                    if (earlier.contains(&other.stack) || manager.change.action == Action::Import)
                        && manager.planned_claim().is_some()
                        && self.is_lost(address)
                    {
                        found
                            .entry(address.into())
                            .or_default()
                            .push(weaken(self.for_row(other), WeakUse::MayRemain));
                    }
                }
            }
        }
    }

    /// The resources of which the state contains neither version, as after a failed apply. The
    /// edit hasn't been applied to them, so it can't have destroyed their old objects.
    fn list_uncreated(&self) -> BTreeSet<&Address> {
        let rows = self.new.force().rows.unpack_all().iter();
        rows.filter(|row| row.change.action == Action::Create)
            .map(|row| &row.address)
            .collect()
    }
}
