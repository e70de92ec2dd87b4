//! The part of `apply-order` that reports a resource whose change has to wait for other stacks, for
//! example until they stop using its object or create one that it needs.
//!
//! ```hcl
//! # network: the edit sets `count` to 0, which destroys the zone.
//! resource "aws_route53_zone" "old" { count = 0 }
//!
//! # web: the configuration points to a different zone, but the record is still in the old one.
//! resource "aws_route53_record" "www" { zone_id = "Z9876543210" }
//! ```
//!
//! The finding at the zone says "Apply stack `web` first". Similarly, a `removed` block has to wait
//! for the stack that imports its object. In these conflicts, the waiting resource is the *cause*,
//! and the *consumers* are what must be applied first.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_briefly, with_article};
use gantrycd_claims::{AffectedConsumer, Conflict, ConflictSubject, WaitReason};
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_plan::Action;

use super::{CHECK, StackCycles};
use crate::model::Finding;
use crate::rules::stacks::harm_wording::describe_change;

pub(super) fn finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    cycles: &StackCycles,
) -> Option<Finding> {
    let cause = conflict.causing_row()?;
    let own_noun = snapshot.noun(cause);
    let (role, noun) = match &conflict.subject {
        ConflictSubject::Order(WaitReason::Overlap(used)) => {
            (Some(used.role()), used.rule().noun.unwrap_or(own_noun))
        }
        ConflictSubject::Order(WaitReason::SameObject(_)) => (Some(OverlapRole::Slot), own_noun),
        ConflictSubject::Order(WaitReason::NewId) => (Some(OverlapRole::Content), own_noun),
        ConflictSubject::Order(WaitReason::Import { count, .. }) => {
            return import_finding(snapshot, conflict, *count, cycles);
        }
        _ => (None, own_noun),
    };
    let (verb, object, risk) = match role {
        Some(OverlapRole::Slot) => (
            "destroy",
            format!("the old {noun}"),
            format!("the apply fails, or the other stack then destroys the new {noun}"),
        ),
        Some(OverlapRole::Reader) => (
            "create",
            format!("this {noun}"),
            "this data source finds nothing".to_owned(),
        ),
        Some(OverlapRole::Content) => {
            let parent = conflict.consumer_rows().next()?;
            let parent = snapshot.noun(parent);
            (
                "create",
                format!("the {parent} that this resource needs"),
                format!("the {parent} does not exist yet when this apply needs it"),
            )
        }
        Some(OverlapRole::List) => (
            "delete",
            format!("{} from this list", with_article(noun)),
            format!("one apply removes the {noun} that the other stack still expects"),
        ),
        Some(_) => (
            "use",
            format!("this {noun}"),
            format!("the apply fails halfway, or destroys the contents of the {noun}"),
        ),
        None => (
            "use",
            format!("this {noun}"),
            format!("the apply fails, or removes the {noun} while it is in use"),
        ),
    };
    let still = if verb == "use" { "still " } else { "" };
    let ending = if conflict.consumer_stacks().len() == 1 {
        "s"
    } else {
        ""
    };
    let title = cycles.title(conflict, &format!("{still}{verb}{ending} {object}"));
    let mut conflict = conflict.clone();
    for consumer in conflict.consumers.to_mut() {
        consumer.location = snapshot.target_location(consumer.party);
    }
    let describe = |consumer: &AffectedConsumer| snapshot.describe_party(consumer.party);
    let users = join_briefly(
        conflict.consumers.len(),
        conflict.consumers.iter().map(describe),
    );
    let block = snapshot.change_location(cause);
    let mut finding = CHECK
        .finding(block.or_else(|| snapshot.state_location(cause))?, title)
        .with_summary(format!("the change to {users} hasn't been applied yet"))
        .with_essentials([format!("in the wrong order, {risk}")])
        .with_notes(describe_destroyed_users(snapshot, &conflict))
        .with_consumers(&conflict, |it| {
            format!("{} has to change first", describe(it))
        });
    if !matches!(
        snapshot.row(cause).change.action,
        Action::Keep | Action::Unknown
    ) {
        finding = finding.with_label(describe_change(snapshot, cause));
    }
    let finding = cycles.advise(finding, &conflict);
    Some(finding.with_conflict(snapshot, &conflict, vec![cause.into()]))
}

/// Returns a note listing the consumers that are destroyed or replaced by the apply we recommend
/// running first. The user should know if that is how the other stack stops using the object.
fn describe_destroyed_users(snapshot: &Snapshot, conflict: &Conflict) -> Option<String> {
    let destroyed: Vec<_> = conflict
        .consumer_rows()
        .filter(|row| {
            matches!(
                snapshot.row(*row).change.action,
                Action::Destroy | Action::Replace
            )
        })
        .collect();
    if destroyed.is_empty() {
        return None;
    }
    let names = destroyed.iter().map(|row| snapshot.describe_party(*row));
    Some(format!(
        "a pending change destroys {}",
        join_briefly(destroyed.len(), names)
    ))
}

/// Builds the finding for the old stack in a finished move between stacks. It must wait for the new
/// stack's import before removing `count` objects from its own state.
fn import_finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    count: usize,
    cycles: &StackCycles,
) -> Option<Finding> {
    let cause = conflict.causing_row()?;
    let noun = snapshot.noun(cause);
    let reason = match count - 1 {
        0 => format!("imports this {noun}"),
        others => format!("imports this {noun} and {others} more"),
    };
    let title = cycles.title(conflict, &reason);
    let finding = CHECK
        .finding(snapshot.change_location(cause)?, title)
        .with_label(describe_change(snapshot, cause))
        .with_note(format!(
            "in the wrong order, no stack manages the {noun} until the import succeeds"
        ));
    Some(
        cycles
            .advise(finding, conflict)
            .with_conflict(snapshot, conflict, vec![cause.into()]),
    )
}
