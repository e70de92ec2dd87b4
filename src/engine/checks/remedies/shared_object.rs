//! Advice for an object that several stacks manage. All but one of them should *forget* it, by
//! removing it from their state without destroying it.
//!
//! ```hcl
//! # account
//! resource "aws_s3_bucket" "uploads" { bucket = "shop-uploads" }
//!
//! # legacy
//! resource "aws_s3_bucket" "files" { bucket = "shop-uploads" }
//! ```
//!
//! Suggesting a `removed` block in `legacy` is only safe if `account` is a *keeper*: the bucket is
//! really in its state, and its next apply keeps it. Otherwise the bucket could end up unmanaged.

use gantrycd_analysis::{Snapshot, has_newly_unread_code};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::MissingFiles;
use gantrycd_inputs::project::{StackId, is_editable};

use super::target::{find_block, has_other_callers};
use crate::fixes::UnsoundState;
use crate::fixes::forget_fix::can_forget;
use crate::model::steps::{Investigate, Recipe, Step, TakeFix, Target};
use crate::model::{Finding, Remedy};

/// Limits how many resources we examine per finding. Each resource in a duplicate has its own
/// finding, so examining them all would take quadratic time.
pub(super) const MAX_EXAMINED_ROWS: usize = 16;

/// Advises removing `row` from its state, provided that another of the `managers` keeps the object.
/// Otherwise advises finding out which stack should own it.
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

/// Advises removing `row` from its state, given that `keeper` keeps or imports the object. A
/// `removed` block applies to every instance and module caller, so for a shared block we point to
/// the manual instead.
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

/// Offers the "Read it here" fix, which replaces the resource with a data source, on a duplicate's
/// finding.
pub(crate) fn offer_to_read(mut finding: Finding) -> Finding {
    finding.remedy = Remedy::Read;
    finding
}

/// Whether `row` is in its stack's real state (not just an assumed one), and we can rely on the
/// next apply keeping its object.
pub(super) fn is_keeper(snapshot: &Snapshot, row: RowRef) -> bool {
    let Some(stack) = snapshot.stacks.try_plan(row.stack) else {
        // The stack is in another repository, which only publishes resources that are in its state.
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
