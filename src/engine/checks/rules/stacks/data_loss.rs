//! The next apply destroys an object that holds data.
//!
//! A replacement table or queue starts empty, and a replacement key can't decrypt existing data.
//! This matters even with only one stack. [Resource types](../reference/types.md#types-that-hold-data)
//! lists what counts. The editor and `check --since` also report a loss that
//! [depends on an unknown value](../guide/reports.md#when-a-loss-is-in-doubt) or only affects
//! [one environment](../guide/reports.md#several-environments), and say what they assume.
//!
//! If you intend the loss, [accept it with a comment](../guide/reports.md#accept-a-loss). Losing
//! something that is easier to replace, such as a machine's boot disk or an IP address, is only a
//! note unless you set this check's severity.
//!
//! # Example
//!
//! You rename the existing `orders` table, which forces replacement:
//!
//! ```hcl
//! #- live/shop/main.tf
//! resource "aws_dynamodb_table" "orders" {
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ data-loss: replaces a table, losing its data
//!   name = "shop-orders"
//! }
//! #- live/shop/terraform.tfstate
//! aws_dynamodb_table.orders arn=arn:aws:dynamodb:eu-west-1:111122223333:table/orders .name=orders
//! ```
//!
//! # Fixed
//!
//! If you're moving the block to another stack,
//! [finish the move](../guide/changes.md#move-a-resource-to-another-stack). Here, restore the name,
//! provided that the new one hasn't been applied anywhere yet:
//!
//! ```hcl
//! #- live/shop/main.tf
//! resource "aws_dynamodb_table" "orders" {
//!   name = "orders"
//! }
//! ```

mod in_code;

use gantrycd_analysis::{
    NamedLoss, Snapshot, ValueEffect, ValueHarm, ValueSource, name_downstream_loss, name_row_loss,
    value_harms,
};
use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_base::text::{quote, with_article};
use gantrycd_claims::RowRef;
use gantrycd_identity::{ResourceType, output_address};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, LazyStack, object_noun};
use rayon::prelude::*;

use super::harm_wording::describe_change;
use crate::evidence::sites::add_cause_sites;
use crate::fixes::UnsoundState;
use crate::fixes::forget_fix::can_write_blocks_to;
use crate::fixes::keep_fix::keep_fix;
use crate::model::causes::ChangingParty;
use crate::model::steps::Investigate;
use crate::model::{Check, CheckScope, Finding, NoteVisibility, Severity, codes, no_fixes};
use crate::remedies::kept_object::{
    advise_on_loss, advise_on_replacement, may_be_renamed, offer_to_keep,
};

