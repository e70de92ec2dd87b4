//! The part of `breaks-reader` that reports an apply which removes or renames an object that
//! another stack reads with a data source or refers to in an argument.
//!
//! ```hcl
//! # events: changing the name from "alerts" forces replacement of the topic.
//! resource "aws_sns_topic" "alerts" { name = "alarms" }
//!
//! # app
//! resource "aws_cloudwatch_metric_alarm" "cpu" {
//!   alarm_actions = ["arn:aws:sns:eu-west-1:111122223333:alerts"]
//! }
//! ```
//!
//! The alarm is left pointing to a topic that no longer exists, which is a warning. If a data
//! source reads the topic and is certain to fail, the finding is an error.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stacks, quote, with_article};
use gantrycd_claims::{
    AffectedConsumer, Certainty, Confidence, Conflict, ConflictSubject, HarmUncertainty, WeakUse,
    empties_object, find_new_read, has_successor, is_bound_to, is_held_by,
};
use gantrycd_identity::partial_id::readable_id;
use gantrycd_plan::Action;

use super::CHECK;
use super::searches::{describe_search, is_search};
use crate::fixes::keep_fix::{is_kept_by_move, move_step};
use crate::model::steps::{Add, Apply, ApplyTime, ConsumerUpdate};
use crate::model::{Finding, NoteVisibility, Severity};
use crate::remedies::kept_object::{advise_on_deletion, advise_on_replacement, offer_to_keep};
use crate::rules::stacks::harm_wording::describe_change;

/// The maximum number of downstream stacks that are described in a note of their own.
const MAX_NOTES: usize = 3;

/// Builds the finding at the resource whose object is removed or changed. The most seriously
/// affected consumer determines the severity and most of the wording.
pub(super) fn finding(snapshot: &Snapshot, conflict: &Conflict) -> Option<Finding> {
    let owner = conflict.causing_row()?;
    let action = snapshot.row(owner).change.action;
    let consumers = worst_of_each_stack(snapshot, conflict);
    let first = *consumers.first()?;
    let claims = snapshot.claims_of(conflict);
    let is_emptied = empties_object(claims, owner);
    let has_successor = action.removes_object() && has_successor(claims, owner);
    let is_held = is_held_by(claims, owner, first);
    let is_unbound = has_successor && !is_held && is_bound_to(claims, owner, first);
    let argument = harmed_argument(snapshot, first);
    let is_looked_up = argument.is_none() || is_search(snapshot, first);
    let is_read = is_looked_up || first.is_read;
    let is_renamed = !action.removes_object() && first.confidence != Confidence::Proven;
    let noun = snapshot.noun(owner);
    let user = first.party.stack;
    // Don't mix possible and certain uses in the title, which would overstate the possible ones.
    let alike = consumers
        .iter()
        .filter(|it| it.confidence.is_possible() == first.confidence.is_possible());
    let stacks: Vec<_> = alike.clone().map(|consumer| consumer.party.stack).collect();
    let readers =
        alike.filter(|it| harmed_argument(snapshot, it).is_none() || is_search(snapshot, it));
    let readers: Vec<_> = readers.map(|consumer| consumer.party.stack).collect();
    let verb = match readers.len() {
        0 => "use",
        count if count == stacks.len() => "read",
        _ => "need",
    };
    let failing = if readers.is_empty() {
        user.to_string()
    } else {
        describe_stacks(&readers)
    };
    let consequence = match argument {
        _ if is_emptied => Some(format!(
            "the new {noun} has the same ID, but none of the data"
        )),
        Some(_) if is_held => Some(format!(
            "the apply fails, because the {noun} cannot be deleted while it is in use"
        )),
        Some(_) if is_unbound => Some(format!(
            "the new {noun} has the same ID, but {user} stays attached to the old one"
        )),
        Some(argument) if argument.starts_with("provider.") && !first.confidence.is_possible() => {
            Some(format!(
                "the provider in {user} can then no longer authenticate"
            ))
        }
        // The title already says everything we know.
        Some(_) if first.confidence.is_possible() => None,
        Some(_) if !is_read => Some(format!("{user} is left with a reference to the old {noun}")),
        _ if first.uncertainty == Some(HarmUncertainty::Weak(WeakUse::InList)) => Some(format!(
            "the next plan for {failing} then gets a shorter list"
        )),
        _ if first.uncertainty.is_some() => {
            Some(format!("the next plan for {failing} may then fail"))
        }
        _ => Some(format!("the next plan for {failing} then fails")),
    };
    let is_proven = argument.is_none() && !is_emptied && first.uncertainty.is_none();
    let severity = if is_proven {
        Severity::Error
    } else {
        Severity::Warning
    };
    let title = format!(
        "The next apply {} {} that {} {}",
        match action {
            _ if is_renamed => "renames",
            _ if is_emptied => "empties",
            _ if is_unbound => "replaces",
            Action::Rename => "renames",
            Action::Update => "changes an ID of",
            Action::Keep | Action::Unknown => "removes part of",
            _ => "destroys",
        },
        with_article(noun),
        describe_stacks(&stacks),
        match stacks.len() {
            _ if first.confidence.is_possible() => format!("may {verb}"),
            1 => format!("{verb}s"),
            _ => verb.to_owned(),
        },
    );
    // Only print the ID of an object that is read. For a stack that merely has it in an attribute,
    // the ID may be a sensitive value.
    let object = match &conflict.subject {
        ConflictSubject::ReadObject(object) => {
            Some(format!("the {noun} is {}", readable_id(&object.id)))
        }
        _ => None,
    };
    let describe = |consumer: &AffectedConsumer| describe_use(snapshot, consumer);
    let is_created_again = is_emptied || is_unbound || is_held && has_successor;
    let is_moved = is_kept_by_move(snapshot, owner);
    let step = match action {
        _ if is_emptied => advise_on_replacement(snapshot, owner, stacks),
        _ if is_unbound && move_step(snapshot, owner).is_none() => Apply {
            stacks,
            time: ApplyTime::After,
        }
        .into(),
        _ if is_renamed => Add::Update(stacks, ConsumerUpdate::NewName).into(),
        Action::Destroy | Action::Keep | Action::Unknown => {
            advise_on_deletion(snapshot, owner, stacks)
        }
        _ => advise_on_replacement(snapshot, owner, stacks),
    };
    let is_by_name = matches!(first.confidence, Confidence::Named | Confidence::Assumed(_));
    let way_out = is_by_name
        .then(|| format!("if {user} refers to a different {noun}, you can accept this finding"));
    let block = snapshot.change_location(owner);
    let finding = CHECK
        .finding(block.or_else(|| snapshot.state_location(owner))?, title)
        .with_severity(severity)
        .with_label(if is_renamed {
            format!(
                "{} changes the name of {}",
                owner.stack,
                quote(snapshot.address(owner))
            )
        } else if matches!(action, Action::Keep | Action::Unknown) {
            format!(
                "{} removes part of {}",
                owner.stack,
                quote(snapshot.address(owner))
            )
        } else {
            describe_change(snapshot, owner)
        })
        .with_notes_for(NoteVisibility::Messages, object)
        .with_notes_for(
            NoteVisibility::Messages,
            consumers.iter().take(MAX_NOTES).map(|it| describe(it)),
        )
        .with_notes(consequence)
        .with_details(way_out)
        .with_step(step)
        .with_consumers(conflict, describe);
    let finding = offer_to_keep(
        snapshot,
        finding,
        (is_moved || !is_created_again).then_some(owner),
    );
    Some(finding.with_conflict(snapshot, conflict, vec![owner.into()]))
}

