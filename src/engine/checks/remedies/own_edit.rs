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

use std::cell::OnceCell;
use std::collections::BTreeMap;

use gantrycd_analysis::{
    Snapshot, adds_resource, has_stale_state, is_added_by_change, is_in_foreign_state,
    is_removed_in_base, list_applied_edits, stack_moves,
};
use gantrycd_base::files::GitDirectory;
use gantrycd_claims::{ConflictSubject, Harm, RowRef};
use gantrycd_identity::Address;
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;

use super::shared_object::{MAX_EXAMINED_ROWS, is_keeper};
use crate::fixes::move_fix::DirectoryMove;
use crate::model::steps::{Backend, Investigate, Revise, Step};
use crate::model::{Finding, Help, Remedy, Severity};

/// The reason why a removal may not be the user's own edit.
enum MissingProof {
    /// The code is in Git, but was not compared with a commit.
    NoBase,
    /// The base with this name has the same problem.
    InBase(String),
    /// The checkout of the submodule at this path is too old.
    OldSubmodule(String),
    /// The change points this stack at another state.
    OtherState(StackId),
}

/// What the base and the states show about the user's edits.
pub(super) struct EditEvidence<'a> {
    snapshot: &'a Snapshot,
    /// A stack that has applied the change to a block, by the block's type and name.
    applied: OnceCell<BTreeMap<(&'a str, &'a str), StackId>>,
}

impl<'a> EditEvidence<'a> {
    pub(super) fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            applied: OnceCell::new(),
        }
    }

    pub(super) fn confirm(&self, finding: &mut Finding, is_new: bool) {
        if let Some(Step::Revise(revise)) = finding.text.step()
            && let Some(fallback) = self.find_fallback(revise, finding, is_new)
        {
            finding.text.set_step(fallback);
        }
        require_proof(self.snapshot, finding);
        let fetch = finding.text.step().and_then(|_| {
            let mut sources = finding.source_stacks().take(MAX_EXAMINED_ROWS);
            sources.find_map(|stack| advise_on_stale_state(self.snapshot, stack))
        });
        if let Some(fetch) = fetch {
            finding.text.set_step(fetch);
            finding.remedy = Remedy::Unproven;
        }
    }

    fn find_fallback(
        &self,
        revise: &Revise,
        finding: &Finding,
        is_new: bool,
    ) -> Option<Investigate> {
        let target = &revise.target;
        let stack = target.stack;
        if self.snapshot.base_of(stack).is_none() || finding.is_tentative {
            return revise.fallback_without_base();
        }
        let address = target.address.as_ref();
        if revise.is_about_new_resource() {
            let is_own = is_new && adds_resource(self.snapshot, stack, address?);
            return (!is_own).then(|| Investigate::NotYourResource(target.clone()));
        }
        let applied_in = address.and_then(|it| self.find_applier(it));
        (!is_new || applied_in.is_some()).then_some(Investigate::MayBeApplied { stack, applied_in })
    }

    fn find_applier(&self, address: &Address) -> Option<StackId> {
        let applied = self.applied.get_or_init(|| {
            let edits = list_applied_edits(self.snapshot).into_iter();
            edits
                .map(|(stack, it)| ((&*it.resource_type, &*it.name), stack))
                .collect()
        });
        applied
            .get(&(&*address.resource_type, &*address.name))
            .copied()
    }
}

/// The advice to fetch, if the cached state of a stack is too stale to support any other.
pub fn advise_on_stale_state(snapshot: &Snapshot, stack: StackId) -> Option<Step> {
    if !has_stale_state(snapshot, stack) {
        return None;
    }
    let base = snapshot.base_of(stack)?.to_owned();
    Some(Investigate::StaleState { stack, base }.into())
}

/// Withdraws the remedy of a finding and adapts its help, if a colleague's apply may be the cause.
fn require_proof(snapshot: &Snapshot, finding: &mut Finding) {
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
        finding.remedy = Remedy::Unproven;
        let Some(step) = finding.text.step().cloned() else {
            return;
        };
        match missing {
            MissingProof::NoBase => finding.text.help = Some(Help::for_author(step)),
            MissingProof::InBase(base) => finding.text.set_step(Investigate::AlreadyInBase(base)),
            MissingProof::OldSubmodule(path) => {
                finding.text.set_step(Investigate::OldSubmodule(path))
            }
            MissingProof::OtherState(stack) => {
                finding.text.set_step(Backend::RestoreAddress(stack));
                if finding.is_data_loss() && !finding.has_custom_severity {
                    // The data is not the stack's own.
                    finding.severity = finding.severity.max(Severity::Warning);
                }
            }
        }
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
        if stack_moves(snapshot)
            .iter()
            .filter(|it| it.from == from)
            .any(|it| {
                it.objects
                    .iter()
                    .any(|object| is_in_foreign_state(snapshot, it.old_row(object)))
            })
        {
            return Some(MissingProof::OtherState(from));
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
            if is_in_foreign_state(snapshot, row) {
                return Some(MissingProof::OtherState(row.stack));
            }
            explain(snapshot, row.stack, is_removed_in_base(snapshot, row))
        })
}

/// The reason why a removal in a stack may not be the user's own edit, if there is one.
fn explain(snapshot: &Snapshot, stack: StackId, is_in_base: bool) -> Option<MissingProof> {
    if snapshot.revision.is_none() {
        return Some(MissingProof::NoBase);
    }
    if let Some(path) = snapshot.find_outdated_submodule(stack) {
        return Some(MissingProof::OldSubmodule(snapshot.relative(path).into()));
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
            ) && (snapshot.knows_all_rows(row.stack) || is_added_by_change(snapshot, row))
        })
}
