//! The next apply removes an object that another stack reads or uses.

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::keep_fix::keep_fix;
use crate::engine::checks::rules::stacks::harm_wording::{describe_change, with_article};
use crate::engine::checks::{Finding, Severity};
use crate::engine::claims::{Conflict, ConflictSubject, Victim};
use crate::engine::plan::{Action, object_noun};

use super::CHECK;

/// The maximum number of stacks whose use gets its own note.
const MAX_NOTES: usize = 3;

pub(super) fn finding(snapshot: &Snapshot, conflict: &Conflict) -> Option<Finding> {
    let owner = conflict.causing_row()?;
    let action = snapshot.row(owner).change.action;
    let victims = worst_of_each_stack(conflict);
    let first = *victims.first()?;
    let (severity, verb, consequence) = match first.part {
        Some(_) => (Severity::Warning, "use", "that id then names no object"),
        None if first.doubt.is_some() => (Severity::Warning, "read", "its next plan may then fail"),
        None => (Severity::Error, "read", "its next plan then fails"),
    };
    let stacks = Vec::from_iter(victims.iter().map(|victim| victim.party.stack));
    let title = format!(
        "The next apply {} {} that {} {verb}{}",
        match action {
            Action::Rename => "renames",
            Action::Update => "changes an id of",
            _ => "destroys",
        },
        with_article(object_noun(&snapshot.address(owner).resource_type)),
        join_briefly(stacks.len(), &stacks),
        if stacks.len() == 1 { "s" } else { "" },
    );
    // The id can be a sensitive value of a stack that only mentions it.
    let object = match &conflict.subject {
        ConflictSubject::ReadObject(object) => Some(format!("the object is {}", object.id)),
        _ => None,
    };
    let describe = |victim: &Victim| describe_use(snapshot, victim);
    let further = victims.iter().take(MAX_NOTES).skip(1);
    let user = first.party.stack;
    let help = if first.part.is_some() && action != Action::Destroy {
        format!("add the successor beside it, apply {user}, and then delete the old object")
    } else {
        format!("change {user} first, or keep the object")
    };
    let block = snapshot.change_location(owner);
    let finding = CHECK
        .finding(block.or_else(|| snapshot.state_location(owner))?, title)
        .with_severity(severity)
        .with_label(describe_change(snapshot, owner))
        .with_notes(object)
        .with_note(format!("{}; {consequence}", describe(first)))
        .with_notes(further.map(|victim| describe(victim)))
        .with_help(help)
        .with_fix(keep_fix(snapshot, owner))
        .with_victims(conflict, describe);
    Some(finding.with_conflict(snapshot, conflict, vec![owner.into()]))
}

/// One victim for each stack, from the worst harm to the mildest.
fn worst_of_each_stack(conflict: &Conflict) -> Vec<&Victim> {
    let rank = |victim: &Victim| {
        let is_user = victim.part.is_some();
        (!victim.is_harmed(), is_user, victim.doubt.is_some())
    };
    let mut victims = Vec::from_iter(conflict.victims.iter());
    victims.sort_by_key(|victim| (victim.party.stack, rank(victim)));
    victims.dedup_by_key(|victim| victim.party.stack);
    victims.sort_by_key(|victim| rank(victim));
    victims
}

fn describe_use(snapshot: &Snapshot, victim: &Victim) -> String {
    let name = snapshot.describe_party(victim.party);
    match &victim.part {
        Some(attribute) => format!("{name} has its id in `{attribute}`"),
        None => format!("{name} reads it"),
    }
}

#[cfg(test)]
mod tests;
#[cfg(test)]
mod use_tests;
