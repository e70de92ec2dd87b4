//! The part of `breaks-reader` that reports an output or parameter (such as an SSM parameter) whose
//! new value makes a downstream stack destroy an object or fail.
//!
//! ```hcl
//! # base: the value changes from "shop" to "store".
//! output "prefix" { value = "store" }
//!
//! # app
//! resource "aws_dynamodb_table" "orders" {
//!   name = "${data.terraform_remote_state.base.outputs.prefix}-orders"
//! }
//! ```
//!
//! No plan fails here, but the new prefix forces replacement, so the next apply of `app` swaps the
//! table for an empty one. The finding is shown at the output.

use std::mem::discriminant;
use std::sync::Arc;

use gantrycd_analysis::{OutputRef, Snapshot, ValueEffect, ValueHarm, ValueSource, value_harms};
use gantrycd_base::text::{describe_stacks, join_briefly, quote, with_article};
use gantrycd_claims::{
    AffectedConsumer, Conflict, ConflictSubject, MissingOutput, RowOrStack, RowRef,
};
use gantrycd_identity::output_address;
use gantrycd_inputs::project::StackId;

use super::CHECK;
use crate::fixes::output_fix::edit_location;
use crate::model::steps::{Revision, Target};
use crate::model::{Finding, Severity};

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    value_harms(snapshot)
        .found
        .chunk_by(|a, b| a.source == b.source && discriminant(&a.effect) == discriminant(&b.effect))
        // Serious effects sort first. If there are any, leave the minor ones out of the warning.
        .filter_map(|harms| harms.chunk_by(|a, b| a.is_small == b.is_small).next())
        .filter_map(|harms| finding(snapshot, harms))
        .collect()
}

fn finding(snapshot: &Snapshot, harms: &[ValueHarm]) -> Option<Finding> {
    let ValueHarm {
        source,
        is_small,
        effect,
    } = &harms[0];
    let affected_consumers = harms.iter().map(|harm| match &harm.effect {
        ValueEffect::Fails(stack, location) => AffectedConsumer {
            location: Some(location.clone()),
            ..AffectedConsumer::new(*stack, false)
        },
        ValueEffect::Removes { row, .. } => AffectedConsumer {
            location: snapshot.target_location(*row),
            ..AffectedConsumer::new(*row, false)
        },
    });
    let (subject, owner): (_, RowOrStack) = match source {
        ValueSource::Output(it) => (
            ConflictSubject::OutputValue(it.name.clone()),
            it.owner.into(),
        ),
        ValueSource::Parameter(row) => (ConflictSubject::PassedValue, (*row).into()),
    };
    let conflict = Conflict::breaking(subject, owner, affected_consumers.collect())?;
    let stacks = conflict.consumer_stacks();
    let names = describe_stacks(&stacks);
    let (impact, consequence) = match effect {
        ValueEffect::Fails(stack, _) => (
            format!("breaks {names}"),
            format!("an expression in {stack} fails as a result, and so does its next plan"),
        ),
        ValueEffect::Removes { row, .. } => {
            let objects = conflict
                .consumers
                .iter()
                .map(|it| snapshot.describe_party(it.party));
            (
                format!(
                    "makes {names} destroy {}",
                    with_article(snapshot.noun(*row))
                ),
                format!(
                    "no plan fails, but as a result the next apply destroys or replaces {}",
                    join_briefly(harms.len(), objects)
                ),
            )
        }
    };
    let finding = match source {
        ValueSource::Output(output) => at_output(snapshot, output, &impact, stacks)?,
        ValueSource::Parameter(row) => at_parameter(snapshot, *row, &impact, stacks)?,
    };
    let mut finding = finding
        .with_severity(if *is_small {
            Severity::Information
        } else {
            Severity::Warning
        })
        .with_note(consequence)
        .with_consumers(&conflict, |consumer| {
            format!("{} depends on it", snapshot.describe_party(consumer.party))
        })
        .with_conflict(snapshot, &conflict, vec![owner]);
    if let ValueSource::Output(output) = source {
        finding.address = Some(output_address(&output.name));
    }
    Some(finding)
}

fn at_parameter(
    snapshot: &Snapshot,
    owner: RowRef,
    impact: &str,
    consumers: Vec<StackId>,
) -> Option<Finding> {
    let title = format!("The new value of this {} {impact}", snapshot.noun(owner));
    let finding = CHECK
        .finding(snapshot.target_location(owner)?, title)
        .with_label(format!(
            "{} reads the value of {}",
            consumers[0],
            quote(snapshot.address(owner))
        ))
        .with_step(Target::for_row(snapshot, owner).revise(Revision::PinValue(consumers)));
    Some(finding)
}

fn at_output(
    snapshot: &Snapshot,
    output: &OutputRef,
    impact: &str,
    consumers: Vec<StackId>,
) -> Option<Finding> {
    let owner = snapshot.stacks.plan(output.owner);
    let name = &output.name;
    let (title, label, location) = match owner
        .module()
        .and_then(|root| root.outputs.get(name.as_str()))
    {
        Some(block) => (
            format!("The new value of the output {} {impact}", quote(name)),
            format!("{} was applied with a different value", consumers[0]),
            Some(block.base().header_location()),
        ),
        None => {
            let missing = MissingOutput {
                state: Arc::new(output.state.clone()),
                name: name.clone(),
                owner: owner.id,
                is_recorded: true,
                shape_change: None,
            };
            (
                format!("Removing the output {} {impact}", quote(name)),
                format!("{} no longer declares {}", owner.id, quote(name)),
                edit_location(snapshot, &missing),
            )
        }
    };
    let finding = CHECK
        .finding(location.or_else(|| owner.location())?, title)
        .with_label(label)
        .with_step(Target::for_output(snapshot, owner.id).revise(Revision::PinValue(consumers)));
    Some(finding)
}
