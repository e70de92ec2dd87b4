//! The part of `breaks-reader` that reports an apply which adds a second match to another stack's
//! data source lookup, when that lookup requires exactly one result.
//!
//! ```hcl
//! # network: the second block is a new copy of the first.
//! resource "aws_vpc" "main" { tags = { Name = "main" } }
//! resource "aws_vpc" "next" { tags = { Name = "main" } }
//!
//! # app
//! data "aws_vpc" "main" { tags = { Name = "main" } }
//! ```
//!
//! Nothing is removed, but once `network` is applied, the plan for `app` fails because two VPCs
//! match. The finding is shown at the block that becomes the second match.

use gantrycd_analysis::{Snapshot, second_matches};
use gantrycd_base::text::{describe_stacks, quote};
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, Link};

use super::CHECK;
use super::searches::describe_search;
use crate::model::steps::{Add, ConsumerUpdate};
use crate::model::{Finding, Severity};

pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let links = &second_matches(snapshot).found;
    let by_object = links.chunk_by(|a, b| a.owner == b.owner);
    by_object
        .filter_map(|links| finding(snapshot, links))
        .collect()
}

fn finding(snapshot: &Snapshot, links: &[Link]) -> Option<Finding> {
    let owner = &links[0].owner;
    let reader = links[0].user.row()?;
    let block = owner.block.as_ref()?;
    let stack = owner.stack();
    let consumers = links.iter().map(|link| AffectedConsumer {
        location: snapshot.target_location(link.user.party),
        ..AffectedConsumer::new(link.user.party, false)
    });
    let conflict = Conflict::breaking(ConflictSubject::SecondMatch, stack, consumers.collect())?;
    let stacks = conflict.consumer_stacks();
    let noun = snapshot.noun(reader);
    let names = describe_stacks(&stacks);
    let location = block
        .location
        .clone()
        .or_else(|| snapshot.target_location(stack))?;
    let mut finding = CHECK
        .finding(
            location,
            format!("After the next apply, a lookup in {names} matches a second {noun}"),
        )
        .with_severity(Severity::Warning)
        .with_label(format!("the lookup also matches {}", quote(&block.address)))
        .with_note(format!(
            "{} needs exactly one {noun}, so its next plan fails",
            snapshot.describe_party(reader)
        ))
        .with_step(Add::Update(stacks, ConsumerUpdate::NarrowLookup))
        .with_consumers(&conflict, |consumer| describe_search(snapshot, consumer))
        .with_conflict(snapshot, &conflict, vec![stack.into()]);
    finding.address = Some(block.address.to_string());
    Some(finding)
}
