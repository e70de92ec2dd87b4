//! Which advice may change a state? A false warning costs a minute, but false advice can cost a
//! state.
//!
//! | remedy | needs | module |
//! |---|---|---|
//! | copy a state | one old and one new address of the same deployment | [`state_copy`] |
//! | give a stack another key | a new stack, or a state that shows the owner | [`own_state`] |
//! | forget a shared object | another state that has it and keeps it | [`shared_object`] |
//! | forget any other object | a change that removes its block | [`kept_object`] |
//! | import an object | the same, and a block that awaits it | [`moves`] |
//!
//! An assumed state proves nothing here. Only a review knows the change, so [`require_proof`] runs
//! after the rules. No rule words such a command itself.

pub(crate) mod kept_object;
pub(crate) mod moves;
mod own_edit;
pub(crate) mod own_state;
pub(crate) mod shared_object;
pub(crate) mod state_copy;

use gantrycd_analysis::Snapshot;

use crate::fixes::keep_fix::keep_fix;
use crate::fixes::move_fix::DirectoryMove;
use crate::fixes::read_fix::read_fixes;
use crate::model::{Finding, Fix, Remedy};

pub(crate) use own_edit::require_proof;

/// The words for the block that forgets an object. Both tools refuse `destroy` outside of
/// `lifecycle`.
const FORGET: &str = "a `removed` block with `lifecycle { destroy = false }`";

/// The fixes of a finding that change a state.
pub(crate) fn list_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    match &finding.remedy {
        Remedy::Plain | Remedy::Unproven(_) => Vec::new(),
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
