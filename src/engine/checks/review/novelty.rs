//! Decides which findings `check --since` reports: those that the change introduces, and older ones
//! that are about to take effect.
//!
//! For example, an authoritative list may conflict with another stack's entry in both revisions.
//! That is old. But if the change deletes the list, the entry is removed once more, which is new
//! even though the same two resources are involved.

use std::collections::HashSet;

use gantrycd_analysis::{OlderSnapshot, Snapshot, StateContent, is_removed_in_base};
use gantrycd_claims::{ConflictSubject, Harm, Timing};
use gantrycd_inputs::project::DEFAULT_WORKSPACE;

use crate::model::{Finding, codes};

/// Whether a finding predates the change. `is_known` says whether the base revision has an
/// equivalent finding.
pub(super) fn is_in_base(
    older: &OlderSnapshot,
    snapshot: &Snapshot,
    finding: &Finding,
    is_known: bool,
) -> bool {
    let was_shared = |conflict| older.was_shared(snapshot, conflict);
    let mut conflict = finding.conflict.iter();
    // This kind of conflict can only arise from the change, so an older finding at the same block
    // is a different problem.
    if conflict.any(|it| it.subject == ConflictSubject::FormerObject) {
        return false;
    }
    // With stale state, the base can appear to abandon a state too, but at a different address.
    let edits_address = |id| {
        snapshot
            .stacks
            .get_lazy(id)
            .is_some_and(|it| older.revision.edits_address(it))
    };
    if finding.code == codes::ABANDONED_STATE && finding.stack().is_some_and(edits_address) {
        return false;
    }
    (is_known || finding.conflict.as_deref().is_some_and(was_shared))
        && !has_new_removal(older, snapshot, finding)
}

/// Whether a destructive finding is caused by removing an object that the base revision keeps.
fn has_new_removal(older: &OlderSnapshot, snapshot: &Snapshot, finding: &Finding) -> bool {
    let causes = finding.conflict.as_ref().map(|it| &it.causes[..]);
    let causes = causes.unwrap_or(&finding.parties).iter();
    finding.is_destructive()
        && causes.filter_map(|party| party.row()).any(|row| {
            older.revision.edits(row.stack)
                && snapshot.row(row).change.action.removes_object()
                && !is_removed_in_base(snapshot, row)
        })
}

/// Whether a finding has to be reported even if it predates the change, because the apply that
/// causes it is imminent.
pub(super) fn is_due(older: &OlderSnapshot, snapshot: &Snapshot, finding: &Finding) -> bool {
    finding.stops_apply()
        || is_harm_of_plan(snapshot, finding)
        || is_harm_of_new_workspace(older, snapshot, finding)
}

/// Whether an edited Terraform workspace destroys something with its first apply. Creating a
/// workspace isn't a change in Git, so no earlier review has seen that.
fn is_harm_of_new_workspace(older: &OlderSnapshot, snapshot: &Snapshot, finding: &Finding) -> bool {
    let losses = finding
        .conflict
        .iter()
        .filter(|it| it.harm == Some(Harm::Destroys));
    let causes = losses.flat_map(|it| it.causes.iter());
    let mut stacks = causes.filter_map(|it| snapshot.stacks.get_lazy(it.stack));
    stacks.any(|stack| {
        *stack.workspace != *DEFAULT_WORKSPACE
            && older.revision.edits(stack.id)
            && StateContent::new(stack) == StateContent::Empty
    })
}

/// Whether the data loss or breaking change comes from a stack with a saved plan. This excludes
/// stacks that already overwrite each other, since they do so regardless of the plan.
fn is_harm_of_plan(snapshot: &Snapshot, finding: &Finding) -> bool {
    if finding.is_data_loss() {
        return finding
            .involved_stacks()
            .any(|id| snapshot.stacks.lazy(id).plan.is_some());
    }
    let Some(conflict) = finding.conflict.as_ref().filter(|it| it.harm.is_some()) else {
        return false;
    };
    let new = conflict.consumers.iter().filter(|consumer| consumer.is_new);
    let parties = conflict.causes.iter().chain(new.map(|it| &it.party));
    let stacks: HashSet<_> = parties.map(|party| party.stack).collect();
    let mut stacks = stacks.iter().filter_map(|id| snapshot.stacks.get_lazy(*id));
    (!conflict.is_mutual() || conflict.timing == Timing::AfterApply)
        && stacks.any(|stack| stack.plan.is_some())
}
