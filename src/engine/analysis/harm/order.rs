//! Finds the stacks whose apply must wait until another stack has been applied.
//!
//! ```hcl
//! # network: this block is deleted.
//! resource "aws_security_group" "old" { name = "old" }
//!
//! # app: the edit removes that group's ID from the list, but the ID is still in the state.
//! resource "aws_lb" "web" { security_groups = ["sg-0a1b2c3d4e5f60718"] }
//! ```
//!
//! This change is only safe if `app` is applied first. Each ordering constraint is represented as a
//! `Conflict`, whose cause is the stack that must wait and whose consumers are the stacks it waits
//! for.
//!
//! Constraints are computed for the whole workspace at once, because they can contradict each
//! other.

use std::collections::BTreeSet;

use gantrycd_claims::{
    Conflict, ConflictSubject, WaitReason, find_creator, list_losses, rows_mentioning,
    waiting_for_objects, waiting_for_outputs, waiting_resources,
};
use gantrycd_identity::naming::id_segments;
use gantrycd_identity::{IdHash, find_ids};
use gantrycd_plan::argument_values;
use gantrycd_plan::uses::bound_ids;
use petgraph::algo::has_path_connecting;
use petgraph::graphmap::DiGraphMap;

use crate::harm::overview::stack_moves;
use crate::harm::uses::{find_harmed_users, waiting_for_tags};
use crate::snapshot::Snapshot;

/// Finds all apply order constraints, as conflicts whose single cause must be applied after the
/// consumers. Other repositories are never involved, because their next applies are unknown.
pub fn find_order_conflicts(snapshot: &Snapshot) -> Vec<Conflict> {
    let mut conflicts = waiting_resources(&snapshot.claims);
    let removals = waiting_for_users(snapshot);
    let switches: Vec<_> = removals
        .iter()
        .flat_map(|it| waiting_for_new_ids(snapshot, it))
        .collect();
    conflicts.extend(removals.into_iter().chain(switches));
    for stack in snapshot.stacks.iter_lazy() {
        let is_never_applied = stack.is_never_applied() && stack.plan.is_none();
        conflicts.extend(waiting_for_outputs(
            &snapshot.claims,
            stack.id,
            is_never_applied,
        ));
        conflicts.extend(waiting_for_objects(&snapshot.claims, stack.id));
        conflicts.extend(waiting_for_tags(snapshot, stack));
    }
    conflicts.retain(|conflict| is_wait_proven(snapshot, conflict));
    remove_repeated_rows(&mut conflicts);
    add_waits_for_imports(snapshot, &mut conflicts);
    conflicts
}

/// Makes the source stack of each move wait for the destination. A stack should only forget an
/// object after it has been imported, so that the object is always in some state.
fn add_waits_for_imports(snapshot: &Snapshot, conflicts: &mut Vec<Conflict>) {
    let mut waits =
        DiGraphMap::<_, ()>::from_edges(conflicts.iter().flat_map(Conflict::stack_pairs));
    for found in stack_moves(snapshot) {
        let from = waits.add_node(found.from);
        let to = waits.add_node(found.to);
        // A deleted stack has no apply that could wait. The reverse order destroys nothing, so it
        // takes precedence if the destination already waits for the source, for example for a new
        // output.
        if found.is_absorbed || has_path_connecting(&waits, to, from, None) {
            continue;
        }
        let mut forgotten: Vec<_> = found
            .objects
            .iter()
            .filter(|object| {
                !object.is_destroyed && (object.has_import() || found.is_credible(object))
            })
            .collect();
        forgotten.sort_by_key(|object| !object.is_irreplaceable());
        if let Some(first) = forgotten.first() {
            let reason = WaitReason::Import {
                count: forgotten.len(),
                is_pending: snapshot.knows_all_rows(to),
            };
            conflicts.extend(Conflict::waiting(
                reason,
                found.old_row(first).into(),
                vec![to.into()],
            ));
            waits.add_edge(from, to, ());
        }
    }
}

