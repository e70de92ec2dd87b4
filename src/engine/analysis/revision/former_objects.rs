//! Finds the consumers that an edit breaks even though the plans don't reveal it, by looking at the
//! objects and outputs that the edited stack had in the base revision.
//!
//! For example, a deleted resource may be in a module that isn't installed, its whole stack may be
//! deleted, or the edit may have been applied already. `broken_uses` finds the consumers of a name or
//! ID in all of these cases. The other searches cover outputs, the remaining effects of an applied
//! edit, and uses that only warrant a note.

mod block_removal;
mod broken_uses;
mod doubtful_uses;
mod ended_objects;
mod remaining_users;

use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_claims::AffectedConsumer;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::OlderSnapshot;
use super::affected::{Affected, FormerAddress, ObjectChange};
use super::applied_edits::{add_abandoned_users, add_applied_breaks, locate_causes};
use super::former_outputs::add_former_outputs;
use crate::snapshot::Snapshot;

/// An object or output in stack `owner` whose removal or change since the base revision affects
/// other stacks.
pub struct FormerObject {
    pub owner: StackId,
    pub address: FormerAddress,
    pub change_kind: ObjectChange,
    /// The affected consumers, of which there is at least one. They are identified by stack rather
    /// than by `RowId`, because assumed state renumbers a stack's resource instances.
    pub consumers: Vec<AffectedConsumer>,
    /// For `ObjectChange::Gone`, the source locations whose edit may have removed the object.
    /// Otherwise empty.
    pub causes: Vec<Location>,
}

/// Finds the former objects of all stacks. `reviewed` is the current snapshot, planned with all
/// assumptions about the base revision.
pub(super) fn find_former_objects(older: &OlderSnapshot, reviewed: &Snapshot) -> Vec<FormerObject> {
    let mut found = Affected::default();
    add_former_outputs(older, reviewed, &mut found);
    broken_uses::add_broken_uses(older, reviewed, &mut found);
    for (&owner, old) in &older.revision.edited {
        let new = older.current.stacks.lazy(owner);
        if reviewed.stacks.lazy(owner).local_state().is_some() && old.has_same_state(new) {
            add_applied_breaks(older, reviewed, Versions { old, new }, &mut found);
        }
        doubtful_uses::add_doubtful_uses(older, reviewed, owner, &mut found);
    }
    let deleted = older.revision.deleted.values();
    for old in deleted.filter(|it| it.completeness.is_deployed()) {
        add_abandoned_users(older, old, &mut found);
    }
    let mut objects = Vec::new();
    for ((owner, change_kind), by_address) in found.0 {
        for (address, mut consumers) in by_address {
            // A block may be found in several ways, such as by name and by ID.
            let mut seen = BTreeSet::new();
            consumers.retain(|it| seen.insert((it.party.stack, it.part.clone(), it.is_harmed())));
            let causes = match (change_kind, &address) {
                (ObjectChange::Gone, FormerAddress::Block(it)) => locate_causes(older, owner, it),
                _ => Vec::new(),
            };
            objects.push(FormerObject {
                owner,
                address,
                change_kind,
                consumers,
                causes,
            });
        }
    }
    objects
}

/// Returns the base revision's objects whose consumers are affected in a way that the plans don't
/// reveal. The list is empty unless the snapshot is being compared with a base revision.
pub fn former_objects(snapshot: &Snapshot) -> &[FormerObject] {
    snapshot
        .query_cache
        .get::<Vec<FormerObject>>()
        .map_or(&[], Vec::as_slice)
}
