//! Incrementally updates the cross-stack `ClaimIndex` after some stacks have been planned again, so
//! that an edit doesn't require comparing every stack from scratch.
//!
//! [`update_index`] diffs each stack's old and new facts, and only reexamines the objects used by
//! [rows](gantrycd_identity::StateRow) that changed. It returns a `SharedKey` for each object,
//! overlap or state whose findings the caller has to recompute.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_inputs::project::StackId;
use rayon::prelude::*;

use crate::index::facts::{ObjectUse, StackFacts};
use crate::index::keys::{KeyKind, list_differing_objects};
use crate::index::losses::{list_losses, loss_key};
use crate::index::object_uses::ObjectUses;
use crate::index::short_ids::update_short_ids;
use crate::index::table::SortedEntries;
use crate::index::{ClaimIndex, FactsChange};
use crate::managers::families::update_families;
use crate::managers::ignored_managers::ignored_managers;
use crate::managers::overlaps::{overlapping_keys, update_overlaps};
use crate::model::{Duplicate, ObjectKey, SharedKey};
use crate::reads::dependencies::update_dependencies;
use crate::reads::new_readers::objects_of_new_reads;
use crate::reads::outputs::states_that_lose_outputs;
use crate::reads::searches::{search_keys, update_searches};
use crate::uses::mentions::{loss_keys_of, update_mentions};

/// The minimum number of objects per parallel task. Smaller batches aren't worth another thread.
const OBJECTS_PER_TASK: usize = 64;

/// Lists every key that can have a finding, possibly with repetitions.
pub fn shared_keys(claims: &ClaimIndex) -> impl Iterator<Item = SharedKey> {
    let objects = claims.duplicates.keys().chain(&claims.removed_objects);
    let states = claims.states.addresses().cloned().map(SharedKey::State);
    let overlaps = claims.overlaps.keys().copied().map(SharedKey::Overlap);
    objects
        .cloned()
        .map(SharedKey::Object)
        .chain(overlaps)
        .chain(states)
        .chain(search_keys(claims))
        .chain(list_losses(claims).map(|(owner, _)| loss_key(claims, owner)))
}

/// Replaces the facts of the given stacks, removing those paired with `None`. Returns the keys
/// whose findings may have changed or moved.
pub fn update_index(
    claims: &mut ClaimIndex,
    stacks: Vec<(StackId, Option<Arc<StackFacts>>)>,
) -> BTreeSet<SharedKey> {
    let mut shared = BTreeSet::new();
    let mut changes = Vec::new();
    let mut has_possible_reads = false;
    shared.extend(search_keys(claims));
    let ids: BTreeSet<_> = stacks.iter().map(|(stack, _)| *stack).collect();
    shared.extend(objects_of_new_reads(claims, &ids));
    shared.extend(loss_keys_of(claims, ids.iter().copied()));
    for (stack, new) in stacks {
        claims.searched_stacks.forget_rows(stack, new.is_none());
        let old = claims.stacks.get(&stack).cloned();
        // Even if the facts are unchanged, the stack's blocks may have moved, and its findings with
        // them.
        let watched = claims.watched_objects.get(&stack).into_iter().flatten();
        shared.extend(watched.cloned().map(SharedKey::Object));
        let is_changed = old != new;
        for facts in old.iter().chain(new.iter().filter(|_| is_changed)) {
            has_possible_reads |= !facts.possible_reads.is_empty();
            let states = facts.state.addresses().chain(facts.read_states());
            shared.extend(states.cloned().map(SharedKey::State));
            shared.extend(overlapping_keys(claims, facts).map(SharedKey::Overlap));
        }
        if is_changed {
            changes.push(FactsChange { stack, old, new });
        }
    }
    if !changes.is_empty() {
        apply_changes(claims, &changes, &mut shared);
        shared.extend(objects_of_new_reads(claims, &ids));
    }
    if has_possible_reads {
        let states = states_that_lose_outputs(claims).cloned();
        shared.extend(states.map(SharedKey::State));
    }
    shared
}

