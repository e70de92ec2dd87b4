//! Joins the [objects that a change ends](super::ended_objects) with the blocks that still use
//! them.
//!
//! ```hcl
//! # dev/queues and prod/queues: the change deletes both directories.
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//!
//! # app
//! data "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//! ```
//!
//! Each use of an ended name is resolved once, against the stacks that have the name in either
//! revision. Here, both of them lose it, so `app` breaks whichever one it reads.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_claims::{
    Ambiguity, Confidence, NameOwner, ObjectKey, RowRef, User, list_uses_of_name, object_of,
    users_of,
};
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;

use super::ended_objects::{EndedObject, Evidence, list_ended_objects};
use super::remaining_users::list_remaining_users;
use crate::harm::uses::{UncertainLink, configured_uses, find_harmed_users};
use crate::revision::OlderSnapshot;
use crate::revision::affected::{Affected, FormerAddress, ObjectChange};
use crate::snapshot::Snapshot;

/// Adds the consumers of ended objects, except those that the plans in `reviewed` reveal.
pub(super) fn add_broken_uses(older: &OlderSnapshot, reviewed: &Snapshot, found: &mut Affected) {
    let (current, ended) = (&older.current, list_ended_objects(older));
    let mut by_name = BTreeMap::<_, (Vec<_>, Vec<_>)>::new();
    for (at, object) in ended.iter().enumerate() {
        for name in &object.names {
            by_name
                .entry(name.name.id)
                .or_default()
                .extend([((at, object), *name)]);
        }
    }
    let mut users: Vec<_> = ended.iter().map(|it| list_users_by_id(older, it)).collect();
    for (id, (objects, names)) in by_name {
        for user in list_uses_of_name(&current.claims, id, configured_uses(current)) {
            for (at, confidence) in rate_use(older, &user, &objects, &names) {
                users[at].push(user.clone().with_confidence(confidence));
            }
        }
    }
    for (object, users) in ended.iter().zip(users).filter(|(_, it)| !it.is_empty()) {
        let reported = list_reported_stacks(older, reviewed, object);
        // If the resource has moved to another stack, the move determines whether its ID stays
        // valid. A data source looks the object up by name, so it is listed either way.
        let is_moved = object.change == ObjectChange::StackDeleted && has_new_block(older, object);
        for consumer in list_remaining_users(current, object, find_key(object), users) {
            if !reported.contains(&consumer.party.stack) && (consumer.is_read || !is_moved) {
                let address = FormerAddress::Block(object.block.clone());
                found.add(object.owner, object.change, address, consumer);
            }
        }
    }
}

/// Rates `user` as a consumer of each ended object that it may mean. `objects` has their positions,
/// and `names` the name of each that `user` mentions.
fn rate_use(
    older: &OlderSnapshot,
    user: &User,
    objects: &[(usize, &EndedObject)],
    names: &[NameOwner],
) -> Vec<(usize, Confidence)> {
    let (is_applied, lookup) = match user {
        User::Argument(_, it, _) => (
            it.is_applied,
            Address::parse(&it.block.address).filter(|_| it.is_read),
        ),
        _ => (false, None),
    };
    let is_unreported = |object: &EndedObject| match object.evidence {
        Evidence::AssumedPlan => false,
        Evidence::Plan => !is_applied,
        Evidence::Base | Evidence::Code | Evidence::Unclear => true,
    };
    // In a module that wasn't read, the consumer's lookup is the only sign of the type.
    let typed = lookup
        .as_ref()
        .or(objects.iter().find_map(|(_, it)| it.resource.as_ref()));
    let resource_type = typed.map_or("", |it| &it.resource_type);
    let ended: Vec<_> = objects
        .iter()
        .map(|(_, it)| it.old)
        .zip(names.iter().copied())
        .collect();
    let current = &older.current;
    let find_link = || UncertainLink::find(current, &current.claims, user, resource_type, &ended);
    let Some(link) = objects
        .iter()
        .any(|(_, it)| is_unreported(it))
        .then(find_link)
        .flatten()
    else {
        return Vec::new();
    };
    let meant = link
        .meant
        .iter()
        .map(|&(position, confidence)| (objects[position], position, confidence));
    let losing = meant
        .clone()
        .filter(|((_, it), ..)| it.evidence != Evidence::Unclear);
    let losing: BTreeSet<_> = losing.map(|((_, it), ..)| it.old.id).collect();
    let is_broken = link.owners.stacks.iter().all(|it| losing.contains(it));
    let rated = meant.filter(|((_, it), ..)| is_unreported(it)).map(
        |((at, object), position, confidence)| {
            let is_lookup = object.resource.is_none() && lookup.is_some();
            let reason = match confidence {
                Confidence::Possible(it) if !is_lookup || it == Ambiguity::SeveralObjects => it,
                _ if matches!(object.evidence, Evidence::Code | Evidence::Unclear) => {
                    Ambiguity::UnknownObject
                }
                Confidence::Named if !is_broken => Ambiguity::SeveralObjects,
                _ => return (at, confidence),
            };
            let is_assumed = is_broken
                && (object.resource.is_some() || is_lookup)
                && link.can_assume(ended[position], object.resource.as_ref(), reason);
            (at, Confidence::uncertain(reason, is_assumed))
        },
    );
    rated.collect()
}

fn find_key(object: &EndedObject) -> Option<ObjectKey> {
    let row = &object.old.force().rows[object.row?];
    Some(ObjectKey::new(&row.address, row.planned_claim()?))
}

/// Lists the blocks that refer to an object by its identity or its full ID.
fn list_users_by_id<'a>(older: &'a OlderSnapshot, ended: &EndedObject) -> Vec<User<'a>> {
    let (Some(row), stack, current) = (ended.row, ended.old.id, &older.current) else {
        return Vec::new();
    };
    let object = object_of(&older.snapshot.claims, RowRef { stack, row });
    let object = object.with_key(find_key(ended)).without_names();
    let mut users = users_of(&current.claims, &object, configured_uses(current));
    if ended.change == ObjectChange::Gone {
        // Any other kind of consumer belongs to the row's new object.
        users.retain(|it| matches!(it, User::Manager(_) | User::Reader(_)));
    }
    users
}

/// Lists the consumers that the plan of the object's stack already has a finding about.
fn list_reported_stacks(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    object: &EndedObject,
) -> BTreeSet<StackId> {
    if matches!(
        object.change,
        ObjectChange::StackDeleted | ObjectChange::Gone
    ) {
        return BTreeSet::new();
    }
    let is_inside = |row: &RowRef| {
        let address = reviewed.address(*row).to_string();
        let rest = address.strip_prefix(&*object.block);
        rest.is_some_and(|it| it.is_empty() || it.starts_with(['.', '[']))
    };
    let rows = older.list_harmful_rows(reviewed, object.owner).into_iter();
    let conflicts = rows
        .filter(is_inside)
        .flat_map(|row| find_harmed_users(reviewed, row));
    conflicts.flat_map(|it| it.consumer_stacks()).collect()
}

/// Whether a deleted stack's resource lives on in another stack, because the block was pasted there
/// or the whole stack was relocated.
fn has_new_block(older: &OlderSnapshot, object: &EndedObject) -> bool {
    let pasted = older.revision.pasted.iter();
    let pasted = pasted.filter(|((old, _), _)| *old == object.owner);
    let mut blocks = pasted.flat_map(|(_, blocks)| blocks);
    let is_pasted = |address| blocks.any(|it| it.find_new_address(address).is_some());
    !older.revision.relocated_stacks(object.owner).is_empty()
        || object.resource.as_ref().is_some_and(is_pasted)
}
