//! Withdraws a remedy unless the user's own change has caused its finding.
//!
//! ```hcl
//! # Only the branch of a colleague has this block, and the colleague has applied it.
//! resource "aws_dynamodb_table" "carts" {
//!   name = "carts"
//! }
//! ```
//!
//! Each other checkout has the table in the state but not in the code, which looks like a deletion.
//! A `removed` block would then take the colleague's table out of the state.

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::GitDirectory;
use gantrycd_claims::{ConflictSubject, Harm, RowRef};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;

use super::shared_object::{MAX_EXAMINED_ROWS, is_keeper};
use crate::fixes::move_fix::DirectoryMove;
use crate::model::{Finding, MissingProof, Remedy, Severity};

/// Withdraws the remedy of a finding and adapts its help, if a colleague's apply may be the cause.
pub(crate) fn require_proof(snapshot: &Snapshot, finding: &mut Finding) {
    if !finding.may_undo_apply() && finding.remedy == Remedy::Plain {
        return;
    }
    if !finding
        .stack()
        .is_some_and(|stack| is_in_git(snapshot, stack))
    {
        // A folder without git has no other branch.
        return;
    }
    if finding.remedy == Remedy::Read {
        if !has_keeper(snapshot, finding) && !is_unapplied(snapshot, finding) {
            finding.remedy = Remedy::Plain;
        }
    } else if let Some(missing) = find_missing_proof(snapshot, finding) {
        finding.text.help = finding.text.help.take().map(|usual| missing.advise(usual));
        if missing == MissingProof::OtherState
            && finding.is_data_loss()
            && !finding.has_custom_severity
        {
            // The data is not the stack's own.
            finding.severity = finding.severity.max(Severity::Warning);
        }
        finding.remedy = Remedy::Unproven(missing);
    }
}

fn is_in_git(snapshot: &Snapshot, stack: StackId) -> bool {
    if snapshot.revision.is_some() {
        return snapshot.base_of(stack).is_some();
    }
    snapshot
        .stacks
        .get_lazy(stack)
        .and_then(|stack| find_repository_root(&stack.directory))
        .is_some_and(|root| GitDirectory::find(root).head_commit().is_some())
}

fn find_missing_proof(snapshot: &Snapshot, finding: &Finding) -> Option<MissingProof> {
    if let Remedy::FinishMove { from, to } = finding.remedy {
        let found = DirectoryMove::between(snapshot, [from, to])?;
        if snapshot
            .stack_moves()
            .iter()
            .filter(|it| it.from == from)
            .any(|it| {
                it.objects
                    .iter()
                    .any(|object| snapshot.is_in_foreign_state(it.old_row(object)))
            })
        {
            return Some(MissingProof::OtherState);
        }
        return explain(snapshot, from, found.is_in_base());
    }
    if let Some(output) = finding.conflict.as_ref().and_then(|it| it.missing_output()) {
        // Its usual help changes no state, so it needs no base.
        let is_in_base = output.is_recorded && !snapshot.revision.as_ref()?.edits(output.owner);
        return explain(snapshot, output.owner, is_in_base);
    }
    list_removed_rows(snapshot, finding)
        .into_iter()
        .find_map(|row| {
            if snapshot.is_in_foreign_state(row) {
                return Some(MissingProof::OtherState);
            }
            explain(snapshot, row.stack, snapshot.is_removed_in_base(row))
        })
}

/// The reason why a removal in a stack may not be the user's own edit, if there is one.
fn explain(snapshot: &Snapshot, stack: StackId, is_in_base: bool) -> Option<MissingProof> {
    if snapshot.revision.is_none() {
        return Some(MissingProof::NoBase);
    }
    if let Some(path) = snapshot.find_outdated_submodule(stack) {
        return Some(MissingProof::OldSubmodule(snapshot.relative(path)));
    }
    let base = snapshot.base_of(stack)?;
    is_in_base.then(|| MissingProof::InBase(base.into()))
}

/// The rows whose removal the finding reports, unless another state keeps their object.
fn list_removed_rows(snapshot: &Snapshot, finding: &Finding) -> Vec<RowRef> {
    let parties = match finding.conflict.as_deref() {
        None => &finding.parties[..],
        Some(conflict)
            if matches!(conflict.subject, ConflictSubject::Order(_))
                || has_keeper(snapshot, finding) =>
        {
            &[]
        }
        Some(conflict) if matches!(conflict.harm, Some(Harm::TakesOver | Harm::Overwrites)) => &[],
        Some(conflict) => &conflict.causes[..],
    };
    parties
        .iter()
        .filter_map(|party| party.row())
        .filter(|row| {
            !row.stack.is_elsewhere() && snapshot.row(*row).change.action.removes_object()
        })
        .take(MAX_EXAMINED_ROWS)
        .collect()
}

/// Whether a state keeps the shared object after the remedy.
fn has_keeper(snapshot: &Snapshot, finding: &Finding) -> bool {
    finding
        .conflict
        .iter()
        .filter(|conflict| conflict.is_about_managed_object())
        .flat_map(|conflict| conflict.parties())
        .take(MAX_EXAMINED_ROWS)
        .filter(|party| finding.remedy != Remedy::Read || Some(party.stack) != finding.stack())
        .filter_map(|party| party.row())
        .any(|row| is_keeper(snapshot, row))
}

/// Whether the block of a finding has no object that its stack could forget.
fn is_unapplied(snapshot: &Snapshot, finding: &Finding) -> bool {
    finding
        .parties
        .iter()
        .filter_map(|party| party.row())
        .all(|row| {
            matches!(
                snapshot.row(row).change.action,
                Action::Create | Action::Import
            ) && (snapshot.knows_all_rows(row.stack) || snapshot.is_added_by_change(row))
        })
}
