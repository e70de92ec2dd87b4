//! With the next value of an output, another stack destroys an object.
//!
//! ```hcl
//! # base: the value was "shop".
//! output "prefix" { value = "store" }
//!
//! # app
//! resource "aws_dynamodb_table" "orders" {
//!   name = "${data.terraform_remote_state.base.outputs.prefix}-orders"
//! }
//! ```
//!
//! No plan fails, but the next apply of `app` replaces the table by an empty one.

use std::sync::Arc;

use gantrycd_analysis::{OutputLoss, Snapshot};
use gantrycd_base::text::{join_briefly, with_article};
use gantrycd_claims::{Conflict, ConflictSubject, MissingOutput, Victim};

use super::CHECK;
use crate::fixes::output_fix::edit_location;
use crate::model::steps::{Revision, Target};
use crate::model::{Finding, Severity};

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let losses = &snapshot.output_losses().found;
    let by_output = losses.chunk_by(|a, b| a.output == b.output);
    by_output
        .filter_map(|losses| finding(snapshot, losses))
        .collect()
}

fn finding(snapshot: &Snapshot, losses: &[OutputLoss]) -> Option<Finding> {
    // A warning names only the great losses, which come first.
    let losses = losses.chunk_by(|a, b| a.is_small == b.is_small).next()?;
    let output = &losses[0].output;
    let first = losses[0].row;
    let owner = snapshot.stacks.plan(output.owner);
    let name = &output.name;
    let victims = losses.iter().map(|loss| Victim {
        location: snapshot.target_location(loss.row),
        ..Victim::new(loss.row, false)
    });
    let conflict = Conflict::breaking(
        ConflictSubject::OutputValue(name.clone()),
        owner.id,
        victims.collect(),
    )?;
    let stacks = conflict.victim_stacks();
    let names = join_briefly(stacks.len(), &stacks);
    let object = with_article(snapshot.noun(first));
    let (title, label, location) = match owner
        .module()
        .and_then(|root| root.outputs.get(name.as_str()))
    {
        Some(block) => (
            format!("The output {name} makes {names} destroy {object}"),
            format!(
                "its value differs from the one that {} has applied",
                first.stack
            ),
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
                format!("Removing the output {name} makes {names} destroy {object}"),
                format!("{} no longer declares {name}", owner.id),
                edit_location(snapshot, &missing),
            )
        }
    };
    let objects = losses.iter().map(|loss| snapshot.describe_party(loss.row));
    let mut finding = CHECK
        .finding(location.or_else(|| owner.location())?, title)
        .with_severity(if losses[0].is_small {
            Severity::Information
        } else {
            Severity::Warning
        })
        .with_label(label)
        .with_note(format!(
            "no plan fails, but with this value the next apply destroys or replaces {}",
            join_briefly(losses.len(), objects)
        ))
        .with_step(Target::for_output(snapshot, owner.id).revise(Revision::PinValue(stacks)))
        .with_victims(&conflict, |victim| {
            format!("{} depends on it", snapshot.describe_party(victim.party))
        })
        .with_conflict(snapshot, &conflict, vec![owner.id.into()]);
    finding.address = Some(format!("output.{name}"));
    Some(finding)
}
