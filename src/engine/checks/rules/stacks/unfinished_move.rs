//! A resource moved to another stack without handing over the object it manages.
//!
//! If you cut a block from one stack and paste it into another, the old stack destroys the object,
//! and the new stack creates an empty one.
//!
//! Even with an `import` block, the apply can replace the object or overwrite its secret, because
//! importing doesn't populate arguments such as `snapshot_identifier`.
//!
//! The severity depends on what the two stacks' next applies would do to the object:
//!
//! | `removed` and `import` blocks | What happens to the object | Severity |
//! |---|---|---|
//! | none | It is recreated, losing its data. | error |
//! | none | It is recreated, and may lose keys, credentials, values set by hand, queued messages or a public address. | warning |
//! | none | It is recreated, and gantrycd-ls doesn't know whether its type holds data. | warning |
//! | none | It is recreated without loss. | note |
//! | only `import` | The old stack destroys it. | error |
//! | only `removed` | The new stack fails to create it, or creates a second one. | error |
//! | only `removed` | The new stack adopts it, because creating it again is allowed. | at most a warning |
//! | both | The new stack imports it, then replaces it because the block sets a different name. | error |
//!
//! An error becomes at most a warning if the new stack's state isn't available, or if no ID proves
//! that both blocks mean the same object, as with a VPC.
//!
//! # Example
//!
//! You move an existing bucket's block from `live/shop` to `live/files`. The pasted block shows a
//! warning, and the old stack shows an error, here on its first line because the block is gone:
//!
//! ```hcl
//! #- live/shop/main.tf
//! provider "aws" {}
//! ^^^^^^^^^^^^^^^^^ error unfinished-move: Stack `live/shop` destroys a bucket, and stack `live/files` creates an empty one
//! #- live/shop/terraform.tfstate
//! aws_s3_bucket.invoices arn=arn:aws:s3:::invoices .id=invoices .bucket=invoices
//! #- live/files/main.tf
//! resource "aws_s3_bucket" "invoices" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ warning unfinished-move: Stack `live/shop` destroys a bucket, and stack `live/files` creates an empty one
//!   bucket = "invoices"
//! }
//! #- live/files/terraform.tfstate
//! output.name
//! ```
//!
//! # Fixed
//!
//! Use the "Finish the move" quick fix, or run `gantrycd-ls finish-move --write`. Either adds the
//! blocks below, plus `ignore_changes` where the import needs it. Apply `live/files` first, then
//! `live/shop`, as described in
//! [Move a resource](../guide/changes.md#move-a-resource-to-another-stack).
//!
//! ```hcl
//! #- live/shop/main.tf
//! removed {
//!   from = aws_s3_bucket.invoices
//!   lifecycle {
//!     destroy = false
//!   }
//! }
//! #- live/shop/terraform.tfstate
//! #- live/files/main.tf
//! resource "aws_s3_bucket" "invoices" {
//!   bucket = "invoices"
//! }
//!
//! import {
//!   to = aws_s3_bucket.invoices
//!   id = "invoices"
//! }
//! #- live/files/terraform.tfstate
//! aws_s3_bucket.invoices arn=arn:aws:s3:::invoices
//! ```

mod absorbed_stacks;
mod harmful_imports;
mod import_harm;
mod problem;

use std::cmp::Reverse;

use gantrycd_analysis::{Snapshot, StackMove, UNFINISHED_MOVE, declaration_locations, stack_moves};
use gantrycd_base::text::{quote, quote_briefly};
use gantrycd_claims::{
    AffectedConsumer, Conflict, ConflictSubject, Harm, RowOrStack, Timing, slot_overlaps,
};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;
use gantrycd_plan::moves::{DestinationAction, MovedObject};

use super::harm_wording::describe_change;
use crate::model::{Check, CheckScope, Finding, Fix, Severity};
use crate::remedies::moves::MoveAdvisor;
use problem::MoveProblem;

pub(crate) const CHECK: Check = Check {
    code: UNFINISHED_MOVE,
    page: include_str!("../../../../../docs/checks/unfinished-move.md"),
    severity: Severity::Error,
    scope: CheckScope::Workspace(check),
    fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut findings = harmful_imports::findings(snapshot);
    findings.extend(absorbed_stacks::findings(snapshot));
    // An accepted destruction gets a finding too, so that reports can list it.
    let moves = stack_moves(snapshot).iter();
    for (found, is_open) in moves.flat_map(|it| [(it, true), (it, false)]) {
        let objects = if is_open {
            &found.objects
        } else {
            &found.accepted
        };
        let objects = (objects.iter())
            .filter(|it| (is_open || it.is_destroyed) && !has_other_finding(snapshot, found, it));
        let mut problems: Vec<_> = objects
            .filter_map(|it| MoveProblem::new(snapshot, found, it))
            .collect();
        problems.sort_by_key(|problem| Reverse(problem.rank()));
        let Some(worst) = problems.first() else {
            continue;
        };

        let report = MoveReport {
            snapshot,
            found,
            problems: &problems,
            handover: MoveAdvisor::new(snapshot, found),
        };
        // The old stack's CI check must report the object that it destroys, even if the new stack
        // has a worse problem.
        let destruction = problems.iter().find(|it| it.object.is_destroyed);
        if !found.is_absorbed {
            findings.extend(report.finding(found.from, destruction.unwrap_or(worst)));
        }
        let in_new = problems.iter().filter(|_| is_open);
        let in_new = in_new.min_by_key(|it| Reverse(it.severity_in(found.to)));
        findings.extend(in_new.and_then(|it| report.finding(found.to, it)));
    }
    findings
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    match finding.conflict.as_ref().map(|it| &it.subject) {
        Some(ConflictSubject::ReplacedImport) => harmful_imports::fix(snapshot, finding)
            .into_iter()
            .collect(),
        _ => Vec::new(),
    }
}

