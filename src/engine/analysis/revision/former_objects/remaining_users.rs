//! Describes the consumers of an ended object, leaving out those that their own next apply frees
//! from it.
//!
//! For example, a resource whose state has the ID of a deleted stack's topic is only affected if
//! its configuration still has that ID too.

use gantrycd_claims::{
    AffectedConsumer, Confidence, HarmUncertainty, ObjectKey, RowOrStack, RowRef, User, WeakUse,
};
use gantrycd_identity::ResourceType;
use gantrycd_plan::Uncertainty;
use gantrycd_plan::uses::find_search;

use super::ended_objects::EndedObject;
use crate::harm::uses::IdUsers;
use crate::revision::affected::{ObjectChange, for_row, to_affected_consumer, weaken};
use crate::snapshot::Snapshot;

/// Lists the blocks among `users` that still depend on `object`, starting with data sources. Returns
/// an empty list if a current stack manages the object.
#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn list_remaining_users(
    current: &Snapshot,
    object: &EndedObject,
    key: Option<ObjectKey>,
    users: Vec<User>,
) -> Vec<AffectedConsumer> {
    let doubt = |consumer: AffectedConsumer, is_read, uncertainty: Option<&Uncertainty>| {
        let facts = current.claims.facts(consumer.party.stack);
        AffectedConsumer {
            is_read,
            uncertainty: facts.reader_uncertainty(uncertainty),
            ..consumer
        }
    };
    let resource_type = object.resource.as_ref().map_or("", |it| &it.resource_type);
    let mut ids = IdUsers::new(
        current,
        None,
        resource_type,
        key.as_ref().map_or("", |it| &it.id),
    );
    let mut found = Vec::new();
    let mut contents = Vec::new();
    for user in users {
        match user {
            User::Manager(row) if current.row(row).planned_claim().is_some() => return Vec::new(),
            User::Reader(reader) => match (reader.party.row(), reader.new_read, reader.name) {
                (Some(row), _, Some(name)) => {
                    found.push(doubt(
                        for_row(current, row),
                        true,
                        name.uncertainty.as_ref(),
                    ));
                }
                (_, Some(read), _) => {
                    let stack = reader.party.stack;
                    let location = current.read_location(stack, read);
                    let consumer = to_affected_consumer(stack, read.to_string(), location);
                    found.push(doubt(consumer, true, read.uncertainty.as_ref()));
                }
                _ => {}
            },
            // The lookup may match another object too, so we can't tell whether its plan fails.
            User::Search(row) => {
                let search = find_search(current.stack(row), row.row);
                found.extend(
                    search.map(|it| doubt(for_row(current, row), false, it.uncertainty.as_ref())),
                );
            }
            User::Mention(row, used, _)
                if object.change == ObjectChange::Gone
                    && reads_output(current, row, &used.mention.attribute) =>
            {
                found.push(weaken(for_row(current, row), WeakUse::NeedsApply));
            }
            // State only has an object's `Name` tag, so its other tags may seem to have ended.
            User::Argument(.., Confidence::Possible(_)) if object.change == ObjectChange::Gone => {}
            User::Mention(row, used, confidence) => ids.add_mention(row, used, confidence),
            User::Argument(party, argument, confidence) => {
                ids.add_argument(party, argument, confidence)
            }
            User::Content(row, used) if used.stays() => {
                contents.push(doubt(
                    for_row(current, row),
                    false,
                    used.uncertainty.as_deref(),
                ));
            }
            User::Manager(_) | User::IgnoredManager(_) | User::Content(..) => {}
        }
    }
    if !ResourceType::find(resource_type).users_survive {
        found.extend(
            ids.finish()
                .staying
                .into_iter()
                .map(|it| name_block(current, it)),
        );
    }
    found.append(&mut contents);
    // The change may have deleted the consumer too, leaving only its cached state.
    found.retain(|it| {
        it.party.stack != object.owner && current.stacks.lazy(it.party.stack).tree.is_some()
    });
    found
}

fn reads_output(snapshot: &Snapshot, user: RowRef, argument: &str) -> bool {
    let mut references = snapshot
        .stacks
        .lazy(user.stack)
        .argument_ids()
        .references
        .iter();
    references.any(|it| it.row == Some(user.row) && it.argument == argument)
}

/// Identifies the consumer of an ID by its block's address instead of by row.
fn name_block(snapshot: &Snapshot, consumer: AffectedConsumer) -> AffectedConsumer {
    let party = consumer.party;
    let part = match (party.row(), consumer.part) {
        (Some(row), _) => Some(snapshot.planned_address(row).to_string().into()),
        // Strip the argument name, so that a data source that was also found by its identity is
        // only listed once.
        (None, Some(part)) if consumer.is_read => {
            part.rsplit_once('.').map(|(block, _)| block.into())
        }
        (None, part) => part,
    };
    let empty_state = snapshot.claims.facts(party.stack).reader_uncertainty(None);
    let is_weak = matches!(consumer.uncertainty, Some(HarmUncertainty::Weak(_)));
    AffectedConsumer {
        party: RowOrStack::from(party.stack),
        part,
        is_new: false,
        location: consumer
            .location
            .or_else(|| snapshot.target_location(party)),
        uncertainty: empty_state.filter(|_| !is_weak).or(consumer.uncertainty),
        ..consumer
    }
}
