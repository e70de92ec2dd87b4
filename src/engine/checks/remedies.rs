//! Which step is safe to suggest? Anything that changes a state needs evidence:
//!
//! | remedy | needs | module |
//! |---|---|---|
//! | copy a state | one old and one new address of the same deployment | [`state_copy`] |
//! | give a stack another key | a new stack, or a state that shows the owner | [`own_state`] |
//! | forget a shared object | another state that has it and keeps it | [`shared_object`] |
//! | forget any other object | a change that removes its block | [`kept_object`] |
//! | import an object | the same, and a block that awaits it | [`moves`] |
//!
//! An assumed state proves nothing here. Only a review knows the change and all other findings, so
//! [`confirm_advice`] runs after the rules.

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
use crate::fixes::read_fix::read_fixes;
use crate::model::{Finding, Fix, Remedy};

pub use own_edit::advise_on_stale_state;
pub(crate) use readiness::UnreadyStacks;
pub(crate) use target::is_one_of_instances;

/// Replaces each step whose precondition fails. Every finding comes with whether the change under
/// review introduces it.
pub(crate) fn confirm_advice(snapshot: &Snapshot, findings: Vec<(&mut Finding, bool)>) {
    let unready = UnreadyStacks::find(findings.iter().map(|(finding, _)| &**finding));
    let evidence = own_edit::EditEvidence::new(snapshot);
    for (finding, is_new) in findings {
        unready.hold_back(finding);
        evidence.confirm(finding, is_new);
    }
}

/// The fixes of a finding that change a state.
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
        Remedy::Read => read_fixes(snapshot, finding),
    }
}
