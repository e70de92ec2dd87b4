//! Reports the readers of an object that the next apply removes.

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::elsewhere::ProblemOrigin;
use crate::engine::checks::fixes::keep_fix::keep_fix;
use crate::engine::checks::rules::stacks::harm_wording::{describe_change, with_article};
use crate::engine::checks::{Finding, RelatedLocation, Severity, limit_related};
use crate::engine::claims::{Harm, ObjectKey, ObjectRemoval, RowRef};
use crate::engine::plan::{Action, IdMention, object_noun};
use crate::language::eval::Location;

use super::CHECK;

/// A data source or an argument that names the object.
struct BrokenUse {
    row: RowRef,
    location: Option<Location>,
    description: String,
}

pub(super) fn check(snapshot: &Snapshot, object: &ObjectKey) -> Vec<Finding> {
    let indexes = snapshot.claim_indexes();
    let removals = indexes.flat_map(|claims| claims.removals(object));
    removals
        .filter_map(|removal| finding(snapshot, object, &removal))
        .collect()
}

fn finding(snapshot: &Snapshot, object: &ObjectKey, removal: &ObjectRemoval) -> Option<Finding> {
    let readers = removal.broken_readers.iter().map(|&row| BrokenUse {
        row,
        location: snapshot.target_location(row),
        description: format!("{} reads it", snapshot.describe_row(row)),
    });
    let uses: Vec<_> = readers
        .chain(broken_arguments(snapshot, object, removal))
        .collect();
    let (first, owner) = (uses.first()?, removal.row());
    let (severity, verb, consequence) = if removal.broken_readers.is_empty() {
        (Severity::Warning, "use", "that id then names no object")
    } else {
        (Severity::Error, "read", "its next plan then fails")
    };
    let mut stacks: Vec<_> = uses.iter().map(|broken| broken.row.stack).collect();
    stacks.sort();
    stacks.dedup();
    let title = format!(
        "The next apply {} {} that {} {verb}{}",
        if snapshot.row(owner).change.action == Action::Rename {
            "renames"
        } else {
            "destroys"
        },
        with_article(object_noun(&object.resource_type)),
        join_briefly(stacks.len(), stacks.iter()),
        if stacks.len() == 1 { "s" } else { "" },
    );
    let location = snapshot
        .change_location(owner)
        .or_else(|| snapshot.state_location(owner))?;
    let mut finding = CHECK
        .finding(location, title)
        .with_severity(severity)
        .with_harm(Harm::Breaks)
        .with_label(describe_change(snapshot, owner))
        .with_note(format!("the object is {}", object.id))
        .with_note(format!("{}; {consequence}", first.description))
        .with_help(format!(
            "change {} first, or keep the object",
            first.row.stack
        ))
        .with_fix(keep_fix(snapshot, owner))
        .with_row(snapshot, owner);
    let related = uses
        .into_iter()
        .filter_map(|broken| Some(RelatedLocation::new(broken.description, broken.location?)));
    finding.related = limit_related(related.collect());
    finding.source_stacks = [&stacks[..], &[owner.stack]].concat();
    finding.harmed_stacks = stacks.into();
    finding.is_cause = true;
    let readers = removal.broken_readers.iter().copied();
    Some(finding.with_rows_elsewhere(snapshot, readers, ProblemOrigin::Planned))
}

/// The arguments of other stacks whose value is the id of the object.
fn broken_arguments(
    snapshot: &Snapshot,
    object: &ObjectKey,
    removal: &ObjectRemoval,
) -> Vec<BrokenUse> {
    let mention = IdMention::new(&object.id);
    let mut uses = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        let realms = &stack.outline.realms;
        // An id in an argument has no realm of its own.
        let is_in_realm = object
            .realm
            .as_ref()
            .map_or(realms.is_empty(), |realm| realms.contains(realm));
        if !is_in_realm
            || !stack.id_mentions().contains(&mention)
            || !removal.breaks(stack.id, &object.id)
        {
            continue;
        }
        let stack = stack.force();
        for argument in stack.arguments_with_id(&object.id) {
            let row = RowRef {
                stack: stack.id,
                row: argument.row,
            };
            let record = stack.record(row.row);
            if record.is_none_or(|record| snapshot.supports(Some(&record.row.provider))) {
                uses.push(BrokenUse {
                    row,
                    location: Some(argument.location.clone()),
                    description: format!(
                        "{} of {} has its id in `{}`",
                        snapshot.address(row),
                        stack.id,
                        argument.name
                    ),
                });
            }
        }
    }
    uses
}

#[cfg(test)]
mod tests;
