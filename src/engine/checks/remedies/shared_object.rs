//! The remedy for an object in several states: all but one forget it.
//!
//! ```hcl
//! # account
//! resource "aws_s3_bucket" "uploads" { bucket = "shop-uploads" }
//!
//! # legacy
//! resource "aws_s3_bucket" "files" { bucket = "shop-uploads" }
//! ```
//!
//! A `removed` block in `legacy` is good advice only if `account` is a keeper: its real state has
//! the bucket, and its next apply keeps it. Otherwise the bucket could end up in no state.

use gantrycd_analysis::{Snapshot, has_newly_unread_code};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::MissingFiles;
use gantrycd_inputs::project::{StackId, is_editable};

use super::target::{find_block, has_other_callers};
use crate::fixes::UnsoundState;
use crate::fixes::forget_fix::can_forget;
use crate::model::steps::{Investigate, Recipe, Step, TakeFix, Target};
use crate::model::{Finding, Remedy};

/// Each resource of a group has a finding, so a longer search would take quadratic time.
pub(super) const MAX_EXAMINED_ROWS: usize = 16;

/// The step that makes `row` forget its object, provided that another of the `managers` keeps it.
pub(crate) fn advise_release(
    snapshot: &Snapshot,
    row: RowRef,
    managers: impl Iterator<Item = RowRef>,
) -> Step {
    let others: Vec<_> = managers
        .filter(|it| *it != row)
        .take(MAX_EXAMINED_ROWS)
        .collect();
    match others.iter().find(|it| is_keeper(snapshot, **it)) {
        Some(keeper) => advise_handover(snapshot, row, keeper.stack),
        None if others.iter().all(|it| snapshot.knows_all_rows(it.stack)) => {
            Investigate::Recipe(Recipe::ChooseOwner).into()
        }
        None => Investigate::WhichStateOwns.into(),
    }
}

/// The step that makes `row` forget an object which `keeper` keeps or imports. A `removed` block
/// applies to every instance and caller, so anything shared needs a recipe instead.
pub(crate) fn advise_handover(snapshot: &Snapshot, row: RowRef, keeper: StackId) -> Step {
    if row.stack.is_elsewhere() {
        return Investigate::Recipe(Recipe::OtherRepository).into();
    }
    let target = Target::for_row(snapshot, row);
    let has_own_block =
        find_block(snapshot, row).is_some_and(|it| is_editable(&it.base().file.path));
    if has_other_callers(snapshot, row) {
        Investigate::SharedBlock(target, Recipe::SharedModule).into()
    } else if target.is_shared {
        Investigate::SharedBlock(target, Recipe::OneInstance).into()
    } else if has_own_block && can_forget(snapshot.stack(row)) {
        TakeFix::Release { target, keeper }.into()
    } else {
        Investigate::Recipe(Recipe::ForgetByHand).into()
    }
}

/// Gives the finding of a duplicate the fix "Read it here".
pub(crate) fn offer_to_read(mut finding: Finding) -> Finding {
    finding.remedy = Remedy::Read;
    finding
}

/// Whether a real state has the object of a row, and its stack keeps it.
pub(super) fn is_keeper(snapshot: &Snapshot, row: RowRef) -> bool {
    let Some(stack) = snapshot.stacks.try_plan(row.stack) else {
        // Another repository publishes only the rows of its states.
        return true;
    };
    let is_real = stack
        .assumed
        .as_ref()
        .is_none_or(|it| it.applied.recorded.contains(snapshot.address(row)));
    is_real
        && stack.record(row.row).is_some()
        && snapshot.row(row).keeps_object()
        && stack.orphaned_copy().is_none()
        && stack
            .module()
            .is_none_or(|root| root.missing_files != Some(MissingFiles::Unreadable))
        && !has_newly_unread_code(snapshot, row.stack)
        && UnsoundState::find(snapshot, row.stack).is_none()
}
