//! Finds the consumers of a removed object whose data source appears in their state, but not in
//! their configuration.
//!
//! ```hcl
//! # config: the change deletes this block.
//! resource "aws_ssm_parameter" "host" { name = "/db/host" }
//!
//! # app: this data source is in the state, but isn't declared in either revision.
//! data "aws_ssm_parameter" "host" { name = "/db/host" }
//! ```
//!
//! The block's deletion may simply not have been applied yet. However, a colleague may also have
//! applied a branch that isn't merged, in which case the dependency is real. These consumers are
//! therefore reported as uncertain.

use gantrycd_claims::{RowRef, User, WeakUse};
use gantrycd_inputs::project::StackId;

use super::OlderSnapshot;
use crate::harm::uses::users_of;
use crate::revision::stack_edit::{ConsumersByAddress, to_affected_consumer, weaken};
use crate::snapshot::Snapshot;

/// Adds the data sources that exist only in another stack's state, and that read an object which
/// the change removes from stack `owner`.
pub(super) fn add_state_only_readers(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    owner: StackId,
    found: &mut ConsumersByAddress,
) {
    for row in older.list_harmful_rows(reviewed, owner) {
        let planned = reviewed.row(row);
        if !planned.change.action.removes_object()
            || planned
                .planned_claim()
                .is_some_and(|new| Some(new) == planned.recorded_claim())
        {
            continue;
        }
        for user in users_of(reviewed, row) {
            let reader = match user {
                User::Reader(reader) if reader.name.is_none() => reader.party.row(),
                User::Search(reader) => Some(reader),
                _ => None,
            };
            if let Some(reader) = reader.filter(|it| it.stack != owner)
                && [reviewed, &older.snapshot]
                    .iter()
                    .all(|it| lacks_block(it, reader))
            {
                let block = reviewed.address(reader).to_string();
                let consumer = to_affected_consumer(
                    reader.stack,
                    block,
                    reviewed.target_location(reader.stack),
                );
                let consumers = found.entry((&planned.address).into()).or_default();
                consumers.push(weaken(consumer, WeakUse::OnlyInState));
                consumers.dedup();
            }
        }
    }
}

fn lacks_block(snapshot: &Snapshot, reader: RowRef) -> bool {
    let Some(stack) = snapshot.stacks.get_lazy(reader.stack) else {
        return false;
    };
    // If some of the stack's code couldn't be read, the other rules trust the state and already
    // report this consumer.
    let is_unread =
        stack.tree.is_none() || stack.outline.coverage.gaps.keys().any(|it| it.hides_code());
    !is_unread
        && stack.assumed.is_none()
        && reader.row.index() < stack.record_count()
        && snapshot.row(reader).resource_id.is_none()
}
