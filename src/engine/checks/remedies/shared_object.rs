//! The remedy for an object in several states: all but one forget it.
//!
//! ```hcl
//! # account
//! resource "aws_s3_bucket" "uploads" { bucket = "shop-uploads" }
//!
//! # legacy
//! resource "aws_s3_bucket" "files" { bucket = "shop-uploads" }
//! ```
//!
//! A `removed` block in `legacy` is good advice only if `account` is a keeper: its real state has
//! the bucket, and its next apply keeps it. Otherwise the bucket could end up in no state.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::InstanceKey;
use gantrycd_inputs::config::{MergedBlock, MissingFiles};
use gantrycd_inputs::project::is_editable;

use super::FORGET;
use crate::fixes::UnsoundState;
use crate::fixes::forget_obstacle::state_rm_command;
use crate::model::{Finding, Phrase, Remedy, Step, codes};

/// Each resource of a group has a finding, so a longer search would take quadratic time.
pub(super) const MAX_EXAMINED_ROWS: usize = 16;

/// A stack may forget the object of a row, because another state has it and keeps it.
pub(crate) struct Release<'a> {
    snapshot: &'a Snapshot,
    row: RowRef,
    /// The first resources that manage the object.
    managers: Vec<RowRef>,
}

impl<'a> Release<'a> {
    /// Proves that another one of the `managers` keeps the object of `row`. The error is the help
    /// to show without that proof.
    pub(crate) fn prove(
        snapshot: &'a Snapshot,
        row: RowRef,
        managers: impl Iterator<Item = RowRef>,
    ) -> Result<Self, Phrase> {
        let managers: Vec<_> = managers.take(MAX_EXAMINED_ROWS + 1).collect();
        if managers
            .iter()
            .any(|other| *other != row && is_keeper(snapshot, *other))
        {
            return Ok(Self {
                snapshot,
                row,
                managers,
            });
        }
        let help = if managers.iter().all(|it| snapshot.knows_all_rows(it.stack)) {
            Phrase::from("keep the resource that has the object, and change the other one. ")
        } else {
            Phrase::from(Step::fetch(""))
                .then(" to see which state has the object, before you remove a block. ")
        };
        Err(help.then(Step::manual(codes::DUPLICATE_IDENTITY)))
    }

    /// The help that says how to forget the object: with a `removed` block, or with `state rm`.
    /// `is_one_block` says whether all managers come from one block. A `removed` block would then
    /// make all of them forget the object.
    pub(crate) fn help(&self, is_one_block: bool) -> String {
        let &Self { snapshot, row, .. } = self;
        let are_all_keepers = self.managers.iter().all(|it| is_keeper(snapshot, *it));
        if is_one_block
            && are_all_keepers
            && self
                .managers
                .iter()
                .all(|it| snapshot.address(*it) == snapshot.address(row))
        {
            return format!(
                "these stacks share one block. Run `{}` in all but one of them, and give the resource \
                 another name or turn it off only there",
                forget_command(snapshot, row)
            );
        }
        if !takes_removed_block(snapshot, row) {
            return self.describe_for_instance();
        }
        let fits_all = are_all_keepers
            && self.managers.len() <= MAX_EXAMINED_ROWS
            && self
                .managers
                .iter()
                .all(|it| takes_removed_block(snapshot, *it));
        let block = if fits_all {
            "one block".to_owned()
        } else if self.managers.iter().all(|it| it.stack == row.stack) {
            snapshot.address(row).to_string()
        } else {
            format!("the block in {}", row.stack)
        };
        format!("replace {block} by {FORGET}, because a plain deletion would destroy the object")
    }

    fn describe_for_instance(&self) -> String {
        let &Self { snapshot, row, .. } = self;
        let address = snapshot.address(row);
        if snapshot.stack(row).record(row.row).is_none() && snapshot.knows_all_rows(row.stack) {
            return format!("turn off the new {address} in {}", row.stack);
        }
        // Terraform would replace each later instance with the object of its successor.
        let is_counted = address
            .module
            .steps()
            .iter()
            .map(|(_, key)| key)
            .chain([&address.key])
            .any(|key| matches!(key, Some(InstanceKey::Index(_))));
        let indexes = if is_counted {
            ", with `moved` blocks if indexes shift"
        } else {
            ""
        };
        format!(
            "first run `{}` in {}, so that the object stays. Then remove only that instance from the code{indexes}",
            forget_command(snapshot, row),
            row.stack
        )
    }

    /// The help if the state of the row is unknown. `None` if no `removed` block can take its
    /// place.
    pub(crate) fn describe_if_applied(&self) -> Option<String> {
        takes_removed_block(self.snapshot, self.row).then(|| {
            format!(
                "Delete this block only if it was never applied; otherwise replace it by {FORGET}"
            )
        })
    }
}

/// Gives the finding of a duplicate the fix "Read it here".
pub(crate) fn offer_to_read(mut finding: Finding) -> Finding {
    finding.remedy = Remedy::Read;
    finding
}

/// Whether a real state has the object of a row, and its stack keeps it.
pub(super) fn is_keeper(snapshot: &Snapshot, row: RowRef) -> bool {
    let Some(stack) = snapshot.stacks.try_plan(row.stack) else {
        // Another repository publishes only the rows of its states.
        return true;
    };
    let is_real = stack
        .assumed
        .as_ref()
        .is_none_or(|it| it.applied.recorded.contains(snapshot.address(row)));
    is_real
        && stack.record(row.row).is_some()
        && snapshot.row(row).keeps_object()
        && stack.orphaned_copy().is_none()
        && stack
            .module()
            .is_none_or(|root| root.missing_files != Some(MissingFiles::Unreadable))
        && !snapshot.has_newly_unread_code(row.stack)
        && UnsoundState::find(snapshot, row.stack).is_none()
}

/// Whether a `removed` block can replace the block of a row, and forgets no other object.
fn takes_removed_block(snapshot: &Snapshot, row: RowRef) -> bool {
    find_block(snapshot, row).is_none_or(|block| {
        let file = &block.base().file;
        is_editable(&file.path)
            && snapshot.nodes_of_file(file).len() <= 1
            && !is_one_of_instances(snapshot, row)
    })
}

pub(crate) fn find_block(snapshot: &Snapshot, row: RowRef) -> Option<&MergedBlock> {
    let stack = snapshot.stacks.try_plan(row.stack)?;
    Some(stack.resource(stack.rows[row.row].resource_id?))
}

fn forget_command(snapshot: &Snapshot, row: RowRef) -> String {
    state_rm_command(snapshot.stack(row), &snapshot.address(row).to_string())
}

/// Whether `count` or `for_each` gives the block of a row further rows in its stack.
pub(crate) fn is_one_of_instances(snapshot: &Snapshot, row: RowRef) -> bool {
    let block = snapshot.row(row).resource_id;
    let mut rows = block
        .into_iter()
        .flat_map(|id| snapshot.stack(row).rows_of_resource(id));
    rows.any(|other| snapshot.stack(row).address(other) != snapshot.address(row))
}
