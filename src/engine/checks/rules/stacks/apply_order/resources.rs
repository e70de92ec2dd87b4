//! A resource must wait until other stacks no longer use its object, or have created it.

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::Finding;
use crate::engine::checks::rules::stacks::harm_wording::{describe_change, with_article};
use crate::engine::claims::{Conflict, ConflictSubject, Victim, WaitReason};
use crate::engine::plan::{Action, object_noun};
use crate::identity::overlap::OverlapRole;

use super::{CHECK, StackCycles};

pub(super) fn finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    cycles: &StackCycles,
) -> Option<Finding> {
    let cause = conflict.causing_row()?;
    let own_noun = object_noun(&snapshot.address(cause).resource_type);
    let (role, noun) = match &conflict.subject {
        ConflictSubject::Order(WaitReason::Overlap(used)) => {
            (Some(used.role()), used.rule().noun.unwrap_or(own_noun))
        }
        ConflictSubject::Order(WaitReason::SameObject(_)) => (Some(OverlapRole::Slot), own_noun),
        _ => (None, own_noun),
    };
    let (verb, object, risk) = match role {
        Some(OverlapRole::Slot) => (
            "manage",
            format!("this {noun}"),
            format!("this apply fails, or the other stack then destroys the {noun}"),
        ),
        Some(OverlapRole::Reader) => (
            "create",
            format!("this {noun}"),
            "this data source finds nothing".to_owned(),
        ),
        Some(OverlapRole::List) => (
            "manage",
            format!("{} here", with_article(noun)),
            format!("one apply removes the {noun} that the other stack still expects"),
        ),
        Some(_) => (
            "use",
            format!("this {noun}"),
            format!("this apply fails halfway, or destroys the contents of the {noun}"),
        ),
        None => (
            "use",
            format!("this {noun}"),
            format!("this apply fails, or removes the {noun} while it is in use"),
        ),
    };
    let stacks = conflict.victim_stacks();
    let first = join_briefly(stacks.len(), &stacks);
    let still = if role == Some(OverlapRole::Reader) {
        ""
    } else {
        "still "
    };
    let title = match stacks.len() {
        1 => format!("Apply {first} first: it {still}{verb}s {object}"),
        _ => format!("Apply {first} first: they {still}{verb} {object}"),
    };
    let mut conflict = conflict.clone();
    for victim in conflict.victims.to_mut() {
        victim.location = snapshot.target_location(victim.party);
    }
    let describe = |victim: &Victim| snapshot.describe_party(victim.party);
    let users = join_briefly(
        conflict.victims.len(),
        conflict.victims.iter().map(describe),
    );
    let block = snapshot.change_location(cause);
    let mut finding = CHECK
        .finding(block.or_else(|| snapshot.state_location(cause))?, title)
        .with_detail(format!("the change of {users} is not applied yet"))
        .with_note(format!("in the other order, {risk}"))
        .with_victims(&conflict, |it| format!("{} changes first", describe(it)));
    if !matches!(
        snapshot.row(cause).change.action,
        Action::Keep | Action::Unknown
    ) {
        finding = finding.with_label(describe_change(snapshot, cause));
    }
    let finding = cycles.advise(finding, &conflict);
    Some(finding.with_conflict(snapshot, &conflict, vec![cause.into()]))
}