/// Returns the most seriously affected consumer in each stack, ordered from worst to mildest.
fn worst_of_each_stack<'a>(
    snapshot: &Snapshot,
    conflict: &'a Conflict,
) -> Vec<&'a AffectedConsumer> {
    let rank = |consumer: &AffectedConsumer| {
        let is_user = harmed_argument(snapshot, consumer).is_some();
        (
            consumer.confidence.is_possible(),
            !consumer.is_harmed(),
            is_user,
            consumer.certainty() != Certainty::Certain,
        )
    };
    let mut consumers: Vec<_> = conflict.consumers.iter().collect();
    consumers.sort_by_key(|consumer| (consumer.party.stack, rank(consumer)));
    consumers.dedup_by_key(|consumer| consumer.party.stack);
    consumers.sort_by_key(|consumer| rank(consumer));
    consumers
}

/// Returns the argument in which a consumer refers to the object's ID or name, or `None` for a
/// block that reads the object by name or ID.
fn harmed_argument<'a>(snapshot: &Snapshot, consumer: &'a AffectedConsumer) -> Option<&'a str> {
    match find_new_read(&snapshot.claims, consumer) {
        Some(_) => None,
        None => consumer.part.as_deref(),
    }
}

fn describe_use(snapshot: &Snapshot, consumer: &AffectedConsumer) -> String {
    let name = snapshot.describe_party(consumer.party);
    match &consumer.part {
        _ if is_search(snapshot, consumer) => describe_search(snapshot, consumer),
        Some(block) if harmed_argument(snapshot, consumer).is_none() => {
            format!("{} in {name} reads it", quote(block))
        }
        Some(attribute) if consumer.confidence == Confidence::Proven => {
            format!("{name} refers to it by ID in `{attribute}`")
        }
        Some(attribute) if consumer.confidence == Confidence::Named && !consumer.is_from_read => {
            format!("{name} refers to it by name in `{attribute}`")
        }
        Some(attribute) => format!("{name} refers to it in `{attribute}`"),
        None => format!("{name} reads it"),
    }
}
