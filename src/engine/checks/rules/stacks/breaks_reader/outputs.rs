//! The next apply removes a recorded output that another stack reads.

use crate::base::text::{join_briefly, join_first};
use crate::engine::analysis::Snapshot;
use crate::engine::checks::fixes::output_fix::{edit_location, find_new_name};
use crate::engine::checks::{Check, Finding};
use crate::engine::claims::{Conflict, MissingOutput};
use crate::language::eval::Location;

use super::CHECK;

pub(super) fn finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    output: &MissingOutput,
) -> Option<Finding> {
    let owner = &snapshot.stacks[output.owner];
    let name = output.name.as_str();
    // A real plan also removes a declared output: with `-destroy`, or if its value becomes null.
    let block = owner.module().and_then(|root| root.outputs.get(name));
    let location = block
        .map(|block| block.base().header_location())
        .or_else(|| edit_location(snapshot, output))
        .or_else(|| owner.backend_location())?;
    let mut finding = owner_finding(&CHECK, snapshot, conflict, output, location);
    if block.is_some() {
        let owner = output.owner;
        finding.label = Some(format!("the plan of {owner} removes the output {name}"));
    }
    Some(finding)
}

/// The finding in the stack that removes an output.
pub(crate) fn owner_finding(
    check: &Check,
    snapshot: &Snapshot,
    conflict: &Conflict,
    output: &MissingOutput,
    location: Location,
) -> Finding {
    let (owner, name, is_doubtful) = (output.owner, &output.name, conflict.is_doubtful());
    // The victims that are left out here get their own notes.
    let victims = conflict.victims.iter();
    let victims = victims.filter(|victim| is_doubtful || victim.doubt.is_none());
    let readers = Vec::from_iter(victims.map(|victim| victim.party.stack));
    let actor = if output.is_recorded {
        "The next apply"
    } else {
        "This edit"
    };
    let (breaks, fails) = if is_doubtful {
        ("may break", "may fail")
    } else {
        ("breaks", "fails")
    };
    let first = join_first(1, readers.len(), &readers);
    let title = format!("{actor} {breaks} {first}: it removes the output {name}");
    let help = match find_new_name(snapshot, output) {
        Some(new) => format!(
            "keep the output until no stack reads it. If {new} is its new name, update the readers and apply {owner} first"
        ),
        None => "keep the output until no stack reads it".to_owned(),
    };
    check
        .finding(location, title)
        .with_label(format!("{owner} no longer declares {name}"))
        .with_note(format!(
            "after the apply, each {} of {} {fails}",
            output.failing_command(),
            join_briefly(readers.len(), &readers)
        ))
        .with_help(help)
        .with_victims(conflict, |it| format!("{} reads it", it.party.stack))
        .with_conflict(snapshot, conflict, vec![owner.into()])
}
