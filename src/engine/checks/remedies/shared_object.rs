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

use gantrycd_analysis::{Snapshot, adds_resource, has_newly_unread_code};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::MissingFiles;
use gantrycd_inputs::project::{StackId, is_editable};

use super::target::{are_workspaces, find_block, has_other_callers, is_one_of_instances};
use crate::fixes::UnsoundState;
use crate::fixes::forget_fix::{can_forget, find_import_blocks};
use crate::fixes::read_fix::{has_read_fix, is_stray_state};
use crate::model::steps::{Handover, Investigate, Keeper, Recipe, Revision, Step, TakeFix, Target};
use crate::model::{Finding, Remedy};

/// Limits how many resources we examine per finding. Each resource in a duplicate has its own
/// finding, so examining them all would take quadratic time.
pub(super) const MAX_EXAMINED_ROWS: usize = 16;

/// Advises keeping an object in one of its `managers`, and removing it from the other states. The
/// advice doesn't depend on where it is shown, or each side would be told to give the object up.
pub(crate) fn advise_release(snapshot: &Snapshot, managers: impl Iterator<Item = RowRef>) -> Step {
    let mut rows: Vec<_> = managers.take(MAX_EXAMINED_ROWS).collect();
    rows.sort_unstable();
    if let Some(stray) = rows.iter().find(|it| is_stray_state(snapshot, it.stack)) {
        return Investigate::StrayState(stray.stack).into();
    }
    // A stack with no code in this workspace is for its own team to change.
    let has_code = |row: &&RowRef| {
        (snapshot.stacks.get_lazy(row.stack)).is_some_and(|stack| stack.module().is_some())
    };
    let handovers = rows.iter().filter(has_code).map(|row| {
        let other = rows.iter().find(|it| it.stack != row.stack).unwrap_or(row);
        (*row, find_handover(snapshot, *row, other.stack))
    });
    let mut handovers: Vec<_> = handovers.collect();
    let Some(keeper) = choose_keeper(snapshot, &rows, &handovers) else {
        return if rows.iter().all(|it| snapshot.knows_all_rows(it.stack)) {
            Investigate::Recipe(Recipe::ChooseOwner).into()
        } else {
            Investigate::WhichStateOwns.into()
        };
    };
    handovers.retain(|(row, _)| keeper != Keeper::Stack(row.stack));
    let mut has_import = false;
    for (row, handover) in &handovers {
        match *handover {
            Handover::RemovedBlock {
                has_import: own, ..
            } => has_import |= own,
            Handover::Recipe(recipe @ Recipe::ForgetByHand) => {
                return Investigate::Recipe(recipe).into();
            }
            Handover::Recipe(recipe)
                if recipe == Recipe::Workspaces || keeper == Keeper::AnyResource =>
            {
                return Investigate::SharedBlock(Target::for_row(snapshot, *row), recipe).into();
            }
            Handover::Recipe(recipe) => return Investigate::SharedRelease(keeper, recipe).into(),
        }
    }
    if handovers.is_empty() {
        return Investigate::Recipe(Recipe::ChooseOwner).into();
    }
    TakeFix::Release {
        keeper,
        has_fix: (handovers.iter()).all(|(row, _)| has_read_fix(snapshot, *row)),
        has_import,
    }
    .into()
}

/// Decides which of `rows` can keep their object. If several can, it only names one that had the
/// object before the user's change, or the only one that would find it hard to give it up.
fn choose_keeper(
    snapshot: &Snapshot,
    rows: &[RowRef],
    handovers: &[(RowRef, Handover)],
) -> Option<Keeper> {
    let mut keepers = rows.to_vec();
    keepers.retain(|row| is_keeper(snapshot, *row));
    let first = keepers.first()?.stack;
    if rows.iter().all(|row| row.stack == first) {
        return Some(Keeper::AnyResource);
    }
    let is_older = |row: &RowRef| {
        row.stack.is_elsewhere() || !adds_resource(snapshot, row.stack, snapshot.address(*row))
    };
    if keepers.iter().any(is_older) {
        keepers.retain(is_older);
    }
    let mut hard = (handovers.iter()).filter(|(_, it)| matches!(it, Handover::Recipe(_)));
    Some(match (hard.next(), hard.next()) {
        (Some((row, _)), None) if keepers.contains(row) => Keeper::Stack(row.stack),
        _ if keepers.len() == rows.len() => Keeper::AnyStack,
        _ => Keeper::Stack(keepers[0].stack),
    })
}

/// Returns advice for an `import` block that names the object of `owner`. Such a block is often
/// just a leftover in a copied directory, so the advice questions it before mentioning a handover.
pub(crate) fn advise_on_import(snapshot: &Snapshot, importer: RowRef, owner: RowRef) -> Step {
    let imports = &snapshot.stack(importer).imports.by_address;
    let import = imports.get(snapshot.address(importer));
    let keeps_object = import.is_none_or(|it| it.replacement.is_none());
    let handover = keeps_object.then(|| find_handover(snapshot, owner, importer.stack));
    Target::for_row(snapshot, importer)
        .revise(Revision::CheckImport(handover))
        .into()
}

/// Decides how to remove `row` from its state. A `removed` block applies to every instance, module
/// caller and workspace, so for a shared block we point to the manual instead.
fn find_handover(snapshot: &Snapshot, row: RowRef, keeper: StackId) -> Handover {
    if row.stack.is_elsewhere() {
        return Handover::Recipe(Recipe::OtherRepository);
    }
    let has_own_block =
        find_block(snapshot, row).is_some_and(|it| is_editable(&it.base().file.path));
    Handover::Recipe(if are_workspaces(snapshot, row.stack, keeper) {
        Recipe::Workspaces
    } else if has_other_callers(snapshot, row) {
        Recipe::SharedModule
    } else if is_one_of_instances(snapshot, row) {
        Recipe::OneInstance
    } else if has_own_block && can_forget(snapshot.stack(row)) {
        let address = snapshot.address(row).without_keys().to_string();
        return Handover::RemovedBlock {
            stack: row.stack,
            has_import: !find_import_blocks(snapshot, snapshot.stack(row), &address).is_empty(),
        };
    } else {
        Recipe::ForgetByHand
    })
}

/// Offers the "Replace with a data source" fix on a duplicate's finding.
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
        && !is_stray_state(snapshot, row.stack)
        && stack.record(row.row).is_some()
        && snapshot.row(row).keeps_object()
        && stack
            .module()
            .is_none_or(|root| root.missing_files != Some(MissingFiles::Unreadable))
        && !has_newly_unread_code(snapshot, row.stack)
        && UnsoundState::find(snapshot, row.stack).is_none()
}
