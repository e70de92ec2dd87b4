//! The remedy for an object that the next apply destroys: its stack forgets it, or gives it its new
//! address.
//!
//! ```hcl
//! # The user has deleted the block of the bucket. The fix adds:
//! removed {
//!   from = aws_s3_bucket.logs
//!   lifecycle { destroy = false }
//! }
//! ```
//!
//! The bucket then leaves the state, but stays in the cloud. The help names `state rm` if no such
//! block works, for example in an old version of Terraform.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_plan::Action;

use super::FORGET;
use crate::fixes::forget_fix::{can_forget, has_keys, is_excluded_instance};
use crate::fixes::forget_obstacle::state_rm_command;
use crate::fixes::keep_fix::{MOVE_REMEDY, is_kept_by_move, keep_fix};
use crate::model::{Finding, Remedy};

/// The help for several objects that other stacks manage too.
pub(crate) const KEEP_SHARED_OBJECTS: &str =
    "undo the edit, or first apply `removed` blocks with `lifecycle { destroy = false }`";

/// Gives a finding the fix "Keep the object" for each destroyed row.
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

/// The help for a finding about the loss of a row's object. Without `destroy = false`, Terraform's
/// `removed` block destroys the object too.
pub(crate) fn describe_loss_remedy(snapshot: &Snapshot, at: RowRef) -> String {
    let Some(stack) = snapshot.stacks.try_plan(at.stack) else {
        return format!("undo the edit, or first apply {FORGET} for the resource");
    };
    if let Some(help) = describe_keep_fix(snapshot, at) {
        return help;
    }
    let id = stack.id;
    let address = stack.address(at.row);
    let command = state_rm_command(stack, &address.to_string());
    let remedy = if !can_forget(stack) {
        format!(
            "first run `{command}` in {id}, whose version cannot forget it with a `removed` block"
        )
    } else if is_excluded_instance(stack, at.row) {
        format!(
            "write a `moved` block from {address} to an unused address, and {FORGET} for that address"
        )
    } else if has_keys(address) && stack.rows[at.row].resource_id.is_some() {
        format!("first run `{command}` in {id}, because a `removed` block cannot name one instance")
    } else {
        format!("first apply {FORGET} for the resource")
    };
    format!("undo the edit, or {remedy}")
}

/// The help for a finding that [`keep_fix`] resolves.
fn describe_keep_fix(snapshot: &Snapshot, row: RowRef) -> Option<String> {
    keep_fix(snapshot, row)?;
    Some(if is_kept_by_move(snapshot, row) {
        MOVE_REMEDY.to_owned()
    } else if snapshot.row(row).extras.refactoring_block.is_some() {
        "keep it with `lifecycle { destroy = false }` in the `removed` block".to_owned()
    } else {
        format!("keep it with {FORGET}")
    })
}
