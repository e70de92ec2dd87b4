//! Finds the stacks that still manage or import an object that an already applied edit may have
//! destroyed.
//!
//! Suppose two stacks manage the same bucket, and a branch deletes the resource from one of them
//! and is applied before it is merged. The bucket is then missing from that stack's state, so its
//! plan is empty. Only the base revision shows that the other stack has lost its bucket.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use gantrycd_claims::{ObjectKey, RowRef, WeakUse};
use gantrycd_identity::Address;
use gantrycd_plan::Action;

use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, weaken};

impl StackEdit<'_> {
    /// Adds the other stacks that manage or import an object which the edit removes from this
    /// stack, and which is no longer in this stack's state.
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
                // Find the stacks that also managed the object in the base revision. If a stack
                // only declares it in the current configuration and no longer needs to import it,
                // the object has been moved successfully.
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

    /// Lists the resource instances that the current configuration has yet to create, for example
    /// after a failed apply. If the state contains neither the old nor the new object, the edit
    /// hasn't been applied to the resource, so it can't have destroyed the old one.
    fn list_uncreated(&self) -> BTreeSet<&Address> {
        let rows = self.new.force().rows.unpack_all().iter();
        rows.filter(|row| row.change.action == Action::Create)
            .map(|row| &row.address)
            .collect()
    }
}
