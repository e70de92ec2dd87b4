//! The next apply removes an object that another stack reads or uses.

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::finding::Audience;
use crate::engine::checks::fixes::keep_fix::{is_kept_by_move, keep_fix};
use crate::engine::checks::rules::stacks::harm_wording::{describe_change, with_article};
use crate::engine::checks::{Finding, Severity};
use crate::engine::claims::{Conflict, ConflictSubject, Grade, HarmDoubt, Victim, WeakUse};
use crate::engine::plan::{Action, object_noun};
use crate::identity::stand_in::readable_id;

use super::CHECK;
use super::searches::{describe_search, is_search};

/// The maximum number of stacks whose use gets its own note.
const MAX_NOTES: usize = 3;

pub(super) fn finding(snapshot: &Snapshot, conflict: &Conflict) -> Option<Finding> {
    let owner = conflict.causing_row()?;
    let action = snapshot.row(owner).change.action;
    let victims = worst_of_each_stack(snapshot, conflict);
    let first = *victims.first()?;
    let claims = snapshot.claims_of(conflict);
    let is_emptied = claims.empties_object(owner);
    let has_successor = action.removes_object() && claims.has_successor(owner);
    let is_held = claims.is_held_by(owner, first);
    let is_unbound = has_successor && !is_held && claims.is_bound_to(owner, first);
    let argument = harmed_argument(snapshot, first);
    let is_asked_for = argument.is_none() || is_search(snapshot, first);
    let verb = if is_asked_for { "read" } else { "use" };
    let is_read = is_asked_for || first.is_read;
    let is_renamed = !action.removes_object() && first.grade != Grade::Proven;
    let (severity, consequence) = match argument {
        _ if is_emptied => (
            Severity::Warning,
            "a new object gets the same id, but not the data",
        ),
        Some(_) if is_held => (
            Severity::Warning,
            "the cloud then refuses the deletion, and the apply fails",
        ),
        Some(_) if is_unbound => (
            Severity::Warning,
            "a new object gets the same id, but this use stays bound to the old one",
        ),
        Some(_) if first.grade.is_possible() => {
            (Severity::Warning, "that name may then mean no object")
        }
        Some(_) if !is_read && first.grade == Grade::Named => {
            (Severity::Warning, "that name then means no object")
        }
        Some(_) if !is_read => (Severity::Warning, "that id then names no object"),
        _ if first.doubt == Some(HarmDoubt::Weak(WeakUse::InList)) => {
            (Severity::Warning, "its next plan then gets a shorter list")
        }
        _ if first.doubt.is_some() => (Severity::Warning, "its next plan may then fail"),
        Some(_) => (Severity::Warning, "its next plan then fails"),
        None => (Severity::Error, "its next plan then fails"),
    };
    // The title must not state a possible use as a certain one.
    let alike = victims
        .iter()
        .filter(|it| it.grade.is_possible() == first.grade.is_possible());
    let stacks = Vec::from_iter(alike.map(|victim| victim.party.stack));
    let title = format!(
        "The next apply {} {} that {} {}",
        match action {
            _ if is_renamed => "renames",
            _ if is_emptied => "empties",
            _ if is_unbound => "replaces",
            Action::Rename => "renames",
            Action::Update => "changes an id of",
            Action::Keep | Action::Unknown => "removes a part of",
            _ => "destroys",
        },
        with_article(object_noun(&snapshot.address(owner).resource_type)),
        join_briefly(stacks.len(), &stacks),
        match stacks.len() {
            _ if first.grade.is_possible() => format!("may {verb}"),
            1 => format!("{verb}s"),
            _ => verb.to_owned(),
        },
    );
    // The id can be a sensitive value of a stack that only mentions it.
    let object = match &conflict.subject {
        ConflictSubject::ReadObject(object) => {
            Some(format!("the object is {}", readable_id(&object.id)))
        }
        _ => None,
    };
    let describe = |victim: &Victim| describe_use(snapshot, victim);
    let further = victims.iter().take(MAX_NOTES).skip(1);
    let user = first.party.stack;
    let is_created_again = is_emptied || is_unbound || is_held && has_successor;
    let is_moved = is_created_again && is_kept_by_move(snapshot, owner);
    let help = if is_moved {
        "keep it with a `moved` block".to_owned()
    } else if is_emptied {
        "undo the change, or back up the data and restore it after the apply".to_owned()
    } else if is_unbound {
        format!("undo the change, or apply {user} again right after it, which renews the use")
    } else if is_renamed {
        format!("keep the name, or give {user} the new one and apply it right afterwards")
    } else if !is_read && !matches!(action, Action::Destroy | Action::Keep | Action::Unknown) {
        format!(
            "add the new object beside the old one, apply {user} with the new id, and then delete the old one, which destroys any data in it"
        )
    } else {
        format!("change {user} first, or keep the object")
    };
    let way_out = (first.grade == Grade::Named).then(|| {
        format!("if {user} means another object, write `# gantrycd-ls: allow breaks-reader` above its block")
    });
    let block = snapshot.change_location(owner);
    let finding = CHECK
        .finding(block.or_else(|| snapshot.state_location(owner))?, title)
        .with_severity(severity)
        .with_label(if is_renamed {
            format!(
                "{} gives {} another name",
                owner.stack,
                snapshot.address(owner)
            )
        } else if matches!(action, Action::Keep | Action::Unknown) {
            format!(
                "{} removes a part of {}",
                owner.stack,
                snapshot.address(owner)
            )
        } else {
            describe_change(snapshot, owner)
        })
        .with_details(object)
        .with_detail(format!("{}; {consequence}", describe(first)))
        .with_details(further.map(|victim| describe(victim)))
        .with_details(way_out)
        .with_notes_for(
            Audience::Editors,
            (is_emptied || !is_read).then_some(consequence),
        )
        .with_help(help)
        .with_fix(keep_fix(snapshot, owner).filter(|_| is_moved || !is_created_again))
        .with_victims(conflict, describe);
    Some(finding.with_conflict(snapshot, conflict, vec![owner.into()]))
}