/// Whether the new stack imports `object`, and another check already reports that the old stack
/// destroys it. That check sees a duplicate, or a conflict over a slot such as a unique name.
fn has_other_finding(snapshot: &Snapshot, found: &StackMove, object: &MovedObject) -> bool {
    let row = found.old_row(object);
    let duplicates = snapshot
        .claims
        .duplicates_of_row(row)
        .flat_map(|(it, _)| &it.conflicts);
    let mut conflicts = duplicates.chain(slot_overlaps(&snapshot.claims, row));
    object.arrival == DestinationAction::Imported
        && conflicts.any(|it| it.harm == Some(Harm::Destroys))
}

/// Builds the findings for one move. `problems` is sorted from worst to mildest.
struct MoveReport<'a> {
    snapshot: &'a Snapshot,
    found: &'a StackMove,
    problems: &'a [MoveProblem<'a>],
    handover: MoveAdvisor<'a>,
}

impl MoveReport<'_> {
    /// Builds the finding for `stack`, which is the source or the destination of the move. The
    /// finding describes `main` and lists the other objects in a note.
    fn finding(&self, stack: StackId, main: &MoveProblem) -> Option<Finding> {
        let snapshot = self.snapshot;
        let StackMove { from, to, .. } = self.found;
        let row = self.found.old_row(main.object);
        let address = &main.object.new_address;
        let old = snapshot
            .change_location(row)
            .or_else(|| snapshot.state_location(row))?;
        let new = declaration_locations(snapshot, *to, address)
            .into_iter()
            .next();
        let new = new.or_else(|| snapshot.target_location(*to))?;
        let old_label = if self.found.is_absorbed {
            format!(
                "the state of {from} contains {}",
                quote(snapshot.address(row))
            )
        } else {
            describe_change(snapshot, row)
        };
        let new_label = main.describe_arrival();
        let (finding, party) = if stack == *from {
            (
                CHECK
                    .finding(old, main.title())
                    .with_label(old_label)
                    .with_related(new_label, new),
                row.into(),
            )
        } else {
            (
                CHECK
                    .finding(new, main.title())
                    .with_label(new_label)
                    .with_related(old_label, old),
                stack.into(),
            )
        };
        let others = self
            .problems
            .iter()
            .map(|it| &it.object.new_address)
            .filter(|it| *it != address);
        let others = (self.problems.len() > 1).then(|| {
            format!(
                "the move also includes {}",
                quote_briefly(self.problems.len() - 1, others)
            )
        });
        let finding = finding
            .with_severity(main.severity_in(stack))
            .with_essentials(main.describe_harm(snapshot))
            .with_caveats(main.describe_uncertainties())
            .with_notes(others);
        let finding = match main.import_harm() {
            Some(harm) if !main.object.is_destroyed => {
                finding.with_step(harm.to_step(*to, address))
            }
            _ => self.handover.advise(finding, main.object),
        };
        let mut finding =
            self.handover
                .offer(finding)
                .with_conflict(snapshot, &self.conflict(main), vec![party]);
        finding.address.get_or_insert_with(|| address.to_string());
        // Other findings about `moved_rows` inherit this finding's help text, so leave the list
        // empty if the move is only a guess.
        if stack == *from && (finding.severity >= Severity::Warning || main.object.is_certain()) {
            finding.causes.moved_rows = self
                .found
                .lost_objects()
                .map(|object| self.found.old_row(object))
                .filter(|row| snapshot.row(*row).change.action == Action::Destroy)
                .collect();
        }
        Some(finding)
    }

    /// Builds the move's `Conflict`. It lists every object that suffers the same harm as `main`, so
    /// that a baseline entry doesn't also suppress objects that join the move later.
    fn conflict(&self, main: &MoveProblem) -> Conflict {
        let &StackMove { from, to, .. } = self.found;
        let alike = self.problems.iter().filter(|it| it.harm() == main.harm());
        let rows = alike.map(|problem| RowOrStack::from(self.found.old_row(problem.object)));
        let (causes, consumers) = if main.object.is_destroyed {
            (rows.collect(), vec![AffectedConsumer::new(to, true)])
        } else {
            (
                [to.into()].into(),
                rows.map(|row| AffectedConsumer::new(row, false)).collect(),
            )
        };
        let mut waits = self.problems.iter().filter_map(MoveProblem::waiting_stack);
        let waiting = waits.clone().find(|stack| *stack == to).or(waits.next());
        Conflict {
            subject: ConflictSubject::Move { from, to, waiting },
            causes,
            harm: main.harm(),
            consumers: consumers.into(),
            timing: Timing::AfterApply,
        }
    }
}
