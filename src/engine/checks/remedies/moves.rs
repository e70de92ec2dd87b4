//! Advice for a resource block that was moved to another stack. On its own, that would make the old
//! stack destroy the object and the new one create it again. Instead, the old stack should remove
//! it from its state and the new one should import it:
//!
//! ```hcl
//! # shop: the user has cut the bucket's `resource` block from this stack.
//! removed {
//!   from = aws_s3_bucket.invoices
//!   lifecycle { destroy = false }
//! }
//! # files: the user has pasted the `resource` block into this stack.
//! import {
//!   to = aws_s3_bucket.invoices
//!   id = "invoices"
//! }
//! ```
//!
//! The help text points to the "Finish the move" fix, which writes both blocks. If the fix isn't
//! available, for example because we have no state to take the import ID from, the help explains
//! why.

use gantrycd_analysis::{AbsorbedStack, Snapshot, StackMove};
use gantrycd_plan::Action;
use gantrycd_plan::moves::{DestinationAction, MovedObject};

use super::kept_object::advise_on_loss;
use crate::fixes::move_fix::{DirectoryMove, MoveRefusal};
use crate::model::steps::{Backend, Step, TakeFix};
use crate::model::{Finding, Remedy};

const NO_FIX: &str = "the move can't be finished automatically yet";

/// Produces the advice and the fix for one move between two stacks.
pub(crate) struct MoveAdvisor<'a> {
    snapshot: &'a Snapshot,
    found: &'a StackMove,
    /// Why the fix can't be generated, if that's the case.
    refusal: Option<MoveRefusal>,
}

impl<'a> MoveAdvisor<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot, found: &'a StackMove) -> Self {
        Self {
            snapshot,
            found,
            refusal: DirectoryMove::new(snapshot, found).draft().err(),
        }
    }

    /// Offers the "Finish the move" fix on a finding.
    pub(crate) fn offer(&self, mut finding: Finding) -> Finding {
        finding.remedy = Remedy::FinishMove {
            from: self.found.from,
            to: self.found.to,
        };
        finding
    }

    /// Adds the help text to the finding for one moved object.
    pub(crate) fn advise(&self, finding: Finding, object: &MovedObject) -> Finding {
        match &self.refusal {
            None => finding.with_step(self.to_step()),
            // The user has already written the `import` block, and the `removed` block doesn't need
            // an ID from the state.
            Some(MoveRefusal::NoState(_))
                if object.arrival == DestinationAction::Imported && !self.found.is_absorbed =>
            {
                finding.with_step(advise_on_loss(self.snapshot, self.found.old_row(object)))
            }
            Some(refusal @ MoveRefusal::NoState(_)) => finding.with_step(refusal.to_step()),
            Some(refusal) => finding.with_note(NO_FIX).with_step(refusal.to_step()),
        }
    }

    fn to_step(&self) -> TakeFix {
        let &Self {
            snapshot, found, ..
        } = self;
        // Until the base branch is merged, `finish-move` would also undo colleagues' moves.
        let unmerged = [found.from, found.to]
            .into_iter()
            .find_map(|stack| snapshot.unmerged_base_of(stack));
        TakeFix::FinishMove {
            unmerged: unmerged.map(String::from),
            since: snapshot.base_of(found.from).map(String::from),
            unproven_scope: DirectoryMove::new(snapshot, found)
                .find_unproven_scope()
                .map(String::from),
        }
    }
}

/// Returns advice for a deleted stack whose blocks moved to another stack, but whose state we don't
/// have.
pub fn advise_on_absorbed_stack(snapshot: &Snapshot, absorbed: &AbsorbedStack) -> Step {
    let stack = absorbed.from;
    let since = snapshot.base_of(stack).unwrap_or("HEAD").to_owned();
    Backend::FetchDeleted { stack, since }.into()
}

/// Returns advice for a new resource whose object belongs to a stack that has state but no
/// configuration. The usual advice doesn't fit: there is nowhere to put a `removed` block, and
/// choosing another name would leave the data behind.
pub(crate) fn advise_on_absorption(snapshot: &Snapshot, finding: &Finding) -> Option<Backend> {
    let conflict = finding.conflict.as_ref()?;
    if !conflict.is_about_managed_object() || conflict.harm.is_none() {
        return None;
    }
    let old = snapshot
        .stacks
        .get_lazy(conflict.consumers.first().party.stack)?;
    let cause = conflict
        .causing_row()
        .filter(|it| !it.stack.is_elsewhere())?;
    if !old.has_only_state() {
        return None;
    }
    let new = cause.stack;
    match snapshot.row(cause).change.action {
        Action::Create => Some(Backend::Absorb {
            old: old.id,
            new,
            since: snapshot.base_of(old.id).unwrap_or("HEAD").to_owned(),
        }),
        Action::Import => Some(Backend::Retire {
            old: old.id,
            new,
            cached_as: old
                .orphaned_copy()
                .map(|_| snapshot.name_in_repository(old).to_string()),
        }),
        _ => None,
    }
}
