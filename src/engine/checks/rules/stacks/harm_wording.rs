//! Titles and labels that several checks use to describe what an apply does.

use crate::remedies::is_one_of_instances;
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{capitalize, quote};
use gantrycd_claims::RowRef;

/// Names an object: `this topic`, or ``the topic `aws_sns_topic.all["news"]` `` if its block has
/// several.
pub(super) fn name_object(snapshot: &Snapshot, row: RowRef, noun: &str) -> String {
    let address = snapshot.address(row).to_string();
    // An address without a key says no more than the block does.
    if address.contains('[') && is_one_of_instances(snapshot, row) {
        format!("the {noun} {}", quote(address))
    } else {
        format!("this {noun}")
    }
}

/// The note below a title that says "takes over", for a type that needs equal settings.
pub(super) const FAILS_IF_DIFFERENT: &str = "if the settings differ, the apply fails instead";

/// The title if other stacks create an object that no state has yet.
pub(super) fn describe_double_creation(stacks: &str, object: &str, fails: bool) -> String {
    let object = capitalize(object);
    let result = if fails {
        "one apply fails"
    } else {
        "both will manage it"
    };
    format!("{object} is also created by {stacks}, so {result}")
}

/// Words the change of a resource, as in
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
