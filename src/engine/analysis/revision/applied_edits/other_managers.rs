//! Finds the stacks that still manage or import an object that an already applied edit may have
//! destroyed.
//!
//! Suppose two stacks manage the same bucket, and a branch deletes the resource from one of them
//! and is applied before it is merged. The bucket is then missing from that stack's state, so its
//! plan is empty. Only the base revision shows that the other stack has lost its bucket.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_claims::{ObjectKey, RowRef, WeakUse};
use gantrycd_identity::Address;
use gantrycd_plan::Action;
use gantrycd_plan::LazyStack;

use super::is_lost;
use crate::revision::OlderSnapshot;
use crate::revision::affected::{Affected, ObjectChange, for_row, weaken};

/// Adds the other stacks that manage or import an object which the edit removes from this
/// stack, and which is no longer in this stack's state.
pub(super) fn add_other_managers(
    older: &OlderSnapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let base = &older.snapshot;
    let unrecorded: BTreeSet<_> = stacks
        .old
        .argument_ids()
        .declared_names()
        .filter_map(|(it, _)| it.row)
        .filter(|row| row.index() >= stacks.old.record_count())
        .collect();
    let uncreated = LazyCell::new(|| list_uncreated(stacks.new));
    for row in unrecorded {
        let own = RowRef {
            stack: stacks.old.id,
            row,
        };
        if let Some(claim) = base.row(own).planned_claim() {
            let address = base.address(own);
            if uncreated.contains(address) {
                continue;
            }
            let key = ObjectKey::new(address, claim);
            // Find the stacks that also managed the object in the base revision. If a stack
            // only declares it in the current configuration and no longer needs to import it,
            // the object has been moved successfully.
            let earlier: BTreeSet<_> = base
                .claims
                .rows_with_object(&key)
                .into_iter()
                .filter(|it| it.stack != stacks.old.id && base.row(*it).resource_id.is_some())
                .map(|it| it.stack)
                .collect();
            for other in older.current.claims.rows_with_object(&key) {
                if other.stack == stacks.new.id {
                    continue;
                }
                let manager = older.current.row(other);
                if (earlier.contains(&other.stack) || manager.change.action == Action::Import)
                    && manager.planned_claim().is_some()
                    && is_lost(older, stacks, address)
                {
                    let consumer = weaken(for_row(&older.current, other), WeakUse::MayRemain);
                    found.add(stacks.new.id, ObjectChange::Gone, address, consumer);
                }
            }
        }
    }
}

/// Lists the resource instances that the current configuration has yet to create, for example
/// after a failed apply. If the state contains neither the old nor the new object, the edit
/// hasn't been applied to the resource, so it can't have destroyed the old one.
fn list_uncreated(stack: &LazyStack) -> BTreeSet<&Address> {
    let rows = stack.force().rows.unpack_all().iter();
    rows.filter(|row| row.change.action == Action::Create)
        .map(|row| &row.address)
        .collect()
}
