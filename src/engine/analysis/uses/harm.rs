//! Finds the users that an apply harms, because it takes away their object, its id or its tags.
//!
//! One conflict has the readers, the ids and the searches together, so that one finding names all
//! stacks.

use std::collections::BTreeSet;

use crate::engine::analysis::Snapshot;
use crate::engine::analysis::outputs::unstable_output_owners;
use crate::engine::claims::{
    ClaimIndex, Conflict, ConflictSubject, HarmDoubt, RowRef, Timing, User, Victim, WeakUse,
};
use crate::engine::plan::Doubt;
use crate::identity::ResourceType;

use super::configured_ids::configured_uses;
use super::id_users::IdUsers;
use super::searches::add_broken_searches;

/// The conflicts between a row and its users: within the workspace, and with other repositories.
pub(in crate::engine::analysis) fn find_harmed_users(
    snapshot: &Snapshot,
    owner: RowRef,
) -> Vec<Conflict> {
    let indexes = snapshot
        .claim_indexes()
        .filter(|it| it.has_stack(owner.stack));
    Vec::from_iter(indexes.flat_map(|claims| find_in_index(snapshot, claims, owner)))
}

#[deny(clippy::wildcard_enum_match_arm)]
fn find_in_index(snapshot: &Snapshot, claims: &ClaimIndex, owner: RowRef) -> Vec<Conflict> {
    let object = claims
        .object_of(owner)
        .with_key(claims.removed_object(owner));
    let lost = claims.lost_ids(owner);
    let is_lost = |id| lost.is_some_and(|lost| lost.ids.contains(id));
    let full_id = lost
        .and_then(|it| it.full_id.as_deref())
        .unwrap_or_default();
    let mut ids = IdUsers::new(snapshot, &snapshot.address(owner).resource_type, full_id);
    let (mut readers, mut searches) = (Vec::new(), BTreeSet::new());
    for user in claims.users_of(&object, configured_uses(snapshot)) {
        match user {
            User::Reader(reader) => readers.push(reader),
            User::Search(row) => _ = searches.insert(row),
            User::Mention(row, used) if is_lost(&used.mention.id) => ids.add_mention(row, used),
            User::Argument(party, it) if is_lost(&it.mention.id) => ids.add_argument(party, it),
            // The object keeps this id, or an equal new object gets it.
            User::Mention(..) | User::Argument(..) => {}
            // A duplicate and an overlap are conflicts of their own.
            User::Manager(_) | User::Content(..) => {}
        }
    }
    let mut conflicts = Vec::from_iter(claims.broken_readers(owner, &readers));
    for conflict in &mut conflicts {
        doubt_names_from_outputs(snapshot, conflict);
    }
    let [staying, leaving] = find_harmed_ids(snapshot, claims, owner, ids);
    match conflicts.first_mut() {
        Some(with_readers) => with_readers.add_users(staying),
        None => conflicts.extend(Conflict::with_users(owner, staying)),
    }
    if !leaving.is_empty() {
        conflicts.push(Conflict {
            subject: ConflictSubject::UsedObject,
            causes: [owner.into()].into(),
            harm: None,
            victims: leaving.into(),
            timing: Timing::UntilApply,
        });
    }
    add_broken_searches(
        snapshot,
        owner,
        claims.endangered_searches(owner, searches),
        &mut conflicts,
    );
    conflicts
}

/// The users that keep a lost id, and those whose apply must come first.
fn find_harmed_ids(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    owner: RowRef,
    ids: IdUsers,
) -> [Vec<Victim>; 2] {
    let [mut staying, mut leaving] = ids.finish().map(|users| claims.harmed_users(owner, users));
    if ResourceType::find(&snapshot.address(owner).resource_type).users_survive {
        for user in &mut staying {
            user.doubt = Some(HarmDoubt::Weak(WeakUse::Survives));
        }
        leaving.clear();
    }
    // No order of applies helps while the same stack keeps a use.
    let harmed = staying.iter().filter(|user| user.is_harmed());
    let harmed = BTreeSet::from_iter(harmed.map(|user| user.party.stack));
    leaving.retain(|user| !harmed.contains(&user.party.stack));
    [staying, leaving]
}

/// A data source that takes its name from an output of the owner may follow it to a new object.
fn doubt_names_from_outputs(snapshot: &Snapshot, conflict: &mut Conflict) {
    let owner = conflict.causes[0].stack;
    for victim in conflict.victims.to_mut() {
        if let (Some(row), None) = (victim.party.row(), &victim.doubt)
            && unstable_output_owners(snapshot, row).contains(&owner)
        {
            let address = snapshot.planned_address(row).to_string();
            victim.doubt = Some(HarmDoubt::Use(Doubt::UnknownName(address.into())));
        }
    }
}
