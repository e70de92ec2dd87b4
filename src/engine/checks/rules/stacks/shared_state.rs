//! Two stacks with different configurations write to the same state.
//!
//! If you copy a directory or backend file without changing its `key`, the copy's first apply loads
//! the original's state and destroys every resource that the copy doesn't declare.
//!
//! This is only a warning if gantrycd-ls can't name a resource that would be destroyed. Partial
//! backends aren't reported.
//!
//! # Example
//!
//! You copy the deployed `orders` stack to create `search`. Both backends are flagged, and `orders`
//! shows the message below:
//!
//! ```hcl
//! #- orders/main.tf
//! terraform {
//!   backend "s3" {
//!   ^^^^^^^^^^^^ shared-state: Applying stack `search` destroys 1 resource managed by this stack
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
//!   ^^^^^^^^^^^^ shared-state: The next apply destroys 1 resource managed by stack `orders`
//!     bucket = "shop-states"
//!     key    = "orders.tfstate"
//!   }
//! }
//! resource "aws_sns_topic" "search" {}
//! ```
//!
//! # Fixed
//!
//! If your pipeline selects a different Terraform workspace in each directory, the states are
//! separate. Declare those with [`workspaces`](../reference/settings.md#stack-nameworkspaces).
//!
//! Otherwise, work out who owns the state: `state list` shows its resources, and `git log` shows
//! which backend is newer. If an already applied stack was edited to use this key, restore its old
//! one.
//!
//! For a new copy, choose a separate key and run `terraform init -reconfigure` or
//! `tofu init -reconfigure` there. Don't use `-migrate-state`: it copies the state, so the next
//! apply would still destroy the original's resources. If the copy has already been applied,
//! [move its resources](../guide/states.md#move-a-state) out of the shared state and into its own,
//! or the original's next apply will destroy them.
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

mod elsewhere;

use crate::model::codes;
use crate::remedies::own_state::StackToRelocate;
use std::cell::LazyCell;
use std::collections::HashMap;

use gantrycd_analysis::{AbandonedState, Snapshot, find_abandoned_states};
use gantrycd_base::text::{count_noun, join_first, quote};
use gantrycd_claims::{Conflict, ConflictSubject};
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_language::eval::Location;

use crate::fixes::conflict_fixes;
use crate::model::{Check, CheckScope, Finding, Severity};

pub(crate) const CHECK: Check = Check {
    code: codes::SHARED_STATE,
    page: include_str!("../../../../../docs/checks/shared-state.md"),
    severity: Severity::Error,
    scope: CheckScope::Conflicts(check),
    fixes: conflict_fixes,
};

/// Builds one finding for each stack that shares its state, describing the worst conflict that the
/// stack causes or is affected by. Conflicts with a stack in another repository are reported
/// separately.
fn check(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let (between_repositories, local): (Vec<_>, Vec<_>) = (conflicts.iter())
        .filter(|conflict| conflict.subject == ConflictSubject::State)
        .partition(|conflict| conflict.consumers.first().party.stack.is_elsewhere());
    let (overwrites, destructions): (Vec<_>, Vec<_>) =
        local.into_iter().partition(|conflict| conflict.is_mutual());
    let causes = destructions.iter().map(|it| (it.causes[0].stack, *it));
    let mut worst: HashMap<_, _> = causes.into_iter().collect();
    for conflict in &destructions {
        for stack in conflict.consumer_stacks() {
            worst.entry(stack).or_insert(conflict);
        }
    }
    let abandoned = LazyCell::new(|| find_abandoned_states(snapshot));
    let findings = overwrites.iter().filter_map(|own| {
        let id = own.causes[0].stack;
        let conflict = worst.get(&id).unwrap_or(own);
        let count = overwrites.len();
        let total = (own.consumers.len() > 1)
            .then(|| format!("{count} stacks in total write to this state"));
        let finding =
            describe(snapshot, id, conflict, &destructions, &abandoned)?.with_notes(total);
        Some(finding.with_conflict(snapshot, conflict, vec![id.into()]))
    });
    let others = between_repositories.into_iter();
    findings
        .chain(others.filter_map(|it| elsewhere::finding(snapshot, it)))
        .collect()
}

