//! Two directories with different configurations write the same state.
//!
//! This happens if you copy a directory and keep its backend `key`. The first apply of the copy
//! loads the state of the original, and destroys each resource that the copy does not declare.
//!
//! It is an error if a known state has a resource that one directory destroys and the other keeps.
//! Otherwise it is a warning. These cases have no finding:
//!
//! - Both have the same blocks, inputs and known values, also those from data files. Comments,
//!   formatting, outputs, and unused locals and variables do not count.
//! - They are in two git worktrees, or at the same path in two clones.
//! - Their known states have different lineages.
//! - The backend is partial, or a workflow passes an argument such as `key` with `-backend-config`.
//!   List your backend files in `backend_files` to have them compared.
//! - `.terraform/environment` or workflows select different Terraform workspaces.
//! - A directory seems to be made for workspaces, and no state shows that `default` is in use.
//!   Signs are `terraform.workspace`, `workspace_key_prefix`, and a workflow that may select one.
//! - The backend is a template. It has a name that it cannot accept, such as the bucket
//!   `UPDATE_ME`, or a placeholder with `$`, `<` or `{`.
//! - A directory has no resources, or a stack calls it as a module.
//!
//! # Example
//!
//! ```hcl
//! #- orders/main.tf
//! terraform {
//!   backend "s3" {
//!   ^^^^^^^^^^^^ shared-state: The next apply of search destroys 1 resource of this stack
//!     bucket = "shop-states"
//!     key    = "orders.tfstate"
//!   }
//! }
//! resource "aws_sns_topic" "orders" {}
//! #- orders/terraform.tfstate
//! aws_sns_topic.orders arn=arn:aws:sns:eu-west-1:111122223333:orders
//! #- search/main.tf
//! terraform {
//!   backend "s3" {
//!   ^^^^^^^^^^^^ shared-state: The next apply destroys 1 resource of orders
//!     bucket = "shop-states"
//!     key    = "orders.tfstate"
//!   }
//! }
//! resource "aws_sns_topic" "search" {}
//! ```
//!
//! # Fixed
//!
//! Give the copy its own state, and run `init -reconfigure` in it. Do not use `-migrate-state`: it
//! copies the state, so the next apply still destroys the resources of the original.
//!
//! ```hcl
//! #- search/main.tf
//! terraform {
//!   backend "s3" {
//!     bucket = "shop-states"
//!     key    = "search.tfstate"
//!   }
//! }
//! resource "aws_sns_topic" "search" {}
//! ```

use std::collections::HashMap;

use crate::base::text::{count_noun, join_first};
use crate::engine::analysis::{Snapshot, StateConflict};
use crate::engine::checks::allow::allow_fix;
use crate::engine::checks::{Check, CheckScope, Finding, Severity};
use crate::engine::claims::{Harm, SharedKey};
use crate::engine::plan::Stack;
use crate::inputs::project::locating_arguments;
use crate::language::eval::Location;

pub(crate) const CHECK: Check = Check {
    code: "shared-state",
    page: include_str!("../../../../../docs/checks/shared-state.md"),
    severity: Severity::Error,
    scope: CheckScope::Shared(check),
    fixes: |snapshot, finding| Vec::from_iter(allow_fix(snapshot, finding)),
};

fn check(snapshot: &Snapshot, key: &SharedKey) -> Vec<Finding> {
    let SharedKey::State(address) = key else {
        return Vec::new();
    };
    let conflicts = snapshot.state_conflicts(address);
    let mut destructive = HashMap::new();
    for conflict in conflicts.iter().filter(|it| !it.destroyed.is_empty()) {
        destructive.entry(conflict.other).or_insert(conflict);
    }
    let by_stack: Vec<_> = conflicts.chunk_by(|a, b| a.stack == b.stack).collect();
    let findings = by_stack.iter().filter_map(|own| {
        let suffered = destructive.get(&own[0].stack).copied();
        report_stack(snapshot, own, suffered, by_stack.len())
    });
    findings.collect()
}

/// One finding for the conflicts of one stack. It names the worst of them. `suffered` is a conflict
/// that destroys resources of this stack.
fn report_stack<'a>(
    snapshot: &Snapshot,
    own: &'a [StateConflict],
    suffered: Option<&'a StateConflict>,
    writers: usize,
) -> Option<Finding> {
    let id = own[0].stack;
    let worst = own
        .iter()
        .chain(suffered)
        .find(|it| !it.destroyed.is_empty());
    let worst = worst.unwrap_or(&own[0]);
    let other = if worst.stack == id {
        worst.other
    } else {
        worst.stack
    };
    let (stack, other) = (&snapshot.stacks[id], &snapshot.stacks[other]);
    let mut finding = describe_harm(stack, other, worst)?
        .with_label(format!(
            "{} and {} write this state",
            stack.name, other.name
        ))
        .with_related(
            format!("{} has the same state", other.name),
            locate_address(other)?,
        )
        .with_notes(describe_backend_files(snapshot, stack))
        .with_notes((own.len() > 1).then(|| format!("{writers} stacks write it in total")))
        .with_help(describe_remedy(stack));
    finding.stack = Some(stack.name.clone());
    Some(finding)
}

fn describe_harm(stack: &Stack, other: &Stack, conflict: &StateConflict) -> Option<Finding> {
    let location = locate_address(stack)?;
    if conflict.destroyed.is_empty() {
        let mut finding = CHECK
            .finding(
                location,
                format!("Each apply overwrites the state of {}", other.name),
            )
            .with_severity(Severity::Warning)
            .with_harm(Harm::Overwrites)
            .with_note(
                "the configurations differ, and each apply destroys what it does not declare",
            );
        finding.harmed_stacks = [stack.id, other.id].into();
        return Some(finding);
    }
    let is_cause = conflict.stack == stack.id;
    let count = conflict.destroyed.len();
    let resources = count_noun(count, "resource");
    let title = if is_cause {
        format!("The next apply destroys {resources} of {}", other.name)
    } else {
        format!(
            "The next apply of {} destroys {resources} of this stack",
            other.name
        )
    };
    let destroyed = join_first(1, count, &conflict.destroyed);
    let mut finding = CHECK
        .finding(location, title)
        .with_harm(Harm::Destroys)
        .with_note(format!("{} destroys {destroyed}", conflict.stack));
    finding.is_cause = is_cause;
    finding.harmed_stacks = [if is_cause { other.id } else { stack.id }].into();
    finding.source_stacks = vec![stack.id, other.id];
    Some(finding)
}

/// The `remote_state` of a unit, or else the backend block.
fn locate_address(stack: &Stack) -> Option<Location> {
    let of_unit = stack
        .unit
        .as_ref()
        .and_then(|it| it.backend_location.clone());
    of_unit.or_else(|| stack.backend_location())
}

fn describe_backend_files(snapshot: &Snapshot, stack: &Stack) -> Vec<String> {
    let paths = stack.backend_files.iter().map(|it| snapshot.relative(it));
    paths
        .map(|path| format!("{path} completes the backend"))
        .collect()
}

/// Names the argument but not its value, which can contain credentials.
fn describe_remedy(stack: &Stack) -> String {
    let argument = stack
        .backend
        .as_deref()
        .and_then(|it| locating_arguments(&it.kind).last());
    let argument = argument.unwrap_or(&"path");
    let change = match stack.unit {
        Some(_) => format!("give the newer unit its own `{argument}`"),
        None => format!("change `{argument}` in the newer directory"),
    };
    format!("{change}, and initialise it again without migrating the state")
}

#[cfg(test)]
mod tests;
