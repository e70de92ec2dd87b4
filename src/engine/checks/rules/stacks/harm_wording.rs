//! Phrases that several cross-stack checks use in their titles, labels and notes, so that they all
//! describe an apply the same way. An example is "stack `live/legacy` destroys
//! `aws_s3_bucket.files`, because it is tainted".

use crate::remedies::is_one_of_instances;
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{capitalize, quote};
use gantrycd_claims::{Conflict, Harm, RowRef};

/// Refers to a resource's object as `this topic`, or as ``the topic `aws_sns_topic.all["news"]` ``
/// if its block has several instances.
pub(super) fn name_object(snapshot: &Snapshot, row: RowRef, noun: &str) -> String {
    let address = snapshot.address(row).to_string();
    // Without an instance key, the address adds nothing to the block that the finding is shown at.
    if address.contains('[') && is_one_of_instances(snapshot, row) {
        format!("the {noun} {}", quote(address))
    } else {
        format!("this {noun}")
    }
}

/// The note that qualifies a takeover, for resource types that only adopt an existing object if its
/// settings match.
pub(super) const FAILS_IF_DIFFERENT: &str = "if the settings differ, the apply fails instead";

/// Builds the title for an object that isn't in any known state, but that other stacks create too.
pub(super) fn describe_double_creation(
    snapshot: &Snapshot,
    conflict: &Conflict,
    stacks: &str,
    object: &str,
) -> String {
    let object = capitalize(object);
    match conflict.harm {
        _ if doubt_failure(snapshot, conflict).is_some() => {
            format!("{object} is also declared in {stacks}")
        }
        Some(Harm::Fails) => format!("{object} is also created by {stacks}, so one apply fails"),
        _ => format!("{object} is also created by {stacks}, so both will manage it"),
    }
}

/// Returns the note for a second creation that fails only if it hasn't happened yet, which a stack
/// without state or a plan doesn't reveal.
pub(super) fn doubt_failure(snapshot: &Snapshot, conflict: &Conflict) -> Option<&'static str> {
    let mut stacks = conflict
        .parties()
        .filter_map(|it| snapshot.stacks.get_lazy(it.stack));
    let is_known = stacks.all(|stack| stack.knows_all_rows() || stack.plan.is_some());
    (conflict.harm == Some(Harm::Fails) && !is_known)
        .then_some("unless both stacks have it in their state already, one apply fails")
}

/// Describes what the next apply does to a resource and why, as in
/// ``stack `live/legacy` destroys `aws_s3_bucket.files`, because it is tainted``.
pub(super) fn describe_change(snapshot: &Snapshot, row: RowRef) -> String {
    let change = &snapshot.row(row).change;
    let verb = change.action.third_person();
    let action = format!("{} {verb} {}", row.stack, quote(snapshot.address(row)));
    match change.evidence.describe_cause() {
        Some(cause) => format!("{action}, because {cause}"),
        None => action,
    }
}