pub(crate) const CHECK: Check = Check {
    code: codes::DATA_LOSS,
    page: include_str!("../../../../../docs/checks/data-loss.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let losing = stacks.filter(|stack| stack.outline.loses_data);
    let mut findings: Vec<_> = losing
        .flat_map_iter(|stack| check_stack(snapshot, stack))
        .collect();
    let downstream = value_harms(snapshot).found.iter();
    let downstream = downstream.filter_map(|harm| finding_downstream(snapshot, harm));
    findings.extend(in_code::check(snapshot).into_iter().chain(downstream));
    findings
}

/// Reports the resource instances in one stack that lose data.
///
/// The result is cached. A pending change can replace objects in every stack, and we don't want to
/// plan the unchanged ones again on each run.
fn check_stack(snapshot: &Snapshot, stack: &LazyStack) -> Vec<Finding> {
    let to_row = |row| RowRef {
        stack: stack.id,
        row,
    };
    let find = || {
        let snapshot = &snapshot.with_temporary(stack.id);
        let rows = snapshot
            .stacks
            .plan(stack.id)
            .rows_that_lose_data()
            .map(to_row);
        rows.filter_map(|row| finding(snapshot, row))
            .collect::<Vec<_>>()
    };
    let Some(surroundings) = digest_external_inputs(snapshot, stack) else {
        return find();
    };
    snapshot.query((CHECK.code, surroundings), stack, find)
}

/// Hashes the facts outside a stack that determine where its findings are shown and whether a fix
/// can keep their objects, for use in the cache key. Returns `None` if a location may depend on
/// blocks deleted in the editor, in which case the result can't be cached.
fn digest_external_inputs(snapshot: &Snapshot, stack: &LazyStack) -> Option<Digest> {
    let mut builder = DigestBuilder::default();
    for node in stack.tree.iter().flat_map(|tree| tree.nodes()) {
        let directory = &node.module.directory;
        if snapshot.has_deleted_blocks_in(directory) {
            return None;
        }
        builder.add(snapshot.nodes_of_directory(directory).len() == 1);
        // `can_write_blocks_to` reads Git's ignore files, so skip it if objects are only replaced.
        // No fix can keep those anyway.
        if stack.outline.destroys_data {
            for file in &node.module.files {
                builder.add(can_write_blocks_to(snapshot, file));
            }
        }
    }
    builder.add(UnsoundState::find(snapshot, stack.id).is_some());
    Some(builder.build())
}

/// Creates a finding that says what is lost, but not yet which resource loses it or why.
fn start_finding(location: Location, resource_type: &str, is_replaced: bool) -> Finding {
    let known = ResourceType::find(resource_type);
    let noun = object_noun(resource_type);
    let verb = if is_replaced { "replaces" } else { "destroys" };
    let (result, note) = if known.is_key {
        (
            " that may be used to encrypt data".to_owned(),
            format!("data encrypted with the {noun} can no longer be read"),
        )
    } else {
        let content = known.loses.unwrap_or(if known.holds_data {
            "its data"
        } else {
            "a value that was set outside Terraform"
        });
        (
            format!(", losing {content}"),
            if is_replaced {
                format!("the old {noun} permanently loses {content}")
            } else {
                format!("the {noun} permanently loses {content}")
            },
        )
    };
    let title = format!("The next apply {verb} {}{result}", with_article(noun));
    let finding = CHECK
        .finding(location, title)
        .with_notes_for(NoteVisibility::ProblemSummaries, [note]);
    match known.lesser_loss() {
        Some(_) => finding.with_severity(Severity::Information),
        None => finding,
    }
}

fn finding(snapshot: &Snapshot, row: RowRef) -> Option<Finding> {
    let is_replaced = snapshot.row(row).change.action == Action::Replace;
    let fix = keep_fix(snapshot, row);
    let step = if is_replaced || fix.is_none() && may_be_renamed(snapshot, row) {
        advise_on_replacement(snapshot, row, Vec::new())
    } else {
        advise_on_loss(snapshot, row)
    };
    let location = snapshot
        .change_location(row)
        .or_else(|| snapshot.state_location(row))?;
    let mut finding = start_finding(location, &snapshot.address(row).resource_type, is_replaced)
        .with_label(describe_change(snapshot, row))
        .with_step(step)
        .with_row(snapshot, row);
    finding.causes.changing_parties = vec![ChangingParty {
        party: row.into(),
        title: None,
    }];
    finding.other_evidence_stacks = vec![row.stack];
    if fix.is_some() {
        finding = offer_to_keep(snapshot, finding, [row]);
    }
    add_cause_sites(snapshot, &mut finding);
    finding.losses = vec![with_content(name_row_loss(snapshot, row))];
    Some(finding)
}

/// Marks a loss as one of contents, which the type alone doesn't show for a value set by hand.
fn with_content(loss: NamedLoss) -> NamedLoss {
    NamedLoss {
        has_content: true,
        ..loss
    }
}

/// Reports an object that is lost once another stack has applied a new output or parameter value.
fn finding_downstream(snapshot: &Snapshot, harm: &ValueHarm) -> Option<Finding> {
    let ValueEffect::Removes { row, .. } = harm.effect else {
        return None;
    };
    let address = snapshot.address(row);
    let loss = name_downstream_loss(snapshot, harm).filter(|it| it.has_content)?;
    let is_replaced = loss.action == Action::Replace;
    let (owner, value) = match &harm.source {
        ValueSource::Output(it) => (it.owner, output_address(&it.name)),
        ValueSource::Parameter(it) => (it.stack, snapshot.address(*it).to_string()),
    };
    let location = snapshot.target_location(row)?;
    let mut finding = start_finding(location, &address.resource_type, is_replaced)
        .with_label(format!(
            "{} depends on {}, which changes in {owner}",
            quote(address),
            quote(value)
        ))
        .with_step(Investigate::Plan(vec![row.stack]))
        .with_row(snapshot, row);
    finding.other_evidence_stacks = vec![row.stack, owner];
    finding.losses = vec![loss];
    Some(finding)
}