/// One victim for each stack, from the worst harm to the mildest.
fn worst_of_each_stack<'a>(snapshot: &Snapshot, conflict: &'a Conflict) -> Vec<&'a Victim> {
    let rank = |victim: &Victim| {
        let is_user = harmed_argument(snapshot, victim).is_some();
        (
            victim.grade.is_possible(),
            !victim.is_harmed(),
            is_user,
            victim.doubt.is_some(),
        )
    };
    let mut victims = Vec::from_iter(conflict.victims.iter());
    victims.sort_by_key(|victim| (victim.party.stack, rank(victim)));
    victims.dedup_by_key(|victim| victim.party.stack);
    victims.sort_by_key(|victim| rank(victim));
    victims
}

/// `None` for a block that asks for the object by its name or id.
fn harmed_argument<'a>(snapshot: &Snapshot, victim: &'a Victim) -> Option<&'a str> {
    match snapshot.claims.find_new_read(victim) {
        Some(_) => None,
        None => victim.part.as_deref(),
    }
}

fn describe_use(snapshot: &Snapshot, victim: &Victim) -> String {
    let name = snapshot.describe_party(victim.party);
    match &victim.part {
        _ if is_search(snapshot, victim) => describe_search(snapshot, victim),
        Some(block) if harmed_argument(snapshot, victim).is_none() => {
            format!("{block} of {name} reads it")
        }
        Some(attribute) if victim.grade == Grade::Proven => {
            format!("{name} has its id in `{attribute}`")
        }
        Some(attribute) => format!("{name} has its name in `{attribute}`"),
        None => format!("{name} reads it"),
    }
}

#[cfg(test)]
mod data_tests;
#[cfg(test)]
mod name_tests;
#[cfg(test)]
mod new_reader_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod use_tests;
