//! Finds resources that get an object's ID from a data source, in stacks whose state isn't
//! available.
//!
//! ```hcl
//! # network: changing the CIDR block forces replacement of the VPC.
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
//! After the replacement, the data source finds the new VPC, but the flow log still holds the old
//! ID. `app`'s state would reveal that. Without it, we assume that the base revision was applied,
//! and follow the references in three steps:
//!
//! 1. `to_read` picks the data sources among the object's consumers: `data.aws_vpc.main`.
//! 2. `list_result_users` finds references to their results: `data.aws_vpc.main.id`. A reference is
//!    affected if its value is a lost ID and it already exists in the base revision.
//! 3. `to_affected_consumer` reports the argument that contains the reference: `vpc_id` in
//!    `aws_flow_log.all`.

use gantrycd_claims::{
    AffectedConsumer, Ambiguity, Confidence, HarmUncertainty, RowOrStack, RowRef, User, WeakUse,
};
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_inputs::project::{AssumedRead, StackId};
use gantrycd_plan::uses::{FoundAttribute, Reference, find_search};

use super::id_users::rate_permission;
use crate::snapshot::Snapshot;

/// A data source that has found an object and still looks it up. `address` is a string such as
/// `data.aws_vpc.main`, and `confidence` rates the evidence that it refers to this object.
struct Read {
    stack: StackId,
    address: String,
    confidence: Confidence,
}

/// Lists the resources that received a lost ID from a data source, as in
/// `vpc_id = data.aws_vpc.main.id`.
///
/// `users` are the consumers of `owner`'s object, and `lost` holds the IDs and names that disappear
/// with its next apply. The list is empty unless the change under review edits the owner's stack.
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
        // A reference added by the change will resolve to the new object.
        let is_applied = |new: &Reference<FoundAttribute>| match older {
            Some(older) => older
                .result_references()
                .iter()
                .any(|old| old.export == new.export && old.block.address == new.block.address),
            None => !revision.edits(read.stack),
        };
        // Here, a reference's `export` is the data source and the attribute read from it, such as
        // `id`.
        for reference in snapshot.stacks.lazy(read.stack).result_references() {
            if reference.export.data_source.to_string() == read.address
                && let Some(id) = reference
                    .export
                    .find_value(snapshot.stack(owner), owner.row)
                && lost.contains(&id)
                && is_applied(reference)
            {
                consumers.push(to_affected_consumer(snapshot, owner, &read, reference));
            }
        }
    }
    consumers
}

/// Returns the data source behind a consumer. Returns `None` for other kinds of consumer, or if
/// both stacks have real state, which shows the IDs directly.
fn to_read(snapshot: &Snapshot, user: &User) -> Option<Read> {
    // The row must come from assumed state, which is what applying the base revision would have
    // written.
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
            (!stack.knows_all_rows() || argument.is_applied).then(|| Read {
                stack: stack.id,
                address: argument.block.address.to_string(),
                confidence: *confidence,
            })
        }
        _ => None,
    }
}

/// Builds the `AffectedConsumer` for the argument that contains `reference`. A link that is merely
/// possible only warrants a note.
fn to_affected_consumer(
    snapshot: &Snapshot,
    owner: RowRef,
    read: &Read,
    reference: &Reference<FoundAttribute>,
) -> AffectedConsumer {
    let confidence = if reference.is_uncertain {
        Confidence::Possible(Ambiguity::SeveralObjects)
    } else {
        read.confidence
    };
    let is_permission = reference.kind == MentionKind::Permission;
    // A block without a row can only be identified by its stack, so `part` has to include its
    // address.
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
            _ if is_permission => Some(rate_permission(&snapshot.address(owner).resource_type)),
            _ => reference.uncertainty.clone().map(HarmUncertainty::Use),
        },
        location: reference
            .location
            .clone()
            .map(|it| snapshot.written_location(it)),
        ..AffectedConsumer::new(party, false)
    }
}