/// Finds the resources that lose an ID which other stacks stop using in their next apply, and which
/// must therefore wait for those stacks.
fn waiting_for_users(snapshot: &Snapshot) -> Vec<Conflict> {
    // Only a dependency that has been applied can end, so skip IDs that no other stack has used
    // yet.
    let mentioned = list_losses(&snapshot.claims).filter(|(owner, lost)| {
        let mut users = lost
            .ids_and_names()
            .flat_map(|id| rows_mentioning(&snapshot.claims, id));
        users.any(|(user, _)| user.stack != owner.stack)
            || snapshot
                .revision
                .iter()
                .any(|it| it.retirements.users.contains_key(owner))
    });
    let mut conflicts: Vec<_> = mentioned
        .flat_map(|(owner, _)| find_harmed_users(snapshot, owner))
        .collect();
    conflicts.retain(|it| it.is_resolved() && it.parties().all(|it| !it.stack.is_elsewhere()));
    conflicts
}

/// Finds consumers that switch from a removed object to one that doesn't exist yet, and makes them
/// wait for its creation. Applying them first would just trade one missing object for another.
///
/// This applies if the argument's whole value is the new ID, or if the argument is bound to that
/// object. Other parts of a document, such as a permission, may name an object before it exists.
fn waiting_for_new_ids(snapshot: &Snapshot, removal: &Conflict) -> impl Iterator<Item = Conflict> {
    removal.consumers.iter().filter_map(|consumer| {
        let user = consumer.party.row()?;
        let argument = consumer.part.as_ref()?;
        let stack = snapshot.stack(user);
        let address = snapshot.planned_address(user);
        let value = argument_values(stack, [address], argument).next()??;
        let owner = removal.causing_row()?;
        let hashes = bound_ids(&value, address, argument);
        let ids = snapshot
            .claims
            .facts(owner.stack)
            .managed_ids()
            .map(|it| it.id);
        let bound_ids = ids.filter(|id| !hashes.is_empty() && has_hash(id, &hashes));
        let removed_type = &snapshot.address(owner).resource_type;
        let creator = (value.as_text().into_iter().chain(bound_ids))
            .find_map(|id| find_creator(&snapshot.claims, user.stack, id, removed_type))?;
        Conflict::waiting(WaitReason::NewId, user.into(), vec![creator.into()])
    })
}

/// Whether the available state proves that the conflict's cause must wait. Without complete state,
/// every resource looks new, and the same ID in two realms refers to two objects.
fn is_wait_proven(snapshot: &Snapshot, conflict: &Conflict) -> bool {
    let cause = conflict.causes[0].stack;
    let consumer = conflict.consumers.first().party.stack;
    let realms = |stack| &snapshot.stacks.lazy(stack).outline.realms;
    match &conflict.subject {
        ConflictSubject::Order(WaitReason::Overlap(used)) if !used.is_new() => true,
        ConflictSubject::Order(WaitReason::Overlap(_) | WaitReason::SameObject(_)) => {
            let mut moves = stack_moves(snapshot).iter();
            snapshot.knows_all_rows(cause)
                || moves.any(|it| (it.from, it.to) == (consumer, cause) && it.seems_new())
        }
        ConflictSubject::Order(WaitReason::NewObject(read)) => {
            let own = realms(cause);
            let other = realms(consumer);
            snapshot.knows_all_rows(consumer)
                && (read.previous.is_some() || own == other || !own.is_disjoint(other))
        }
        ConflictSubject::Order(WaitReason::NewId) => snapshot.knows_all_rows(consumer),
        _ => true,
    }
}

/// Whether `id` or its last segment matches one of `hashes`. The last segment matters for service
/// accounts, whose IDs end in their email address.
fn has_hash(id: &str, hashes: &[IdHash]) -> bool {
    let mut is_found = false;
    for text in [id].into_iter().chain(id_segments(id).next_back()) {
        find_ids(text, &mut |hash, _| is_found |= hashes.contains(&hash));
    }
    is_found
}

/// Keeps only the first reason why a resource instance waits for a given consumer.
fn remove_repeated_rows(conflicts: &mut Vec<Conflict>) {
    let mut pairs = BTreeSet::new();
    conflicts.retain_mut(|conflict| {
        if let Some(cause) = conflict.causing_row() {
            let new = conflict
                .consumers
                .iter()
                .filter(|consumer| pairs.insert((cause, consumer.party)));
            conflict.consumers = new.cloned().collect();
        }
        !conflict.consumers.is_empty()
    });
}
