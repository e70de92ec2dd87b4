//! Finds the resources in other stacks that still need a parent object or a slot which an already
//! applied edit has removed.
//!
//! For example, a resource group was deleted and applied before merging, but another stack still
//! declares a vault in it. The owner's plan is empty by now, so the group is taken from the base
//! revision.

use gantrycd_base::versions::Versions;
use gantrycd_claims::{AffectedConsumer, RowRef, may_share_objects, rows_with_key};
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_plan::LazyStack;
use gantrycd_plan::{Action, overlap_uses_of_row};

use super::is_lost;
use crate::revision::OlderSnapshot;
use crate::revision::affected::{Affected, ObjectChange, for_row};

/// Adds the resource instances that need a parent object or a slot which only exists in the
/// base revision. A slot is a name or setting that only one resource can hold, such as a
/// bucket's policy.
pub(super) fn add_users_of_keys(
    older: &OlderSnapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let claims = &older.current.claims;
    let uses = older
        .snapshot
        .claims
        .facts(stacks.old.id)
        .overlap_uses
        .iter();
    for owned in uses.filter(|it| it.action == Action::Create) {
        let needing_role = match owned.role() {
            OverlapRole::Parent => OverlapRole::Content,
            OverlapRole::Slot => OverlapRole::Reader,
            _ => continue,
        };
        let find_use = |row: RowRef, role| {
            overlap_uses_of_row(&claims.facts(row.stack).overlap_uses, row.row)
                .iter()
                .find(|it| it.key == owned.key && it.role() == role)
        };
        if rows_with_key(claims, owned.key).any(|row| find_use(row, owned.role()).is_some()) {
            continue;
        }
        for row in rows_with_key(claims, owned.key).filter(|row| row.stack != stacks.new.id) {
            // The same dependency has often been found by name already.
            if let Some(need) = find_use(row, needing_role).filter(|it| it.stays())
                && may_share_objects(claims, stacks.new.id, row.stack)
                && let address = stacks.old.force().address(owned.row)
                && is_lost(older, stacks, address)
                && !(found.list_gone(stacks.new.id)).any(|it| it == (&address.into(), row.stack))
            {
                let uncertainty = claims
                    .facts(row.stack)
                    .reader_uncertainty(need.uncertainty.as_deref());
                let consumer = AffectedConsumer {
                    uncertainty,
                    ..for_row(&older.current, row)
                };
                found.add(stacks.new.id, ObjectChange::Gone, address, consumer);
            }
        }
    }
}
