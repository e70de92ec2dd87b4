//! The next apply removes an object that another stack reads or names.

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::keep_fix::keep_fix;
use crate::engine::checks::rules::stacks::harm_wording::{describe_change, with_article};
use crate::engine::checks::{Finding, Severity};
use crate::engine::claims::{Conflict, ObjectKey, Victim};
use crate::engine::plan::{Action, object_noun};

use super::CHECK;

pub(super) fn finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    object: &ObjectKey,
) -> Option<Finding> {
    let describe = |victim: &Victim| {
        let name = snapshot.describe_party(victim.party);
        match &victim.part {
            Some(argument) => format!("{name} has its id in `{argument}`"),
            None => format!("{name} reads it"),
        }
    };
    // The message describes the victim with the worst harm.
    let victims = conflict.victims.iter();
    let first = victims.min_by_key(|victim| (victim.part.is_some(), victim.doubt.is_some()))?;
    let owner = conflict.causing_row()?;
    let (severity, verb, consequence) = match first.part {
        Some(_) => (Severity::Warning, "use", "that id then names no object"),
        None if first.doubt.is_some() => (Severity::Warning, "read", "its next plan may then fail"),
        None => (Severity::Error, "read", "its next plan then fails"),
    };
    let stacks = conflict.victim_stacks();
    let title = format!(
        "The next apply {} {} that {} {verb}{}",
        if snapshot.row(owner).change.action == Action::Rename {
            "renames"
        } else {
            "destroys"
        },
        with_article(object_noun(&object.resource_type)),
        join_briefly(stacks.len(), &stacks),
        if stacks.len() == 1 { "s" } else { "" },
    );
    let block = snapshot.change_location(owner);
    let reader = first.party.stack;
    let finding = CHECK
        .finding(block.or_else(|| snapshot.state_location(owner))?, title)
        .with_severity(severity)
        .with_label(describe_change(snapshot, owner))
        .with_note(format!("the object is {}", object.id))
        .with_note(format!("{}; {consequence}", describe(first)))
        .with_help(format!("change {reader} first, or keep the object"))
        .with_fix(keep_fix(snapshot, owner))
        .with_victims(conflict, describe);
    Some(finding.with_conflict(snapshot, conflict, vec![owner.into()]))
}

#[cfg(test)]
mod tests;
