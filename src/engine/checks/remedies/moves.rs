//! The remedy for a block that goes to another stack: the old stack forgets its object, and the new
//! one imports it.
//!
//! ```hcl
//! # shop: the user has cut the block of the bucket.
//! removed {
//!   from = aws_s3_bucket.invoices
//!   lifecycle { destroy = false }
//! }
//! # files: the user has pasted it here.
//! import {
//!   to = aws_s3_bucket.invoices
//!   id = "invoices"
//! }
//! ```
//!
//! The help points to the fix "Finish the move", which writes both blocks. If that fix is not
//! possible, for example without a state that has the id, the help says why.

use gantrycd_analysis::{AbsorbedStack, Snapshot, StackMove};
use gantrycd_plan::Action;
use gantrycd_plan::moves::{DestinationAction, MovedObject};

use super::kept_object::advise_on_loss;
use crate::fixes::move_fix::{DirectoryMove, MoveRefusal};
use crate::model::steps::{Backend, Step, TakeFix};
use crate::model::{Finding, Remedy};

const NO_FIX: &str = "the move can't be finished automatically yet";

/// The way to finish one move.
pub(crate) struct MoveAdvisor<'a> {
    snapshot: &'a Snapshot,
    found: &'a StackMove,
    /// The reason why the move has no fix.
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

    /// Gives a finding the fix "Finish the move".
    pub(crate) fn offer(&self, mut finding: Finding) -> Finding {
        finding.remedy = Remedy::FinishMove {
            from: self.found.from,
            to: self.found.to,
        };
        finding
    }

    /// Adds the help for one object.
    pub(crate) fn advise(&self, finding: Finding, object: &MovedObject) -> Finding {
        match &self.refusal {
            None => finding.with_step(self.to_step()),
            // The user has written the import, and the other half needs no id.
            Some(MoveRefusal::NoState(_))
                if object.arrival == DestinationAction::Imported && !self.found.is_absorbed =>
            {
                finding.with_step(advise_on_loss(self.snapshot, self.found.old_row(object)))
            }
            Some(refusal) => finding.with_note(NO_FIX).with_step(refusal.to_step()),
        }
    }

    fn to_step(&self) -> TakeFix {
        let &Self {
            snapshot, found, ..
        } = self;
        // Before the merge, the command would also undo the moves of colleagues.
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

/// The step for the blocks of a deleted stack whose state is not known.
pub fn advise_on_absorbed_stack(snapshot: &Snapshot, absorbed: &AbsorbedStack) -> Step {
    let stack = absorbed.from;
    let since = snapshot.base_of(stack).unwrap_or("HEAD").to_owned();
    Backend::FetchDeleted { stack, since }.into()
}

/// The help for a new resource whose object belongs to a stack without a configuration. That stack
/// takes no `removed` block, and another name would leave its data behind.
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
