//! Finds the users that an apply harms, because it takes away their object, its id or its tags.
//!
//! ```hcl
//! # events: this block is deleted.
//! resource "aws_sns_topic" "alerts" { name = "alerts" }
//!
//! # app reads the topic.
//! data "aws_sns_topic" "alerts" { name = "alerts" }
//!
//! # monitoring mentions its id.
//! resource "aws_cloudwatch_metric_alarm" "cpu" {
//!   alarm_actions = ["arn:aws:sns:eu-west-1:111122223333:alerts"]
//! }
//! ```
//!
//! One conflict has the readers, the ids and the searches together, so that one finding names all
//! stacks.

use std::collections::BTreeSet;

use gantrycd_claims::{
    AffectedConsumer, ClaimIndex, Conflict, ConflictSubject, HarmUncertainty, Reader, RowRef,
    Timing, User, WeakUse, broken_readers, empties_object, endangered_searches, harmed_users,
    lost_ids, object_of, removed_object, users_of,
};
use gantrycd_identity::mention::{NameForm, ReferringType};
use gantrycd_identity::{IdHash, Mention, Mode, ResourceType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::ObjectName;
use gantrycd_plan::{Action, Uncertainty};

use super::configured_ids::configured_uses;
use super::id_users::{IdUsers, Users};
use super::result_users::list_result_users;
use super::searches::add_broken_searches;
use crate::harm::outputs::unstable_output_owners;
use crate::snapshot::Snapshot;

/// The conflicts between a row and its users: within the workspace, and with other repositories.
pub(crate) fn find_harmed_users(snapshot: &Snapshot, owner: RowRef) -> Vec<Conflict> {
    let indexes = snapshot
        .claim_indexes()
        .filter(|it| it.has_stack(owner.stack));
    indexes
        .flat_map(|claims| find_in_index(snapshot, claims, owner))
        .collect()
}

/// Finds the conflicts between a row and its users in one index. It sorts the users into readers,
/// searches and users of an id, and decides the harm for each kind.
#[deny(clippy::wildcard_enum_match_arm)]
fn find_in_index(snapshot: &Snapshot, claims: &ClaimIndex, owner: RowRef) -> Vec<Conflict> {
    let object = object_of(claims, owner).with_key(removed_object(claims, owner));
    let configured = configured_uses(snapshot);
    let users = users_of(claims, &object, configured);
    let former = list_former_users(snapshot, claims, owner, &users);
    // Most objects have none, and their row then stays packed.
    if users.is_empty() && former.is_empty() {
        return Vec::new();
    }
    let [lost, emptied] = list_lost_hashes(snapshot, claims, owner);
    // A new resource has put no data into the old object.
    let is_lost = |mention: &Mention, is_new: bool| {
        lost.contains(&mention.id) || !is_new && emptied.contains(&mention.id)
    };
    let full_id = lost_ids(claims, owner).and_then(|it| it.full_id.as_deref());
    let resource_type = &snapshot.address(owner).resource_type;
    let mut ids = IdUsers::new(
        snapshot,
        Some(owner),
        resource_type,
        full_id.unwrap_or_default(),
    );
    ids.leaving = former;
    for user in list_result_users(snapshot, owner, &users, &lost) {
        ids.add_staying(user);
    }
    let mut readers = Vec::new();
    let mut searches = BTreeSet::new();
    let mut mentions = Vec::new();
    let mut arguments = Vec::new();
    for user in users {
        match user {
            User::Reader(reader) => readers.push(reader),
            User::Search(row) => _ = searches.insert(row),
            User::Mention(row, used, confidence)
                if is_lost(&used.mention, used.action == Action::Create) =>
            {
                mentions.push((row, used, confidence))
            }
            User::Argument(party, it, confidence)
                if is_lost(&it.mention, it.is_new && !it.is_read) =>
            {
                arguments.push((party, it, confidence))
            }
            // The object keeps this id, or an equal new object gets it.
            User::Mention(..) | User::Argument(..) => {}
            // A duplicate and an overlap are conflicts of their own.
            User::Manager(_) | User::IgnoredManager(_) | User::Content(..) => {}
        }
    }
    // A rule knows more about a data source than its arguments show.
    let by_rule = list_reader_addresses(snapshot, &readers);
    for (row, used, confidence) in mentions {
        let address = || (row.stack, snapshot.address_text(row).unwrap_or_default());
        if !used.is_read || !by_rule.contains(&address()) {
            ids.add_mention(row, used, confidence);
        }
    }
    for (party, argument, confidence) in arguments {
        if !argument.is_read
            || !by_rule.contains(&(party.stack, argument.block.address.to_string()))
        {
            ids.add_argument(party, argument, confidence);
        }
    }
    let mut conflicts: Vec<_> = broken_readers(claims, owner, &readers)
        .into_iter()
        .collect();
    for conflict in &mut conflicts {
        mark_output_names_uncertain(snapshot, conflict);
    }
    let Users { staying, leaving } = find_harmed_ids(snapshot, claims, owner, ids);
    match conflicts.first_mut() {
        Some(with_readers) => with_readers.add_users(staying),
        None => conflicts.extend(Conflict::with_users(owner, staying)),
    }
    if !leaving.is_empty() {
        conflicts.push(Conflict {
            subject: ConflictSubject::UsedObject,
            causes: [owner.into()].into(),
            harm: None,
            consumers: leaving.into(),
            timing: Timing::UntilApply,
        });
    }
    add_broken_searches(
        snapshot,
        owner,
        endangered_searches(claims, owner, searches),
        &mut conflicts,
    );
    conflicts
}

/// The ids and names that no longer serve the users of a row's object after its apply. The second
/// list has the names that a new object gets, but without the data.
fn list_lost_hashes(snapshot: &Snapshot, claims: &ClaimIndex, owner: RowRef) -> [Vec<IdHash>; 2] {
    let Some(lost) = lost_ids(claims, owner) else {
        return Default::default();
    };
    let mut gone = lost.ids.to_vec();
    let mut emptied = Vec::new();
    if may_copy_ids(snapshot, owner) {
        gone.retain(|id| !has_other_owner(snapshot, *id));
    }
    let is_emptied = empties_object(claims, owner);
    let names = || claims.facts(owner.stack).ids.names_of_row(owner.row);
    let has_successor = |name: ObjectName| {
        let mut new = configured_uses(snapshot).names_with(name.id);
        new.any(|(stack, new)| stack == owner.stack && name.is_served_by(&new.name))
    };
    for name in names() {
        // The block of a record often has only the start of its host.
        let is_passed_on =
            has_successor(name) || name.form == NameForm::Host && names().any(has_successor);
        if lost.names.contains(&name.id) && !is_passed_on {
            gone.push(name.id);
        } else if is_emptied {
            emptied.push(name.id);
        }
    }
    [gone, emptied]
}

fn may_copy_ids(snapshot: &Snapshot, row: RowRef) -> bool {
    ReferringType::new(Mode::Managed, &snapshot.address(row).resource_type).may_copy_ids()
}

/// Whether an object has an id that is certainly no copy.
fn has_other_owner(snapshot: &Snapshot, id: IdHash) -> bool {
    snapshot
        .stacks
        .ids()
        .filter(|it| snapshot.claims.has_stack(*it))
        .any(|stack| {
            snapshot
                .claims
                .facts(stack)
                .ids
                .owned
                .ids
                .iter()
                .any(|&(row, own)| own == id && !may_copy_ids(snapshot, RowRef { stack, row }))
        })
}

/// The users that only the older revision shows, because no state has their use.
fn list_former_users(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    owner: RowRef,
    users: &[User],
) -> Vec<AffectedConsumer> {
    let former = snapshot
        .revision
        .as_ref()
        .and_then(|it| it.retirements.users.get(&owner))
        .into_iter()
        .flatten()
        .filter(|old| {
            claims.compares(owner.stack, old.party.stack)
                && !users.iter().any(|user| {
                    matches!(user, User::Mention(row, ..) if old.party == (*row).into())
                        || matches!(user, User::Argument(party, ..) if old.party == *party)
                })
        });
    former.cloned().collect()
}

/// The stack and the address of each reader that asks for the object by its name or id.
fn list_reader_addresses(snapshot: &Snapshot, readers: &[Reader]) -> BTreeSet<(StackId, String)> {
    let mut addresses = BTreeSet::new();
    for reader in readers.iter().filter(|reader| reader.name.is_some()) {
        let address = match reader.party.row() {
            Some(row) => snapshot.address_text(row),
            None => reader.new_read.map(ToString::to_string),
        };
        addresses.extend(address.map(|address| (reader.party.stack, address)));
    }
    addresses
}

/// The users that keep a lost id, and those whose apply must come first.
fn find_harmed_ids(snapshot: &Snapshot, claims: &ClaimIndex, owner: RowRef, ids: IdUsers) -> Users {
    let users = ids.finish();
    let mut staying = harmed_users(claims, owner, users.staying);
    let mut leaving = harmed_users(claims, owner, users.leaving);
    if empties_object(claims, owner) {
        // The permission stays valid, but the data that it gave access to is gone.
        for user in &mut staying {
            user.uncertainty
                .take_if(|it| *it == HarmUncertainty::Weak(WeakUse::Permission));
        }
    }
    if ResourceType::find(&snapshot.address(owner).resource_type).users_survive {
        for user in staying
            .iter_mut()
            .filter(|user| !user.confidence.is_possible())
        {
            user.uncertainty = Some(HarmUncertainty::Weak(WeakUse::Survives));
        }
        leaving.clear();
    }
    // No order of applies helps while the same stack keeps a use.
    let harmed = staying.iter().filter(|user| user.is_harmed());
    let harmed: BTreeSet<_> = harmed.map(|user| user.party.stack).collect();
    leaving.retain(|user| !harmed.contains(&user.party.stack));
    Users { staying, leaving }
}

/// Adds a doubt to each data source that takes its name from a changing output of the owner,
/// because it may follow that output to a new object.
fn mark_output_names_uncertain(snapshot: &Snapshot, conflict: &mut Conflict) {
    let owner = conflict.causes[0].stack;
    for consumer in conflict.consumers.to_mut() {
        if let (Some(row), None) = (consumer.party.row(), &consumer.uncertainty)
            && unstable_output_owners(snapshot, row).contains(&owner)
        {
            let address = snapshot.planned_address(row).to_string();
            consumer.uncertainty = Some(HarmUncertainty::Use(Uncertainty::UnknownName(
                address.into(),
            )));
        }
    }
}
