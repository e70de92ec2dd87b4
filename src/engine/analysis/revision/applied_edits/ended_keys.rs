//! Finds the resources in other stacks that still need a parent object or a slot which an already
//! applied edit has removed, or whose stack has been deleted.
//!
//! For example, a resource group was deleted and applied before merging, but another stack still
//! declares a vault in it. The owner's plan is empty by now, so the group is taken from the base
//! revision.

use gantrycd_claims::{AffectedConsumer, RowRef, WeakUse, may_share_objects, rows_with_key};
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{Action, LazyStack, OverlapUse, overlap_uses_of_row};

use crate::revision::OlderSnapshot;
use crate::revision::affected::{Affected, ObjectChange, for_row, weaken};

/// Adds the resource instances that need a parent object or a slot which only exists in `old`, the
/// base version of stack `owner`. A slot is a name or setting that only one resource can hold, such
/// as a bucket's policy.
pub(super) fn add_users_of_keys(
    older: &OlderSnapshot,
    (old, owner, change): (&LazyStack, StackId, ObjectChange),
    is_ended: impl Fn(&OverlapUse) -> bool,
    found: &mut Affected,
) {
    let (base, claims) = (&older.snapshot.claims, &older.current.claims);
    for owned in base.facts(old.id).overlap_uses.iter() {
        let needing_role = match owned.role() {
            OverlapRole::Parent => OverlapRole::Content,
            OverlapRole::Slot => OverlapRole::Reader,
            _ => continue,
        };
        // A deleted stack may have left its cached state behind.
        let has_code = |row: &RowRef| older.current.stacks.lazy(row.stack).tree.is_some();
        let rows = || rows_with_key(claims, owned.key).filter(has_code);
        let find_use = |row: RowRef, role| {
            let uses = overlap_uses_of_row(&claims.facts(row.stack).overlap_uses, row.row);
            (uses.iter()).find(|it| it.key == owned.key && it.role() == role)
        };
        // A parent that another stack has yet to create doesn't bring the old one's contents back.
        let is_emptied = (change, owned.role()) == (ObjectChange::Gone, OverlapRole::Parent);
        let is_new = |(stack, action)| is_emptied && stack != owner && action == Action::Create;
        let heirs =
            || rows().filter_map(|row| Some((row.stack, find_use(row, owned.role())?.action)));
        // Stop at the first heir, because every caller of a module may have the same key.
        if !heirs().all(is_new) {
            continue;
        }
        // Without its state, we can't rule out that such a stack has imported the old parent.
        let may_be_moved = heirs().any(|(it, _)| !older.current.knows_all_rows(it));
        for row in rows().filter(|row| row.stack != owner) {
            if let Some(need) = find_use(row, needing_role).filter(|it| it.stays())
                && (!base.has_stack(row.stack) || may_share_objects(base, old.id, row.stack))
                && is_ended(owned)
            {
                let facts = claims.facts(row.stack);
                let mut consumer = AffectedConsumer {
                    uncertainty: facts.reader_uncertainty(need.uncertainty.as_deref()),
                    ..for_row(&older.current, row)
                };
                if may_be_moved {
                    consumer = weaken(consumer, WeakUse::MayRemain);
                }
                found.add(owner, change, old.force().address(owned.row), consumer);
            }
        }
    }
}
