//! Finds the resources without a state that get the id of an object from a data source.
//!
//! After a replacement, the data source finds the new object. These resources still have the old one.

use gantrycd_claims::{Grade, HarmDoubt, RowOrStack, RowRef, Uncertainty, User, Victim, WeakUse};
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_inputs::project::{FoundObjects, StackId};
use gantrycd_plan::uses::{FoundAttribute, Reference, find_search};

use crate::Snapshot;

/// A data source that has found an object, and still asks for it.
struct Read {
    stack: StackId,
    address: String,
    grade: Grade,
}

/// `users` and `lost` are those of the owner. Empty unless the change under review edits that.
pub(super) fn list_result_users(
    snapshot: &Snapshot,
    owner: RowRef,
    users: &[User],
    lost: &[IdHash],
) -> Vec<Victim> {
    let mut victims = Vec::new();
    let Some(revision) = snapshot
        .revision
        .as_ref()
        .filter(|it| it.edited.contains_key(&owner.stack) && !lost.is_empty())
    else {
        return victims;
    };
    for read in users.iter().filter_map(|user| to_read(snapshot, user)) {
        let older = revision.edited.get(&read.stack);
        // A reference that the change adds gets the new object.
        let is_applied = |new: &Reference<FoundAttribute>| match older {
            Some(older) => older
                .result_references()
                .iter()
                .any(|old| old.carrier == new.carrier && old.block.address == new.block.address),
            None => !revision.edits(read.stack),
        };
        for reference in snapshot.stacks.lazy(read.stack).result_references() {
            if reference.carrier.data_source.to_string() == read.address
                && let Some(id) = reference
                    .carrier
                    .find_value(snapshot.stack(owner), owner.row)
                && lost.contains(&id)
                && is_applied(reference)
            {
                victims.push(to_victim(snapshot, &read, reference));
            }
        }
    }
    victims
}

fn to_read(snapshot: &Snapshot, user: &User) -> Option<Read> {
    let for_row = |row: RowRef| {
        let state = snapshot.stacks.get_lazy(row.stack)?.assumed.as_ref()?;
        let read = state.reads.get(snapshot.address(row))?;
        let mut grade = Grade::Named;
        if let FoundObjects::BySearch(_) = read.found {
            find_search(snapshot.stack(row), row.row)?;
            if read.is_scope_assumed {
                grade = Grade::Possible(Uncertainty::UnknownScope);
            }
        }
        Some(Read {
            stack: row.stack,
            address: snapshot.planned_address(row).to_string(),
            grade,
        })
    };
    match user {
        User::Search(row) => for_row(*row),
        User::Reader(reader) if reader.name.is_some() => for_row(reader.party.row()?),
        User::Argument(party, argument, grade) if argument.is_read && argument.gap.is_none() => {
            let stack = snapshot.stacks.get_lazy(party.stack)?;
            (!stack.knows_all_rows()).then(|| Read {
                stack: stack.id,
                address: argument.block.address.to_string(),
                grade: *grade,
            })
        }
        _ => None,
    }
}

fn to_victim(snapshot: &Snapshot, read: &Read, reference: &Reference<FoundAttribute>) -> Victim {
    let grade = if reference.is_uncertain {
        Grade::Possible(Uncertainty::SeveralObjects)
    } else {
        read.grade
    };
    let is_permission = reference.kind == MentionKind::Permission;
    let (party, part): (RowOrStack, _) = match reference.row {
        Some(row) => (
            RowRef {
                stack: read.stack,
                row,
            }
            .into(),
            reference.argument.clone(),
        ),
        None => (
            read.stack.into(),
            format!("{}.{}", reference.block.address, reference.argument).into(),
        ),
    };
    Victim {
        part: Some(part),
        grade,
        is_from_read: !is_permission,
        doubt: match grade {
            Grade::Possible(reason) => Some(HarmDoubt::Weak(WeakUse::Possible(reason))),
            _ if is_permission => Some(HarmDoubt::Weak(WeakUse::Permission)),
            _ => reference.doubt.clone().map(HarmDoubt::Use),
        },
        location: reference
            .location
            .clone()
            .map(|it| snapshot.written_location(it)),
        ..Victim::new(party, false)
    }
}
