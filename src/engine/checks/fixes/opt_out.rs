//! Decides whether a fix may opt a resource out of identity checks, using a tag or comment that
//! declares "this resource has no identity". Opting out doesn't change what an apply does, so it
//! must not be offered where it would merely hide damage.
//!
//! ```hcl
//! # legacy: the next apply destroys the bucket, which another stack also manages.
//! resource "aws_s3_bucket" "logs" {
//!   count  = 0
//!   bucket = "acme-logs"
//! }
//! ```
//!
//! An opt-out would suppress this finding without saving the bucket, so no fix offers one here.

use gantrycd_analysis::{Snapshot, may_have_harm};
use gantrycd_claims::{Conflict, Harm, RowRef, is_broken, overlaps_with_keys_of};
use gantrycd_identity::Mode;
use gantrycd_inputs::config::BlockRef;
use gantrycd_language::eval::Location;

use super::tag_reach::find_separating_declaration;
use crate::fixes::download_calls::{calls_downloaded_module, rows_of_call};
use crate::model::Finding;

/// Whether adding a gantrycd tag to a block would hide nothing worse than stacks overwriting each
/// other's settings.
pub(crate) fn may_opt_out(snapshot: &Snapshot, block: &BlockRef) -> bool {
    lacks_harm(snapshot, block, has_harm)
}

/// Whether a fix may add an ignore comment to a block. This is more lenient than `may_opt_out`,
/// because we may simply be wrong about the object: it is enough that the comment hides no
/// destruction.
pub(crate) fn may_ignore(snapshot: &Snapshot, block: &BlockRef) -> bool {
    lacks_harm(snapshot, block, |snapshot, row| {
        has_loss(snapshot, row) || has_unread_manager(snapshot, row)
    })
}

fn lacks_harm(
    snapshot: &Snapshot,
    block: &BlockRef,
    has_harm: fn(&Snapshot, RowRef) -> bool,
) -> bool {
    if calls_downloaded_module(snapshot, block) {
        let mut rows = rows_of_call(snapshot, block, |it| may_have_harm(snapshot, *it));
        return !rows.any(|row| has_harm(snapshot, row));
    }
    let mut rows =
        snapshot.rows_in_stacks(&block.file, block.id(), |it| may_have_harm(snapshot, it));
    match block.resource() {
        Some((Mode::Data, ..)) => !rows.any(|row| is_broken_reader(snapshot, row)),
        _ => !rows.any(|row| has_harm(snapshot, row)),
    }
}

/// Whether a fix may opt out the block that contains the tag or comment at `location`. Returns
/// `true` if the location isn't in a resource.
pub(crate) fn may_opt_out_at(snapshot: &Snapshot, location: &Location) -> bool {
    let block = snapshot.block_at(location);
    block.is_none_or(|block| may_opt_out(snapshot, &block))
}

/// Whether a finding rules out opting out at any of its locations, even if that block's own
/// resource instances look unaffected. This applies to a move, for example, or to a data source
/// lookup in another stack.
pub fn forbids_opt_out(finding: &Finding) -> bool {
    let conflict = finding.conflict.as_ref();
    conflict.is_some_and(|it| !it.is_about_managed_object() && it.harm > Some(Harm::Overwrites))
        || finding.is_loss_of_shared_object()
}

/// Whether the block that declares a duplicate is also used by a module call or stack that has no
/// duplicates. Opting the block out would disable the comparison for that caller too.
pub(crate) fn has_caller_without_duplicates(snapshot: &Snapshot, duplicate: &Location) -> bool {
    let Some(block) = snapshot.block_at(duplicate) else {
        return false;
    };
    let are_correct =
        |rows: &[RowRef]| !rows.is_empty() && !rows.iter().any(|row| is_duplicate(snapshot, *row));
    let is_call = calls_downloaded_module(snapshot, &block);
    snapshot.stacks_of(&block.file).into_iter().any(|stack| {
        if is_call {
            return are_correct(
                &rows_of_call(snapshot, &block, |id| *id == stack).collect::<Vec<_>>(),
            );
        }
        let rows: Vec<_> = snapshot
            .rows_in_stacks(&block.file, block.id(), |id| id == stack)
            .collect();
        let call = |row: &RowRef| snapshot.row(*row).resource_id;
        rows.chunk_by(|a, b| call(a) == call(b)).any(are_correct)
    })
}

fn is_duplicate(snapshot: &Snapshot, row: RowRef) -> bool {
    snapshot
        .claim_indexes()
        .any(|claims| claims.duplicates_of_row(row).next().is_some())
}

fn is_broken_reader(snapshot: &Snapshot, row: RowRef) -> bool {
    let rows = [row];
    snapshot
        .dependencies_of_rows(&rows)
        .any(|dependency| is_broken(&snapshot.claims, dependency))
}

/// Whether the next apply removes a resource instance's object, or the instance is on either side
/// of a conflict in which one stack is to blame.
fn has_harm(snapshot: &Snapshot, row: RowRef) -> bool {
    let may_be_separate = || {
        let mut duplicates = snapshot.claims.duplicates_of_row(row);
        snapshot.stack(row).uses_emulator
            || duplicates.any(|(group, _)| {
                find_separating_declaration(snapshot, &group.claimants().rows).is_some()
            })
    };
    // Separate objects can share an ID, for example in two emulators. A realm or an opt-out is then
    // the right remedy.
    is_removed_or_in_conflict(snapshot, row, |conflict| {
        conflict.harm.is_some_and(Harm::is_loss) || !may_be_separate()
    })
}

fn has_loss(snapshot: &Snapshot, row: RowRef) -> bool {
    is_removed_or_in_conflict(snapshot, row, |conflict| {
        conflict.harm.is_some_and(Harm::is_loss)
    })
}

fn is_removed_or_in_conflict(
    snapshot: &Snapshot,
    row: RowRef,
    counts: impl Fn(&Conflict) -> bool,
) -> bool {
    let is_harm = |conflict: &Conflict| {
        !conflict.is_mutual()
            && conflict.parties().any(|party| party == row.into())
            && counts(conflict)
    };
    let change = snapshot.stack(row).rows.change(row.row);
    change.action.removes_object()
        || snapshot.claim_indexes().any(|claims| {
            let duplicates = claims.duplicates_of_row(row);
            let conflicts = duplicates.flat_map(|(duplicate, _)| &duplicate.conflicts);
            conflicts
                .chain(overlaps_with_keys_of(claims, row))
                .any(is_harm)
        })
}

/// Whether a new resource instance claims an object that is in the state of a stack where we found
/// no block for it. That stack may destroy the object.
fn has_unread_manager(snapshot: &Snapshot, row: RowRef) -> bool {
    snapshot.row(row).claim.is_none()
        && snapshot
            .claims
            .duplicates_of_row(row)
            .flat_map(|(duplicate, _)| duplicate.recorded.rows.iter())
            .filter(|manager| {
                snapshot
                    .stacks
                    .get_lazy(manager.stack)
                    .is_some_and(|it| it.tree.is_some())
            })
            .any(|manager| snapshot.row(*manager).resource_id.is_none())
}
