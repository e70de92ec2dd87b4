//! With the next value of a parameter, another stack fails, or destroys an object.
//!
//! ```hcl
//! # database: the value was a JSON document.
//! resource "aws_ssm_parameter" "db" {
//!   name  = "/shop/db"
//!   value = "db-1"
//! }
//!
//! # app
//! data "aws_ssm_parameter" "db" { name = "/shop/db" }
//! locals { host = jsondecode(data.aws_ssm_parameter.db.value).host }
//! ```
//!
//! `app` still finds the parameter, but `jsondecode` fails with the new value.

use gantrycd_analysis::{Snapshot, ValueEffect, ValueHarm};
use gantrycd_base::text::{join_briefly, with_article};
use gantrycd_claims::{Conflict, ConflictSubject, Victim};

use super::CHECK;
use crate::model::steps::{Revision, Target};
use crate::model::{Finding, Severity};

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let harms = &snapshot.value_harms().found;
    let is_alike = |a: &ValueHarm, b: &ValueHarm| {
        a.owner == b.owner && std::mem::discriminant(&a.effect) == std::mem::discriminant(&b.effect)
    };
    harms
        .chunk_by(is_alike)
        .filter_map(|harms| finding(snapshot, harms))
        .collect()
}

fn finding(snapshot: &Snapshot, harms: &[ValueHarm]) -> Option<Finding> {
    let owner = harms[0].owner;
    let victims = harms.iter().map(|harm| match &harm.effect {
        ValueEffect::Fails(stack, location) => Victim {
            location: Some(location.clone()),
            ..Victim::new(*stack, false)
        },
        ValueEffect::Removes(row) => Victim {
            location: snapshot.target_location(*row),
            ..Victim::new(*row, false)
        },
    });
    let conflict = Conflict::breaking(ConflictSubject::PassedValue, owner, victims.collect())?;
    let stacks = conflict.victim_stacks();
    let noun = snapshot.noun(owner);
    let names = join_briefly(stacks.len(), &stacks);
    let (title, consequence) = match harms[0].effect {
        ValueEffect::Fails(..) => (
            format!("The value of this {noun} breaks {names}"),
            format!(
                "an expression of {} fails with this value, and so does its next plan",
                stacks[0]
            ),
        ),
        ValueEffect::Removes(first) => {
            let object = with_article(snapshot.noun(first));
            let objects = conflict
                .victims
                .iter()
                .map(|victim| snapshot.describe_party(victim.party));
            (
                format!("The value of this {noun} makes {names} destroy {object}"),
                format!(
                    "no plan fails, but with this value the next apply destroys or replaces {}",
                    join_briefly(harms.len(), objects)
                ),
            )
        }
    };
    let finding = CHECK
        .finding(snapshot.target_location(owner)?, title)
        .with_severity(Severity::Warning)
        .with_label(format!(
            "{} reads the value of {}",
            stacks[0],
            snapshot.address(owner)
        ))
        .with_note(consequence)
        .with_step(Target::for_row(snapshot, owner).revise(Revision::PinValue(stacks)))
        .with_victims(&conflict, |victim| {
            format!("{} depends on it", snapshot.describe_party(victim.party))
        });
    Some(finding.with_conflict(snapshot, &conflict, vec![owner.into()]))
}