/// Stores the changed facts and recomputes everything derived from them, adding the affected keys
/// to `shared`.
fn apply_changes(
    claims: &mut ClaimIndex,
    changes: &[FactsChange],
    shared: &mut BTreeSet<SharedKey>,
) {
    let before = claims.clone();
    let keys = claims.keys.update(changes);
    let mut readers = BTreeSet::new();
    for change in changes {
        match &change.new {
            Some(facts) => claims.stacks.insert(change.stack, facts.clone()),
            None => claims.stacks.remove(&change.stack),
        };
        readers.insert(change.stack);
        readers.extend(claims.states.update(change));
    }
    let mut objects = list_shared_objects(&before, &keys[KeyKind::Object].old);
    objects.append(&mut list_shared_objects(claims, &keys[KeyKind::Object].new));
    objects.extend(changes.iter().flat_map(list_removed_objects));
    let updates = objects
        .iter()
        .collect::<Vec<_>>()
        .into_par_iter()
        .with_min_len(OBJECTS_PER_TASK);
    let updates = updates.map(|key| (key, examine_object(claims, key)));
    for (key, update) in updates.collect::<Vec<_>>() {
        readers.extend(&update.readers);
        update_object(claims, &before, key, update);
    }
    objects.retain(|key| is_watched(&before, key) || is_watched(claims, key));
    let relatives = update_families(claims, &objects);
    shared.extend(objects.into_iter().chain(relatives).map(SharedKey::Object));
    let overlaps = update_overlaps(claims, &keys[KeyKind::Overlap]);
    shared.extend(overlaps.into_iter().map(SharedKey::Overlap));
    readers.extend(update_searches(claims, changes));
    update_short_ids(claims, changes);
    update_dependencies(claims, &readers);
    update_mentions(claims, changes);
    // If every stack changed, listing all losses at once is faster than searching stack by stack.
    if changes.len() == claims.stacks.len() {
        shared.extend(list_losses(claims).map(|(owner, _)| loss_key(claims, owner)));
    } else {
        shared.extend(loss_keys_of(claims, changes.iter().map(|it| it.stack)));
    }
}

/// Lists the objects among the `changed` ones that have several uses. Nearly all have just one, and
/// don't have to be reexamined unless they are removed.
fn list_shared_objects(claims: &ClaimIndex, changed: &SortedEntries) -> BTreeSet<ObjectKey> {
    let shared = claims.keys[KeyKind::Object]
        .filter_shared(changed)
        .into_par_iter();
    let shared = shared
        .with_min_len(OBJECTS_PER_TASK)
        .flat_map_iter(|entry| {
            claims
                .facts(entry.stack)
                .indexed_objects()
                .into_iter()
                .flat_map(move |objects| objects.of_row(entry.row))
                .map(ObjectUse::key)
        });
    let mut keys: Vec<_> = shared.collect();
    keys.dedup();
    keys.into_iter().collect()
}

/// Lists the objects that a changed row destroys, replaces or renames in either version of its
/// stack.
fn list_removed_objects(change: &FactsChange) -> impl Iterator<Item = ObjectKey> {
    let (old, new) = (change.old.as_deref(), change.new.as_deref());
    let versions = [(old, new), (new, old)].into_iter();
    let keys = versions.flat_map(|(own, other)| {
        let own = own.filter(|it| it.objects.keys().iter().any(|key| key.removes_object));
        own.into_iter()
            .flat_map(move |it| list_differing_objects(it, other))
    });
    keys.filter(|(_, key)| key.removes_object)
        .map(|(all, key)| all.unpack(key).key())
}

fn examine_object(claims: &ClaimIndex, key: &ObjectKey) -> ObjectUpdate {
    let ObjectUses { managers, readers } = claims.object_uses(key);
    let tentative: Vec<_> = claims.tentative_managers(key).collect();
    ObjectUpdate {
        duplicate: Duplicate::new(key, &managers, &tentative).map(Arc::new),
        is_removed: managers.iter().any(|it| it.object.removes_object()),
        readers: readers.iter().map(|reader| reader.stack.id).collect(),
    }
}

fn update_object(
    claims: &mut ClaimIndex,
    before: &ClaimIndex,
    key: &ObjectKey,
    update: ObjectUpdate,
) {
    match update.duplicate {
        Some(group) => claims.duplicates.insert(key.clone(), group),
        None => claims.duplicates.remove(key),
    };
    if update.is_removed {
        claims.removed_objects.insert(key.clone());
    } else {
        claims.removed_objects.remove(key);
    }
    for stack in watching_stacks(before, key) {
        claims.watched_objects.entry(stack).or_default().remove(key);
    }
    for stack in watching_stacks(claims, key) {
        claims
            .watched_objects
            .entry(stack)
            .or_default()
            .insert(key.clone());
    }
}

/// Whether an object can have a finding, because it is a duplicate or an apply removes it.
fn is_watched(claims: &ClaimIndex, key: &ObjectKey) -> bool {
    claims.duplicates.contains_key(key) || claims.removed_objects.contains(key)
}

/// Returns the stacks in which an edit can change or move a finding about the object.
fn watching_stacks(claims: &ClaimIndex, key: &ObjectKey) -> Vec<StackId> {
    if !is_watched(claims, key) {
        return Vec::new();
    }
    let uses = claims.object_uses(key);
    let mut stacks: Vec<_> = uses
        .managers
        .into_iter()
        .chain(claims.tentative_managers(key))
        .map(|manager| manager.stack.id)
        .collect();
    if claims.removed_objects.contains(key) {
        stacks.extend(uses.readers.iter().map(|reader| reader.stack.id));
        stacks.extend(ignored_managers(claims, key).map(|manager| manager.stack.id));
    }
    stacks
}

/// The recomputed results for one object.
struct ObjectUpdate {
    duplicate: Option<Arc<Duplicate>>,
    is_removed: bool,
    readers: Vec<StackId>,
}
