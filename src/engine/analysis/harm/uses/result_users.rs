//! Finds the resources without a state that get the id of an object from a data source.
//!
//! ```hcl
//! # network: the new range replaces the VPC.
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.1.0.0/16"
//!   tags       = { Name = "main" }
//! }
//!
//! # app
//! data "aws_vpc" "main" { tags = { Name = "main" } }
//! resource "aws_flow_log" "all" { vpc_id = data.aws_vpc.main.id }
//! ```
//!
//! Afterwards the data source finds the new VPC, but the flow log still has the id of the old one.
//! A state of `app` would show that id. Without one, the comparison with an older revision follows
//! the references, in three steps:
//!
//! 1. `to_read` selects the data sources among the users of the object: `data.aws_vpc.main`.
//! 2. `list_result_users` finds the references to their results: `data.aws_vpc.main.id`. A
//!    reference counts if its value is a lost id, and the older revision has it too.
//! 3. `to_affected_consumer` names the argument with that reference: `vpc_id` of `aws_flow_log.all`.

use gantrycd_claims::{
    AffectedConsumer, Ambiguity, Confidence, HarmUncertainty, RowOrStack, RowRef, User, WeakUse,
};
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_inputs::project::{AssumedRead, StackId};
use gantrycd_plan::uses::{FoundAttribute, Reference, find_search};

use crate::snapshot::Snapshot;

/// A data source that has found an object, and still asks for it. `address` is a text such as
/// `data.aws_vpc.main`, and `confidence` is the evidence that it means this object.
struct Read {
    stack: StackId,
    address: String,
    confidence: Confidence,
}

/// Lists the resources that keep a lost id, as in `vpc_id = data.aws_vpc.main.id`.
///
/// `users` need the object of `owner`, and `lost` has the ids and names that its next apply ends.
/// The list is empty unless the change under review edits the owner's stack.
pub(super) fn list_result_users(
    snapshot: &Snapshot,
    owner: RowRef,
    users: &[User],
    lost: &[IdHash],
) -> Vec<AffectedConsumer> {
    let mut consumers = Vec::new();
    let Some(revision) = snapshot
        .revision
        .as_ref()
        .filter(|it| it.edited.contains_key(&owner.stack) && !lost.is_empty())
    else {
        return consumers;
    };
    for read in users.iter().filter_map(|user| to_read(snapshot, user)) {
        let older = revision.edited.get(&read.stack);
        // A reference that the change adds gets the new object.
        let is_applied = |new: &Reference<FoundAttribute>| match older {
            Some(older) => older
                .result_references()
                .iter()
                .any(|old| old.export == new.export && old.block.address == new.block.address),
            None => !revision.edits(read.stack),
        };
        // The carrier of a reference is the data source with the attribute that is read, such as
        // `id`.
        for reference in snapshot.stacks.lazy(read.stack).result_references() {
            if reference.export.data_source.to_string() == read.address
                && let Some(id) = reference
                    .export
                    .find_value(snapshot.stack(owner), owner.row)
                && lost.contains(&id)
                && is_applied(reference)
            {
                consumers.push(to_affected_consumer(snapshot, &read, reference));
            }
        }
    }
    consumers
}

/// Returns the data source behind a user. Returns `None` for other kinds of users, and if a real
/// state shows the ids of the user's stack.
fn to_read(snapshot: &Snapshot, user: &User) -> Option<Read> {
    // The row must come from an assumed state: the one that an apply of the older revision would
    // write.
    let for_row = |row: RowRef| {
        let state = snapshot.stacks.get_lazy(row.stack)?.assumed.as_ref()?;
        let read = state.reads.get(snapshot.address(row))?;
        if let AssumedRead::BySearch(_) = read {
            find_search(snapshot.stack(row), row.row)?;
        }
        Some(Read {
            stack: row.stack,
            address: snapshot.planned_address(row).to_string(),
            confidence: Confidence::Named,
        })
    };
    match user {
        User::Search(row) => for_row(*row),
        User::Reader(reader) if reader.name.is_some() => for_row(reader.party.row()?),
        User::Argument(party, argument, confidence)
            if argument.is_read && argument.gap.is_none() =>
        {
            let stack = snapshot.stacks.get_lazy(party.stack)?;
            (!stack.knows_all_rows()).then(|| Read {
                stack: stack.id,
                address: argument.block.address.to_string(),
                confidence: *confidence,
            })
        }
        _ => None,
    }
}

/// Builds the victim for the argument that has a reference. A link that is only possible, and an id
/// in a permission, are only worth a note.
fn to_affected_consumer(
    snapshot: &Snapshot,
    read: &Read,
    reference: &Reference<FoundAttribute>,
) -> AffectedConsumer {
    let confidence = if reference.is_uncertain {
        Confidence::Possible(Ambiguity::SeveralObjects)
    } else {
        read.confidence
    };
    let is_permission = reference.kind == MentionKind::Permission;
    // A block without a row is named by its stack, so the part must have its address.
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
    AffectedConsumer {
        part: Some(part),
        confidence,
        is_from_read: !is_permission,
        uncertainty: match confidence {
            Confidence::Possible(reason) => Some(HarmUncertainty::Weak(WeakUse::Possible(reason))),
            _ if is_permission => Some(HarmUncertainty::Weak(WeakUse::Permission)),
            _ => reference.uncertainty.clone().map(HarmUncertainty::Use),
        },
        location: reference
            .location
            .clone()
            .map(|it| snapshot.written_location(it)),
        ..AffectedConsumer::new(party, false)
    }
}
