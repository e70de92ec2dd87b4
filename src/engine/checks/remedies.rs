//! Decides which advice and fixes are safe to suggest. Changing Terraform state on a wrong
//! assumption can destroy or orphan objects, so each such *remedy* requires evidence. To *forget*
//! an object means to remove it from the state without destroying it.
//!
//! | Remedy | Required evidence | Module |
//! |---|---|---|
//! | Copy a state | Exactly one old and one new address for the same deployment | [`state_copy`] |
//! | Change a backend key | The stack is new or edited, or the state shows its owner | [`own_state`] |
//! | Forget a shared object | Another stack has it in its state and keeps it | [`shared_object`] |
//! | Forget any other object | The user's change removes its block | [`kept_object`] |
//! | Import an object | The same, and another stack has a block for it | [`moves`] |
//!
//! State that is merely assumed from the base revision doesn't count as evidence. An individual
//! check sees neither the user's change nor the other findings, so [`confirm_advice`] runs
//! afterward to withdraw advice that turns out to be unsafe. For example, "apply the other stack
//! first" is withdrawn if that stack has a warning of its own. The help then only says how to
//! investigate. Procedures that need judgment, such as `terraform state rm`, belong in the manual.
//!
//! # Whose edit is it?
//!
//! Suppose the state has a table that the configuration doesn't declare. A colleague may have
//! created it from an unmerged branch, and a `removed` block would then drop their table from the
//! state. Unless Git shows that the user deleted the block, the help addresses the likely cause:
//!
//! | Situation | What the help says |
//! |---|---|
//! | The base commit lacks the block too | Don't apply, because a colleague may have added it |
//! | Cached state is older than the base commit and disagrees with it | Fetch state |
//! | The change points the backend at another stack's state | Restore the old backend settings |
//! | A submodule's checkout is outdated | Run `git submodule update` |
//! | `check` ran without `--since` | Don't apply unless you made this edit |
//!
//! The `finish-move` command doesn't need this proof, and neither does a folder outside Git.
//!
//! # Advice that is followed in part
//!
//! If the next apply would still destroy an object after the user has followed some or all of the
//! advice, `check` must keep reporting it. For example, `ignore_changes` only affects updates, so it
//! doesn't excuse a Google IAM binding that has yet to be created.
//!
//! Teams act on a duplicate independently, so all of its sides get the same advice. That only names
//! a stack to keep the object if the others can't keep it, were added by the change, or can give it
//! up more easily.
//!
//! Where advice needs one of our commands, a report names the command and an editor names its
//! action. That action must be offered, ahead of any that would suppress the finding.

pub(crate) mod kept_object;
pub(crate) mod moves;
pub(crate) mod new_resource;
mod own_edit;
pub(crate) mod own_state;
mod readiness;
pub(crate) mod shared_object;
pub(crate) mod state_copy;
pub(crate) mod target;

use gantrycd_analysis::Snapshot;

use crate::fixes::keep_fix::keep_fix;
use crate::fixes::move_fix::DirectoryMove;
use crate::fixes::read_fix::read_fix;
use crate::model::{Finding, Fix, Remedy};

pub use own_edit::advise_on_stale_state;
pub(crate) use readiness::UnreadyStacks;
pub(crate) use target::is_one_of_instances;

/// Replaces any advice whose preconditions don't hold. Each finding is paired with whether the
/// change under review introduces it.
pub(crate) fn confirm_advice(snapshot: &Snapshot, findings: Vec<(&mut Finding, bool)>) {
    let unready = UnreadyStacks::find(findings.iter().map(|(finding, _)| &**finding));
    let evidence = own_edit::EditEvidence::new(snapshot);
    for (finding, is_new) in findings {
        unready.withhold_apply_advice(finding);
        evidence.confirm(finding, is_new);
    }
}

/// Keeps a finding's help from suggesting a fetch if none of its stacks has remote state.
pub(crate) fn withhold_useless_fetch(snapshot: &Snapshot, finding: &mut Finding) {
    let omits_fetch = !(finding.involved_stacks())
        .filter_map(|id| snapshot.stacks.get_lazy(id))
        .any(|stack| stack.has_remote_state());
    if let Some(help) = &mut finding.text.help {
        help.omits_fetch = omits_fetch;
    }
}

/// Builds the state-changing fixes that a finding's remedy allows.
pub(crate) fn list_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    match &finding.remedy {
        Remedy::Plain | Remedy::Unproven => Vec::new(),
        Remedy::Keep(rows) => {
            let mut fixes: Vec<_> = rows
                .iter()
                .filter_map(|row| keep_fix(snapshot, *row))
                .collect();
            fixes.dedup_by(|a, b| a.edits == b.edits);
            fixes
        }
        Remedy::FinishMove { from, to } => DirectoryMove::between(snapshot, [*from, *to])
            .and_then(|found| found.draft().ok())
            .into_iter()
            .collect(),
        Remedy::Read => Vec::from_iter(read_fix(snapshot, &finding.location)),
    }
}
