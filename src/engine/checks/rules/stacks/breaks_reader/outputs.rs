//! The next apply removes a recorded output that another stack reads.

use crate::base::text::{join_briefly, join_first};
use crate::engine::analysis::Snapshot;
use crate::engine::checks::elsewhere::ProblemOrigin;
use crate::engine::checks::fixes::output_fix::{edit_location, find_new_name, output_address};
use crate::engine::checks::{Check, Finding, limit_related};
use crate::engine::claims::{IndexSubject, MissingOutput};
use crate::inputs::project::{StackId, StateAddress};
use crate::language::eval::Location;

use super::CHECK;

pub(super) fn check(snapshot: &Snapshot, state: &StateAddress) -> Vec<Finding> {
    let indexes = snapshot.claim_indexes();
    let missing = indexes.flat_map(|claims| claims.missing_outputs(state));
    let removed = missing.filter(|output| output.harm.is_some());
    removed
        .filter_map(|output| report(snapshot, &output))
        .collect()
}

fn report(snapshot: &Snapshot, output: &MissingOutput) -> Option<Finding> {
    let owner = &snapshot.stacks[output.owner];
    // A real plan also removes a declared output: with `-destroy`, or if its value becomes null.
    let block = owner
        .module()
        .and_then(|root| root.outputs.get(output.name));
    let location = block
        .map(|block| block.base().header_location())
        .or_else(|| edit_location(snapshot, output))
        .or_else(|| owner.backend_location())?;
    let mut finding = owner_finding(&CHECK, snapshot, output, location);
    if block.is_some() {
        finding = finding.with_label(format!(
            "the plan of {} removes the output {}",
            owner.name, output.name
        ));
    }
    finding.source_stacks = vec![output.owner];
    Some(finding)
}

/// The finding in the stack that removes an output.
pub(in crate::engine::checks) fn owner_finding(
    check: &Check,
    snapshot: &Snapshot,
    output: &MissingOutput,
    location: Location,
) -> Finding {
    let (owner, name) = (output.owner.name(), output.name);
    let readers = name_stacks(&output.readers);
    let title = match output.harm {
        Some(_) => format!("The next apply breaks {readers}: it removes the output {name}"),
        None => format!("This edit breaks {readers}: it removes the output {name}"),
    };
    let help = match find_new_name(snapshot, output) {
        Some(new) => format!(
            "keep the output until no stack reads it. If {new} is its new name, update the readers and apply {owner} first"
        ),
        None => "keep the output until no stack reads it".to_owned(),
    };
    let mut finding = check
        .finding(location, title)
        .with_harm(output.harm)
        .with_label(format!("{owner} no longer declares {name}"))
        .with_note(format!(
            "after the apply, each {} of {} fails",
            output.failing_command(),
            join_briefly(
                output.readers.len(),
                output.readers.iter().map(StackId::to_string)
            )
        ))
        .with_help(help);
    for reader in output
        .readers
        .iter()
        .filter_map(|id| snapshot.stacks.get(*id))
    {
        if let Some(read) = reader
            .reads_of_output(output.state, name)
            .find(|read| read.is_required)
        {
            finding =
                finding.with_related(format!("{} reads it", reader.name), read.location.clone());
        }
    }
    let subject = IndexSubject::output(output.state, name);
    let readers = output.readers.iter();
    let elsewhere = readers.filter_map(|id| snapshot.use_elsewhere(*id, subject.as_ref()?));
    let finding = finding.with_rows_elsewhere(snapshot, elsewhere, ProblemOrigin::Planned);
    Finding {
        stack: Some(owner.into()),
        address: Some(output_address(output)),
        is_cause: true,
        harmed_stacks: output.readers[..].into(),
        related: limit_related(finding.related),
        ..finding
    }
}

/// Names the first of some stacks, and counts the others.
pub(in crate::engine::checks) fn name_stacks(stacks: &[StackId]) -> String {
    join_first(1, stacks.len(), stacks)
}
