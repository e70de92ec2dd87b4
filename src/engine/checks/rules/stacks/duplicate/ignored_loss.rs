//! Reports an apply that destroys or renames an object which another resource manages under an
//! ignore comment.
//!
//! ```hcl
//! # account: changing the name from "shop-logs" forces replacement of the bucket.
//! resource "aws_s3_bucket" "logs" { bucket = "shop-audit" }
//!
//! # legacy
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "logs" { bucket = "shop-logs" }
//! ```
//!
//! The comment suppresses the duplicate, but `legacy` would still lose its bucket. The finding is
//! reported as `duplicate-identity`, or as `duplicate-in-stack` if all the resources are in one
//! stack.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stacks, quote_briefly, with_article};
use gantrycd_claims::{Conflict, ConflictSubject, RowRef};
use gantrycd_plan::object_noun;

use crate::model::Finding;
use crate::remedies::kept_object::{advise_on_loss, offer_to_keep};
use crate::rules::stacks::harm_wording::describe_change;
use crate::rules::stacks::{duplicate_identity, duplicate_in_stack};

pub(crate) fn check_across_stacks(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let across = conflicts
        .iter()
        .filter(|conflict| !is_in_one_stack(conflict));
    across
        .filter_map(|conflict| finding(snapshot, conflict))
        .collect()
}

pub(crate) fn check_in_stack(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    let within = conflicts
        .iter()
        .filter(|conflict| is_in_one_stack(conflict));
    within
        .filter_map(|conflict| finding(snapshot, conflict))
        .collect()
}

/// Returns the resource instance that removes the ignored object, or `None` for any other kind of
/// conflict.
fn find_cause(conflict: &Conflict) -> Option<RowRef> {
    if !matches!(conflict.subject, ConflictSubject::IgnoredObject(_)) {
        return None;
    }
    conflict.causing_row()
}

fn is_in_one_stack(conflict: &Conflict) -> bool {
    conflict
        .parties()
        .all(|party| party.stack == conflict.causes[0].stack)
}

/// Builds the finding at the resource that removes the object. The affected resources get no
/// finding, because they have opted out.
fn finding(snapshot: &Snapshot, conflict: &Conflict) -> Option<Finding> {
    let cause = find_cause(conflict)?;
    let (check, keepers) = if is_in_one_stack(conflict) {
        let addresses = conflict.consumer_rows().map(|row| snapshot.address(row));
        (
            duplicate_in_stack::CHECK,
            quote_briefly(conflict.consumers.len(), addresses),
        )
    } else {
        let stacks = conflict.consumer_stacks();
        (duplicate_identity::CHECK, describe_stacks(&stacks))
    };
    let object = with_article(object_noun(&snapshot.address(cause).resource_type));
    let title = format!(
        "The next apply {} {object} managed by {keepers}",
        conflict.harm?.as_str()
    );
    let location = snapshot
        .change_location(cause)
        .or_else(|| snapshot.state_location(cause))?;
    let finding = check
        .finding(location, title)
        .with_label(describe_change(snapshot, cause))
        .with_step(advise_on_loss(snapshot, cause))
        .with_consumers(conflict, |consumer| {
            format!("{} manages it too", snapshot.describe_party(consumer.party))
        });
    Some(offer_to_keep(snapshot, finding, [cause]).with_conflict(
        snapshot,
        conflict,
        vec![cause.into()],
    ))
}
