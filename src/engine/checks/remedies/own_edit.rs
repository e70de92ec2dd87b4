//! Withdraws state-changing advice and fixes unless the finding is caused by the user's own change.
//! A colleague's apply can look exactly like a local deletion:
//!
//! ```hcl
//! # This block only exists on a colleague's branch, which they have already applied.
//! resource "aws_dynamodb_table" "carts" {
//!   name = "carts"
//! }
//! ```
//!
//! In every other checkout, the table is in the state but not in the configuration. Suggesting a
//! `removed` block there would take the colleague's table out of the state. To tell the two cases
//! apart, we check whether the base revision in Git already has the same problem.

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
use crate::model::{Finding, Remedy};

/// Why a removal may not be the user's own edit.
enum MissingProof {
    /// The code is in Git, but wasn't compared with a base revision.
    NoBase,
    /// The base revision with this name has the same problem.
    InBase(String),
    /// The submodule at this path is checked out at an outdated commit.
    OldSubmodule(String),
    /// The change points this stack at someone else's state.
    OtherState(StackId),
}

/// Checks advice against what the base revision and the states reveal about the user's edits.
pub(super) struct EditEvidence<'a> {
    snapshot: &'a Snapshot,
    /// Maps an edited resource's type and name to a stack that has already applied the edit.
    applied: OnceCell<BTreeMap<(&'a str, &'a str), StackId>>,
}

impl<'a> EditEvidence<'a> {
    pub(super) fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            applied: OnceCell::new(),
        }
    }

    /// Replaces the finding's advice and withdraws its state-changing fixes where the evidence
    /// doesn't support them. `is_new` says whether the user's change introduces the finding.
    pub(super) fn confirm(&self, finding: &mut Finding, is_new: bool) {
        if finding.is_requested() {
            return finding.text.set_step(Investigate::Requested);
        }
        if let Some(Step::Revise(revise)) = finding.text.step()
            && let Some(fallback) = self.find_fallback(revise, finding, is_new)
        {
            // If we have every state, we already know which one has the object.
            let is_known = matches!(fallback, Investigate::NotYourResource(_))
                && (finding.involved_stacks()).all(|it| self.snapshot.knows_all_rows(it));
            finding.text.set_step(fallback);
            if let Some(help) = &mut finding.text.help {
                help.omits_fetch |= is_known;
            }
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
        let is_deployed = || self.snapshot.stacks.lazy(stack).completeness.is_deployed();
        if self.snapshot.base_of(stack).is_none() || finding.is_tentative && !is_deployed() {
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

/// Returns advice to fetch state if a stack's cached state is too stale to support any other
/// advice.
pub fn advise_on_stale_state(snapshot: &Snapshot, stack: StackId) -> Option<Step> {
    if !has_stale_state(snapshot, stack) {
        return None;
    }
    let base = snapshot.base_of(stack)?.to_owned();
    Some(Investigate::StaleState { stack, base }.into())
}

/// Withdraws a finding's state-changing fixes and adjusts its help if the finding could be caused
/// by a colleague's apply.
fn require_proof(snapshot: &Snapshot, finding: &mut Finding) {
    if !finding.may_undo_apply() && finding.remedy == Remedy::Plain {
        return;
    }
    if !finding
        .stack()
        .is_some_and(|stack| is_in_git(snapshot, stack))
    {
        // Outside Git, there is no other branch that could have been applied.
        return;
    }
    if finding.remedy == Remedy::Read {
        if !has_keeper(snapshot, finding) && !is_unapplied(snapshot, finding) {
            finding.remedy = Remedy::Plain;
        }
    } else if let Some(missing) = find_missing_proof(snapshot, finding) {
        finding.remedy = Remedy::Unproven;
        let Some(help) = finding.text.help.as_mut().filter(|it| it.step().is_some()) else {
            return;
        };
        match missing {
            MissingProof::NoBase => help.limit_to_author(),
            MissingProof::InBase(base) => finding.text.set_step(Investigate::AlreadyInBase(base)),
            MissingProof::OldSubmodule(path) => {
                finding.text.set_step(Investigate::OldSubmodule(path))
            }
            MissingProof::OtherState(stack) => {
                finding.text.set_step(Backend::RestoreAddress(stack));
                finding.text.acceptance = None;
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
        // The usual advice for a missing output doesn't change any state, so it is fine without a
        // base revision.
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

/// Returns the reason why a removal in `stack` may not be the user's own edit, if there is one.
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

/// Lists the resource instances whose removal the finding reports, up to a limit. Empty if another
/// state keeps the object.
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

/// Whether some stack would still have the shared object in its state after the suggested fix.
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

/// Whether the finding's resources are known not to be in the state yet, so that there is nothing
/// to remove from it.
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
