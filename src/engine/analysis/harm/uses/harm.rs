//! Finds the consumers (*users*) that an apply would break by removing an object, or the ID or tags
//! that they know it by.
//!
//! ```hcl
//! # events: this block is deleted.
//! resource "aws_sns_topic" "alerts" { name = "alerts" }
//!
//! # app: looks up the topic.
//! data "aws_sns_topic" "alerts" { name = "alerts" }
//!
//! # monitoring: refers to the topic by its ARN.
//! resource "aws_cloudwatch_metric_alarm" "cpu" {
//!   alarm_actions = ["arn:aws:sns:eu-west-1:111122223333:alerts"]
//! }
//! ```
//!
//! Data sources, ID references and lookups by tags are combined into one conflict, so that a single
//! finding names all the affected stacks.
//!
//! A replaced queue that keeps its name also keeps its ARN, so references to it stay valid. Such a
//! replacement still breaks a consumer if the object held data or other objects, if the cloud
//! refers to it by a hidden ID as it does for a role, if the consumer's grant is deleted with it,
//! or if the cloud refuses to delete it while in use. These cases come from the clouds'
//! documentation, not from real applies.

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
use gantrycd_plan::{Action, LazyStack, Uncertainty};

use super::assumed_links::settle_link;
use super::configured_ids::configured_uses;
use super::id_users::{IdUsers, Users};
use super::result_users::list_result_users;
use super::searches::add_broken_searches;
use crate::harm::outputs::unstable_output_owners;
use crate::snapshot::Snapshot;

/// Finds the conflicts between a resource instance and its consumers, both within the workspace and
/// in other repositories.
pub(crate) fn find_harmed_users(snapshot: &Snapshot, owner: RowRef) -> Vec<Conflict> {
    let indexes = snapshot
        .claim_indexes()
        .filter(|it| it.has_stack(owner.stack));
    indexes
        .flat_map(|claims| find_in_index(snapshot, claims, owner))
        .collect()
}

/// Finds the conflicts between a resource instance and its consumers in one index. Consumers are
/// split into direct reads, lookups by tags or filters, and ID references, and each kind is
/// assessed separately.
#[deny(clippy::wildcard_enum_match_arm)]
fn find_in_index(snapshot: &Snapshot, claims: &ClaimIndex, owner: RowRef) -> Vec<Conflict> {
    let object = object_of(claims, owner).with_key(removed_object(claims, owner));
    let object = object.with_applied_uses(
        snapshot
            .stacks
            .get_lazy(owner.stack)
            .is_some_and(|it| it.assumed.is_some()),
    );
    let configured = configured_uses(snapshot);
    let mut users = users_of(claims, &object, configured);
    let former = list_former_users(snapshot, claims, owner, &users);
    // Most objects have no consumers, and returning early avoids unpacking their rows.
    if users.is_empty() && former.is_empty() {
        return Vec::new();
    }
    let [lost, emptied] = list_lost_hashes(snapshot, claims, owner);
    // A new resource hasn't stored any data in the old object, so emptying the object doesn't
    // affect it.
    let is_lost = |mention: &Mention, is_new: bool| {
        lost.contains(&mention.id) || !is_new && emptied.contains(&mention.id)
    };
    let full_id = lost_ids(claims, owner).and_then(|it| it.full_id.as_deref());
    let resource_type = &snapshot.address(owner).resource_type;
    if users.iter().any(User::is_only_possible)
        && let Some(old) = find_intact_version(snapshot, owner)
    {
        let settle = |user| settle_link((snapshot, claims), (old, owner, &object.names), user);
        users = users.into_iter().filter_map(settle).collect();
    }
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
            // The object keeps this ID, or an equivalent new object takes it over.
            User::Mention(..) | User::Argument(..) => {}
            // Duplicates and overlaps are reported as separate conflicts.
            User::Manager(_) | User::IgnoredManager(_) | User::Content(..) => {}
        }
    }
    // If a data source was matched by a rule for its type, ignore the weaker evidence from its
    // arguments.
    let mut by_rule = list_reader_addresses(snapshot, &readers);
    for (row, used, confidence) in mentions {
        let address = || (row.stack, snapshot.address_text(row).unwrap_or_default());
        if !used.is_read || !by_rule.contains(&address()) {
            ids.add_mention(row, used, confidence);
        }
    }
    by_rule.extend(
        searches
            .iter()
            .filter_map(|row| Some((row.stack, snapshot.address_text(*row)?))),
    );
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

/// Returns the base version of `owner`'s stack, provided that the change under review causes the
/// loss and it wasn't already pending there.
fn find_intact_version(snapshot: &Snapshot, owner: RowRef) -> Option<&LazyStack> {
    let old = snapshot.revision.as_ref()?.edited.get(&owner.stack)?;
    let was_pending = old.has_same_state(snapshot.stacks.lazy(owner.stack))
        && old.force().losing_rows().any(|row| row == owner.row);
    (!was_pending).then_some(old)
}

/// Returns two lists: the IDs and names that stop working after `owner`'s apply, and the names that
/// a new object takes over without the old one's data.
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
        new.any(|(stack, _, new)| stack == owner.stack && name.is_interchangeable_with(&new))
    };
    for name in names() {
        // A DNS record's block often contains only the first part of its hostname, so any of its
        // names will do.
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

/// Whether `id` belongs to a resource whose type never copies its IDs from other objects.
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

/// Lists the consumers that are only known from the base revision, because their dependency appears
/// in neither the state nor the current configuration.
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

/// Returns the stack and address of each reader that looks up the object by name or ID.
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

/// Returns two lists: the consumers that keep using a lost ID, and those that stop using it and
/// must therefore be applied first.
fn find_harmed_ids(snapshot: &Snapshot, claims: &ClaimIndex, owner: RowRef, ids: IdUsers) -> Users {
    let users = ids.finish();
    let mut staying = harmed_users(claims, owner, users.staying);
    let mut leaving = harmed_users(claims, owner, users.leaving);
    if ResourceType::find(&snapshot.address(owner).resource_type).users_survive {
        for user in staying
            .iter_mut()
            .filter(|user| !user.confidence.is_possible())
        {
            user.uncertainty = Some(HarmUncertainty::Weak(WeakUse::Survives));
        }
        leaving.clear();
    }
    // No apply order helps if another resource in the same stack keeps using the object.
    let harmed = staying.iter().filter(|user| user.is_harmed());
    let harmed: BTreeSet<_> = harmed.map(|user| user.party.stack).collect();
    leaving.retain(|user| !harmed.contains(&user.party.stack));
    Users { staying, leaving }
}

/// Marks a data source as uncertain if the name it looks up comes from one of the owner's changing
/// outputs, because it may follow that output to a new object.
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
