//! The part of `breaks-reader` that reports an apply after which another stack's data source lookup
//! (a *search* by tags or attributes) no longer matches anything.
//!
//! ```hcl
//! # network: the tag changes from "main" to "core".
//! resource "aws_vpc" "main" { tags = { Name = "core" } }
//!
//! # app
//! data "aws_vpc" "main" { tags = { Name = "main" } }
//! ```
//!
//! The VPC still exists, but the data source can't find it, so the plan for `app` fails. A data
//! source that returns a list, such as `aws_subnets`, returns an empty one instead.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stacks, join_briefly, quote, with_article};
use gantrycd_claims::{AffectedConsumer, Conflict};
use gantrycd_identity::Mode;
use gantrycd_identity::search::{FILTER_BLOCK, SearchType, TAG_FILTER};
use gantrycd_plan::object_noun;

use super::CHECK;
use crate::model::steps::{Add, ConsumerUpdate};
use crate::model::{Finding, Severity};
use crate::remedies::kept_object::{advise_on_deletion, offer_to_keep};
use crate::rules::stacks::harm_wording::describe_change;

pub(super) fn finding(snapshot: &Snapshot, conflict: &Conflict) -> Option<Finding> {
    let owner = conflict.causing_row()?;
    let first = conflict
        .consumers
        .iter()
        .min_by_key(|it| it.uncertainty.is_some())?;
    let reader = first.party.row()?;
    let search_type = SearchType::find(&snapshot.address(reader).resource_type)?;
    let is_removed = snapshot.row(owner).change.action.removes_object();
    let noun = object_noun(search_type.finds);
    let stacks = conflict.consumer_stacks();
    let names = describe_stacks(&stacks);
    let ending = if stacks.len() == 1 { "s" } else { "" };
    let title = match (search_type.is_list, is_removed) {
        (true, _) => format!("The next apply empties a list that {names} read{ending}"),
        (false, true) => format!(
            "The next apply destroys {} that {names} read{ending}",
            with_article(noun)
        ),
        (false, false) => format!("After the next apply, {names} can't find this {noun}"),
    };
    let property = describe_property(first);
    let (label, step) = if is_removed {
        (
            describe_change(snapshot, owner),
            advise_on_deletion(snapshot, owner, stacks),
        )
    } else {
        let address = quote(snapshot.address(owner));
        let label = format!("{} changes {property} of {address}", owner.stack);
        (label, Add::Update(stacks, ConsumerUpdate::Lookup).into())
    };
    let consequence = if search_type.is_list {
        format!(
            "no other {noun} matches the lookup, so the next plan for {names} gets an empty list"
        )
    } else {
        format!("no other {noun} matches the lookup, so the next plan for {names} fails")
    };
    let describe = |consumer: &AffectedConsumer| describe_search(snapshot, consumer);
    let others = conflict.causes[1..].iter();
    let others = (others.len() > 0).then(|| {
        let names = others.clone().map(|other| snapshot.describe_party(*other));
        format!(
            "the lookup also stops matching {}",
            join_briefly(others.len(), names)
        )
    });
    let location = snapshot.change_location(owner);
    let finding = CHECK
        .finding(location.or_else(|| snapshot.state_location(owner))?, title)
        .with_severity(Severity::Warning)
        .with_label(label)
        .with_details(others)
        .with_summary(describe(first))
        .with_note(consequence)
        .with_step(step)
        .with_consumers(conflict, describe);
    let finding = offer_to_keep(
        snapshot,
        finding,
        (conflict.causes.len() == 1).then_some(owner),
    );
    Some(finding.with_conflict(snapshot, conflict, vec![owner.into()]))
}

/// Whether a consumer is a data source in this workspace that finds the object by its tags or
/// attributes.
pub(super) fn is_search(snapshot: &Snapshot, consumer: &AffectedConsumer) -> bool {
    let row = consumer.party.row().filter(|row| !row.stack.is_elsewhere());
    consumer.part.is_some() && row.is_some_and(|row| snapshot.address(row).mode == Mode::Data)
}

pub(super) fn describe_search(snapshot: &Snapshot, consumer: &AffectedConsumer) -> String {
    let row = consumer.party.row();
    let search = row.and_then(|row| SearchType::find(&snapshot.address(row).resource_type));
    let verb = search.map_or("reads it", |_| "looks it up");
    format!("{} {verb}", snapshot.describe_party(consumer.party))
}

/// Names the tag or attribute that a consumer's lookup filters on. Tag values are never printed.
fn describe_property(consumer: &AffectedConsumer) -> String {
    let name = consumer.part.as_deref().unwrap_or(FILTER_BLOCK);
    match name.strip_prefix(TAG_FILTER) {
        Some(key) => format!("the tag `{key}`"),
        None if name == FILTER_BLOCK => "the tags".to_owned(),
        None => format!("`{name}`"),
    }
}
