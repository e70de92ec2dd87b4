//! Finds the stacks that still manage or import an object that an already applied edit may have
//! destroyed.
//!
//! Suppose two stacks manage the same bucket, and a branch deletes the resource from one of them
//! and is applied before it is merged. The bucket is then missing from that stack's state, so its
//! plan is empty. Only the base revision shows that the other stack has lost its bucket.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_claims::{ObjectKey, RowRef, WeakUse, overlap_uses, rows_with_key};
use gantrycd_identity::Address;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_plan::{Action, LazyStack, OverlapUse};

use super::is_lost;
use crate::revision::OlderSnapshot;
use crate::revision::affected::{Affected, ObjectChange, for_row, weaken};
use crate::snapshot::Snapshot;

/// Adds the other stacks that manage or import an object which the edit removes from this
/// stack, and which is no longer in this stack's state.
pub(super) fn add_other_managers(
    older: &OlderSnapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let base = &older.snapshot;
    let named = stacks.old.argument_ids().declared_names();
    let slots = base.claims.facts(stacks.old.id).overlap_uses.iter();
    let unrecorded: BTreeSet<_> = named
        .filter_map(|(it, _)| it.row)
        .chain(slots.filter(|it| is_slot(it)).map(|it| it.row))
        .filter(|row| row.index() >= stacks.old.record_count())
        .collect();
    let uncreated = LazyCell::new(|| list_uncreated(stacks.new));
    for row in unrecorded {
        let own = RowRef {
            stack: stacks.old.id,
            row,
        };
        let address = base.address(own);
        // Find the stacks that also managed the object in the base revision. If a stack only
        // declares it in the current configuration and no longer needs to import it, the object has
        // been moved successfully.
        let earlier: BTreeSet<_> = list_managers(base, own, base)
            .into_iter()
            .filter(|it| it.stack != stacks.old.id && base.row(*it).resource_id.is_some())
            .map(|it| it.stack)
            .collect();
        for other in list_managers(base, own, &older.current) {
            let is_import = || older.current.row(other).change.action == Action::Import;
            if other.stack != stacks.new.id
                && (earlier.contains(&other.stack) || is_import())
                && !uncreated.contains(address)
                && is_lost(older, stacks, address)
            {
                let consumer = weaken(for_row(&older.current, other), WeakUse::MayRemain);
                found.add(stacks.new.id, ObjectChange::Gone, address, consumer);
            }
        }
    }
}

/// Lists the resource instances in `snapshot` that go on managing the object of `own`, which is in
/// `base`. An object whose ID can't be predicted, such as a dashboard, is recognized by its slot.
fn list_managers(base: &Snapshot, own: RowRef, snapshot: &Snapshot) -> Vec<RowRef> {
    let claims = &snapshot.claims;
    if let Some(claim) = base.row(own).planned_claim() {
        let mut rows = claims.rows_with_object(&ObjectKey::new(base.address(own), claim));
        rows.retain(|it| snapshot.row(*it).planned_claim().is_some());
        return rows;
    }
    let slots = overlap_uses(&base.claims, own).iter();
    let rows = slots.filter(|it| is_slot(it)).flat_map(|slot| {
        let is_rival = |it: &OverlapUse| it.key == slot.key && is_slot(it) && it.stays();
        rows_with_key(claims, slot.key)
            .filter(move |row| overlap_uses(claims, *row).iter().any(is_rival))
    });
    rows.collect()
}

/// Whether a resource takes a slot that it can't share with others.
fn is_slot(used: &OverlapUse) -> bool {
    used.role() == OverlapRole::Slot && used.entries().is_empty()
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
