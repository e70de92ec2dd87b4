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
use gantrycd_plan::moves::{Arrival, MovedObject};

use super::FORGET;
use super::kept_object::describe_loss_remedy;
use crate::fixes::move_fix::{DirectoryMove, MoveRefusal};
use crate::model::{Finding, Phrase, Remedy, Step};

const NO_FIX: &str = "no fix can finish the move yet";

/// The way to finish one move.
pub(crate) struct Handover<'a> {
    snapshot: &'a Snapshot,
    found: &'a StackMove,
    /// The reason why the move has no fix.
    refusal: Option<MoveRefusal>,
}

impl<'a> Handover<'a> {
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
        let from = self.found.from;
        match &self.refusal {
            None => finding.with_help(self.describe_fix()),
            Some(refusal) if self.found.is_absorbed => {
                finding
                    .with_note(NO_FIX)
                    .with_help(refusal.describe().then(format!(
                        ". For a step in {from}, first restore its directory"
                    )))
            }
            // The user has written the import, and the other half needs no id.
            Some(MoveRefusal::NoState(_)) if object.arrival == Arrival::Imported => {
                let remedy = describe_loss_remedy(self.snapshot, self.found.old_row(object));
                finding.with_help(format!("in {from}, {remedy}"))
            }
            // An import that the user writes could do the harm that the fix refuses.
            Some(refusal) => finding.with_note(NO_FIX).with_help(
                refusal
                    .describe()
                    .then(". Otherwise, undo the move before any apply"),
            ),
        }
    }

    /// The help that points to the fix "Finish the move". It names no blocks, because a `removed`
    /// block without its `lifecycle` would destroy the object.
    fn describe_fix(&self) -> Phrase {
        let &StackMove { from, to, .. } = self.found;
        let mut help = Phrase::from("to keep the object, ");
        // Before the merge, the command would also undo the moves of colleagues.
        if let Some(tip) = [from, to]
            .into_iter()
            .find_map(|stack| self.snapshot.unmerged_base_of(stack))
        {
            help = help.then(format!("merge {tip}, and "));
        }
        let since = self.snapshot.base_of(from).map(String::from);
        help.then(Step::FinishMove { since })
            .then(DirectoryMove::new(self.snapshot, self.found).describe_condition())
    }
}

/// The help for the import of an object that another resource has.
pub(crate) fn describe_move(old_block: &str) -> String {
    format!(
        "to move the object, replace {old_block} by {FORGET}. To only read it, use a data source in place of the import"
    )
}

/// The help for the blocks of a deleted stack whose state is not known.
pub fn advise_on_absorbed_stack(snapshot: &Snapshot, absorbed: &AbsorbedStack) -> String {
    let revision = snapshot.base_of(absorbed.from).unwrap_or("HEAD");
    format!(
        "the import ids need the state of {}. Restore its directory with only the `terraform` and \
         `provider` blocks, fetch its state, and run `gantrycd-ls finish-move --since {revision}`. \
         Delete the directory after both applies",
        absorbed.from
    )
}

/// The help for a new resource whose object belongs to a stack without a configuration. That stack
/// takes no `removed` block, and another name would leave its data behind.
pub(crate) fn describe_absorption(snapshot: &Snapshot, finding: &Finding) -> Option<String> {
    let conflict = finding.conflict.as_ref()?;
    if !conflict.is_about_managed_object() || conflict.harm.is_none() {
        return None;
    }
    let old = snapshot
        .stacks
        .get_lazy(conflict.victims.first().party.stack)?;
    let cause = conflict
        .causing_row()
        .filter(|it| !it.stack.is_elsewhere())?;
    if !old.has_only_state() {
        return None;
    }
    let name = old.id;
    let step = match (snapshot.row(cause).change.action, old.orphaned_copy()) {
        (Action::Create, _) => format!(
            "write the imports with `gantrycd-ls finish-move --since {}`; otherwise give the new \
             resource another name",
            snapshot.base_of(name).unwrap_or("HEAD")
        ),
        (Action::Import, Some(_)) => format!(
            "delete its stored state with `gantrycd-ls refresh --force {}`, and never destroy {name}",
            snapshot.name_in_repository(old)
        ),
        (Action::Import, None) => {
            format!("move its state file out of the repository, and never destroy {name}")
        }
        _ => return None,
    };
    Some(format!("if {name} is merged into {}, {step}", cause.stack))
}
