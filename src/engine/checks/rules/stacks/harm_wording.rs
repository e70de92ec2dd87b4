//! Phrases for all checks that report the harm of an apply, such as "keep the topic, or change
//! live/orders first".

use crate::remedies::shared_object::is_one_of_instances;
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{capitalize, name_stacks};
use gantrycd_claims::RowRef;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;

/// Names an object: `this topic`, or `the topic aws_sns_topic.all["news"]` if its block has
/// several.
pub(super) fn name_object(snapshot: &Snapshot, row: RowRef, noun: &str) -> String {
    let address = snapshot.address(row).to_string();
    // An address without a key says no more than the block does.
    if address.contains('[') && is_one_of_instances(snapshot, row) {
        format!("the {noun} {address}")
    } else {
        format!("this {noun}")
    }
}

/// The note below a title that says "takes over", for a type that needs equal settings.
pub(super) const FAILS_IF_DIFFERENT: &str = "if the settings differ, the apply fails instead";

/// The title if other stacks create an object that no state has yet.
pub(super) fn describe_double_creation(stacks: &str, object: &str, fails: bool) -> String {
    let object = capitalize(object);
    let result = if fails { "fails" } else { "takes over" };
    format!("{object} is also created by {stacks}, so the second apply {result}")
}

/// The help if `cause` wants the name of another resource. The finding is in the stack `viewer`.
pub(super) fn describe_collision_remedy(
    snapshot: &Snapshot,
    cause: RowRef,
    viewer: StackId,
    noun: &str,
) -> String {
    let Some(stack) = snapshot.stacks.try_plan(cause.stack) else {
        return format!(
            "ask the owners of {} to give their {noun} another name",
            cause.stack
        );
    };
    let whereabouts = if cause.stack == viewer {
        String::new()
    } else {
        format!(" in {}", cause.stack)
    };
    match stack.rows[cause.row].change.action {
        Action::Replace | Action::Rename => {
            format!("undo the edit that renames the {noun}{whereabouts}")
        }
        _ if snapshot.knows_all_rows(cause.stack) || snapshot.is_added_by_change(cause) => {
            format!(
                "rename the new {noun}{whereabouts}, or read the existing one with a data source"
            )
        }
        _ => describe_rename_remedy(noun),
    }
}

/// The help if the object of a resource goes away, and `users` need it.
pub(super) fn describe_removal_remedy(action: Action, noun: &str, users: &[StackId]) -> String {
    let users = name_stacks(users);
    match action {
        Action::Destroy => format!("keep the {noun}, or change {users} first"),
        // Only a part of the object goes away.
        Action::Keep | Action::Unknown => format!("undo the edit, or change {users} first"),
        _ => format!("undo the edit. Then you can add a second {noun} and move {users} to it"),
    }
}

/// The help if either of two resources with one name may be applied.
pub(super) fn describe_rename_remedy(noun: &str) -> String {
    format!(
        "rename the {noun} that is not applied yet, because a new name can destroy an existing one"
    )
}

/// Words the change of a resource, as in
/// `live/legacy destroys aws_s3_bucket.files, because count is 0`.
pub(super) fn describe_change(snapshot: &Snapshot, row: RowRef) -> String {
    let change = &snapshot.row(row).change;
    let verb = change.action.third_person();
    let action = format!("{} {verb} {}", row.stack, snapshot.address(row));
    match change.evidence.describe_cause() {
        Some(cause) => format!("{action}, because {cause}"),
        None => action,
    }
}
