//! Advice and fixes for an object that the next apply would destroy. Where possible, we suggest
//! keeping it with a `moved` block if its address changed, or with a `removed` block if its
//! resource was deleted:
//!
//! ```hcl
//! # The user has deleted the bucket's `resource` block. The fix adds:
//! removed {
//!   from = aws_s3_bucket.logs
//!   lifecycle { destroy = false }
//! }
//! ```
//!
//! The bucket is then removed from the state, but remains in the cloud.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::ResourceType;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;
use gantrycd_plan::moves::{ChangedKeys, new_addresses};

use crate::fixes::keep_fix::{keep_step, move_step};
use crate::model::steps::{Add, ConsumerUpdate, Investigate, Revision, Step, Target};
use crate::model::{Finding, Remedy};

/// Offers the "Keep the object" fix for those of `rows` that are in this workspace and that the
/// next apply destroys.
pub(crate) fn offer_to_keep(
    snapshot: &Snapshot,
    mut finding: Finding,
    rows: impl IntoIterator<Item = RowRef>,
) -> Finding {
    let rows: Vec<_> = rows
        .into_iter()
        .filter(|row| {
            !row.stack.is_elsewhere() && snapshot.row(*row).change.action == Action::Destroy
        })
        .collect();
    if !rows.is_empty() {
        finding.remedy = Remedy::Keep(rows);
    }
    finding
}

/// Returns advice on preventing the next apply from destroying a resource's object.
pub(crate) fn advise_on_loss(snapshot: &Snapshot, row: RowRef) -> Step {
    if row.stack.is_elsewhere() {
        return Investigate::AskOwners(row.stack).into();
    }
    match keep_step(snapshot, row) {
        Some(step) => step.into(),
        None => Target::for_row(snapshot, row)
            .revise(Revision::Revert)
            .into(),
    }
}

/// Returns advice for an apply that deletes an object which `consumers` need.
pub(crate) fn advise_on_deletion(
    snapshot: &Snapshot,
    row: RowRef,
    consumers: Vec<StackId>,
) -> Step {
    if let Some(step) = move_step(snapshot, row) {
        return step.into();
    }
    if may_be_renamed(snapshot, row) {
        return advise_on_replacement(snapshot, row, consumers);
    }
    let address = snapshot.address(row).to_string();
    Add::Update(consumers, ConsumerUpdate::StopUsing(address)).into()
}

/// Whether an object that holds data is destroyed while a similar one is created, as when a
/// `for_each` key changes. Treating that as a retirement would lose the data.
pub(crate) fn may_be_renamed(snapshot: &Snapshot, row: RowRef) -> bool {
    let address = snapshot.planned_address(row);
    if snapshot.row(row).change.action != Action::Destroy
        || !ResourceType::find(&address.resource_type).holds_data
    {
        return false;
    }
    let stack = snapshot.stack(row);
    new_addresses(stack).contains_key(&row.row) || ChangedKeys::of(stack).is_exchanged(address)
}

/// Returns advice for an apply that replaces an object which holds data or which `consumers` need.
pub(crate) fn advise_on_replacement(
    snapshot: &Snapshot,
    row: RowRef,
    consumers: Vec<StackId>,
) -> Step {
    if let Some(step) = move_step(snapshot, row) {
        return step.into();
    }
    let has_data = ResourceType::find(&snapshot.address(row).resource_type).holds_data;
    Target::for_row(snapshot, row)
        .revise(Revision::AddBeside {
            consumers,
            has_data,
        })
        .into()
}
