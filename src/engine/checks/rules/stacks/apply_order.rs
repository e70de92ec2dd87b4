//! Another stack must be applied before this one.
//!
//! When a change spans two stacks, applying them in the wrong order can delete an object that's
//! still in use, or reference one that doesn't exist yet.
//!
//! If two stacks each have to wait for the other, the note becomes a warning.
//!
//! # Example
//!
//! Stack `live/web` has deployed a record in zone `old`. You move the record and delete that zone
//! in one change:
//!
//! ```hcl
//! #- live/network/main.tf
//! resource "aws_route53_zone" "old" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ apply-order: Apply stack `live/web` first: it still uses this zone
//!   count = 0
//!   name  = "old.example"
//! }
//! #- live/network/terraform.tfstate
//! aws_route53_zone.old[0] arn=arn:aws:route53:::hostedzone/Z0123456789
//! #- live/web/main.tf
//! resource "aws_route53_record" "www" {
//!   zone_id = "Z9876543210"
//! }
//! #- live/web/terraform.tfstate
//! aws_route53_record.www .zone_id=Z0123456789
//! ```
//!
//! # Fixed
//!
//! Apply `live/web` first, then run `gantrycd-ls refresh --all`. For larger changes,
//! [`affected --order`](../reference/command-line.md#the-order-of-applies) prints the apply order.
//!
//! If stacks must wait for each other, split the change: first add the new objects and switch their
//! consumers over, then remove the old ones.
//!
//! ```hcl
//! #- live/web/terraform.tfstate
//! aws_route53_record.www .zone_id=Z9876543210
//! ```

mod readers;
mod resources;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{Snapshot, find_order_conflicts, stack_moves};
use gantrycd_base::text::describe_stacks;
use gantrycd_claims::{Conflict, ConflictSubject, RowOrStack, WaitReason};
use gantrycd_inputs::project::StackId;

use crate::model::steps::{Add, Apply, ApplyTime};
use crate::model::{Check, CheckScope, Finding, Severity, codes, no_fixes};
use crate::rules::find_cycles;

pub(crate) const CHECK: Check = Check {
    code: codes::APPLY_ORDER,
    page: include_str!("../../../../../docs/checks/apply-order.md"),
    severity: Severity::Information,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut conflicts = find_order_conflicts(snapshot);
    let order = StackCycles::new(&conflicts);
    remove_unfinished_moves(snapshot, &mut conflicts);
    let (of_rows, of_stacks): (Vec<_>, Vec<_>) =
        conflicts.iter().partition(|it| it.causing_row().is_some());
    let mut findings: Vec<_> = of_rows
        .into_iter()
        .filter_map(|conflict| resources::finding(snapshot, conflict, &order))
        .collect();
    findings.extend(readers::findings(snapshot, &of_stacks, &order));
    findings
}

/// Drops conflicts that only concern objects in an unfinished move between stacks. Advising the
/// user to apply the old stack first would destroy an object that they want to keep. The move's own
/// findings explain this, and also make its stacks wait.
fn remove_unfinished_moves(snapshot: &Snapshot, conflicts: &mut Vec<Conflict>) {
    let mut moving = BTreeSet::<(RowOrStack, StackId)>::new();
    for found in stack_moves(snapshot).iter().filter(|it| !it.is_finished()) {
        moving.extend(
            found
                .objects
                .iter()
                .map(|it| (found.old_row(it).into(), found.to)),
        );
    }
    conflicts.retain(|conflict| {
        let cause = conflict.causes[0];
        let is_import = matches!(
            conflict.subject,
            ConflictSubject::Order(WaitReason::Import { .. })
        );
        !conflict.consumers.iter().all(|consumer| {
            let (row, other) = if is_import {
                (cause, consumer.party)
            } else {
                (consumer.party, cause)
            };
            moving.contains(&(row, other.stack))
        })
    });
}

/// The groups of stacks that must wait for each other, so that no apply order is safe.
struct StackCycles {
    cycles: Vec<Vec<StackId>>,
    /// The index in `cycles` for each stack that is part of one.
    by_stack: BTreeMap<StackId, usize>,
}

impl StackCycles {
    fn new(conflicts: &[Conflict]) -> Self {
        let pairs: BTreeSet<_> = conflicts.iter().flat_map(Conflict::stack_pairs).collect();
        let cycles = find_cycles(&pairs.into_iter().collect::<Vec<_>>());
        let members = cycles.iter().enumerate();
        let members = members.flat_map(|(at, cycle)| cycle.iter().map(move |stack| (*stack, at)));
        Self {
            by_stack: members.collect(),
            cycles,
        }
    }

    fn find(&self, conflict: &Conflict) -> Option<&[StackId]> {
        let cycle = self.by_stack.get(&conflict.causes[0].stack)?;
        let is_on_cycle = conflict
            .consumers
            .iter()
            .any(|it| self.by_stack.get(&it.party.stack) == Some(cycle));
        is_on_cycle.then(|| &*self.cycles[*cycle])
    }

    /// Builds a title such as "Apply stack `web` first: it still uses this zone". `reason` is the
    /// verb phrase that describes the stacks to apply first, such as `still uses this zone`.
    fn title(&self, conflict: &Conflict, reason: &str) -> String {
        let stacks = conflict.consumer_stacks();
        let first = describe_stacks(&stacks);
        match (self.find(conflict), stacks.len()) {
            (Some(_), _) => format!("No apply order is safe: {first} {reason}"),
            (None, 1) => format!("Apply {first} first: it {reason}"),
            (None, _) => format!("Apply {first} first: they {reason}"),
        }
    }

    /// Adds the advice to apply the other stacks first. If the stacks wait for each other, raises
    /// the finding to a warning and advises splitting the change instead.
    fn advise(&self, finding: Finding, conflict: &Conflict) -> Finding {
        let Some(cycle) = self.find(conflict) else {
            return finding.with_step(Apply {
                stacks: conflict.consumer_stacks(),
                time: ApplyTime::Before,
            });
        };
        let stacks = describe_stacks(cycle);
        finding
            .with_severity(Severity::Warning)
            .with_note(format!(
                "{stacks} must wait for each other, so no apply order is safe"
            ))
            .with_step(Add::SplitChange)
    }
}