/// Builds the finding that stack `id` shows for `conflict`. `destructions` lists the local
/// conflicts in which one stack's apply destroys another's resources, which helps to decide which
/// stack should switch to a different state.
fn describe(
    snapshot: &Snapshot,
    id: StackId,
    conflict: &Conflict,
    destructions: &[&Conflict],
    abandoned: &[AbandonedState],
) -> Option<Finding> {
    let cause = conflict.causes[0].stack;
    let (other, consumer) = match conflict.consumers.first().party.stack {
        first if cause == id => (first, first),
        _ => (cause, id),
    };
    let stack = snapshot.stacks.lazy(id);
    let location = locate_address(stack)?;
    let finding = if conflict.is_mutual() {
        CHECK
            .finding(
                location,
                format!("Every apply overwrites the state of {other}"),
            )
            .with_severity(Severity::Warning)
            .with_note(
                "the configurations differ, so applying either stack destroys the resources that \
                 it doesn't declare",
            )
    } else {
        let destroyed = conflict
            .consumers
            .iter()
            .filter(|it| it.party.stack == consumer);
        let destroyed: Vec<_> = destroyed.filter_map(|it| it.part.as_ref()).collect();
        let resources = count_noun(destroyed.len(), "resource");
        let title = if cause == id {
            format!("The next apply destroys {resources} managed by {other}")
        } else {
            format!("Applying {other} destroys {resources} managed by this stack")
        };
        let lost = if destroyed.len() == 1 {
            "that resource"
        } else {
            "those resources"
        };
        let destroyed = join_first(1, destroyed.len(), destroyed.iter().map(quote));
        let note =
            format!("{cause} doesn't declare {destroyed}, so its next apply destroys {lost}");
        CHECK.finding(location, title).with_note(note)
    };
    let other_location = locate_address(snapshot.stacks.lazy(other))?;
    let own = prefix_in_use(snapshot.stacks.lazy(id));
    let others = prefix_in_use(snapshot.stacks.lazy(other));
    let is_prefix = own.is_some() && own == others;
    let is_one_sided =
        !conflict.is_mutual() && destructions.iter().all(|it| it.causes[0].stack != consumer);
    let departure = StackToRelocate::prove(
        snapshot,
        &[id, other],
        is_one_sided.then_some(cause),
        abandoned,
    );
    let prefix_note = "both stacks have the same `workspace_key_prefix`, so workspaces with the \
                       same name share their state";
    let may_select_workspace = conflict.is_mutual()
        && !is_prefix
        && stack.real_state().is_none()
        && stack.unit.is_none()
        && stack.workspace_pattern().is_some();
    let workspace_note = "if each directory uses its own Terraform workspace, set `workspaces` in \
                          gantrycd.hcl";
    let finding = finding
        .with_notes(is_prefix.then_some(prefix_note))
        .with_details(may_select_workspace.then_some(workspace_note))
        .with_label(format!("{id} and {other} write to the same state"))
        .with_related(format!("{other} uses the same state"), other_location)
        .with_details(describe_backend_files(snapshot, stack))
        .with_step(departure.help(stack, is_prefix));
    Some(finding)
}

/// Returns a stack's `workspace_key_prefix`, unless its state contains resources, which shows that
/// the stack really uses the `default` workspace.
fn prefix_in_use(stack: &StackInput) -> Option<&str> {
    if stack.real_state().is_some() && stack.record_count() > 0 {
        return None;
    }
    stack.workspace_key_prefix()
}

/// Locates the configuration of a stack's state address: a Terragrunt unit's `remote_state` block
/// if there is one, otherwise the `backend` block.
fn locate_address(stack: &StackInput) -> Option<Location> {
    let of_unit = stack
        .unit
        .as_ref()
        .and_then(|it| it.backend_location.clone());
    of_unit.or_else(|| stack.backend_location())
}

fn describe_backend_files(snapshot: &Snapshot, stack: &StackInput) -> Vec<String> {
    let paths = stack
        .backend_files
        .iter()
        .map(|it| quote(snapshot.relative(it)));
    let setting = (!stack.backend_arguments.is_empty())
        .then(|| "`backend_config` in gantrycd.hcl".to_owned());
    paths
        .chain(setting)
        .map(|source| format!("part of the backend configuration comes from {source}"))
        .collect()
}
