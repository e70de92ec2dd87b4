//! The part of `apply-order` that reports a stack which reads an output or object that another
//! stack has yet to create.
//!
//! ```hcl
//! # network: this output hasn't been applied yet.
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! Planning `app` fails until `network` has been applied, so the finding is shown at the reference
//! in `app`. In these conflicts, the waiting reader is stored in `causes`, and the owner it waits
//! for in `consumers`.

use std::collections::BTreeMap;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stacks, quote};
use gantrycd_claims::{Conflict, ConflictSubject, WaitReason};
use gantrycd_language::eval::Location;
use gantrycd_plan::object_noun;

use super::{CHECK, StackCycles};
use crate::model::{Finding, RelatedLocation, limit_related};

/// A reference or data source that only works once the upstream stack has been applied.
struct EarlyRead<'a> {
    conflict: &'a Conflict,
    location: Location,
    /// A description of what is read, such as ``the output `vpc_id` ``.
    subject: String,
}

/// Builds one finding for each pair of downstream and upstream stack, located at the first read.
/// Downstream stacks that share this location also share the finding.
pub(super) fn findings(
    snapshot: &Snapshot,
    conflicts: &[&Conflict],
    cycles: &StackCycles,
) -> Vec<Finding> {
    let mut by_pair: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for read in conflicts
        .iter()
        .filter_map(|it| EarlyRead::new(snapshot, it))
    {
        let pair = read.conflict.stack_pairs().next();
        by_pair.entry(pair).or_default().push(read);
    }
    let mut by_location: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for mut reads in by_pair.into_values() {
        reads.sort_by(|a, b| a.location.cmp(&b.location));
        let EarlyRead { conflict, .. } = reads[0];
        let owner = conflict.consumers.first().party.stack;
        let key = (reads[0].location.clone(), owner, cycles.find(conflict));
        by_location.entry(key).or_default().push(reads);
    }
    by_location
        .into_values()
        .map(|by_reader| finding(snapshot, &by_reader, cycles))
        .collect()
}

fn finding(snapshot: &Snapshot, by_reader: &[Vec<EarlyRead>], cycles: &StackCycles) -> Finding {
    let first = &by_reader[0][0];
    let further = &by_reader[0][1..];
    let owner = first.conflict.consumers.first().party.stack;
    let readers: Vec<_> = by_reader
        .iter()
        .map(|reads| reads[0].conflict.causes[0])
        .collect();
    let names = describe_stacks(readers.iter().map(|it| it.stack.name()));
    let title = cycles.title(first.conflict, &format!("adds {}", first.subject));
    let mut finding = CHECK
        .finding(first.location.clone(), title)
        .with_label(format!("{names} cannot read it before that apply"));
    finding.text.related = limit_related(further.iter(), |read| {
        let message = format!("{owner} also adds {}", read.subject);
        RelatedLocation::new(message, read.location.clone())
    });
    let conflict = Conflict {
        causes: readers[..].into(),
        ..first.conflict.clone()
    };
    let finding = cycles.advise(finding, &conflict);
    finding.with_conflict(snapshot, &conflict, readers)
}

impl<'a> EarlyRead<'a> {
    fn new(snapshot: &Snapshot, conflict: &'a Conflict) -> Option<Self> {
        let reader = snapshot.stacks.plan(conflict.causes[0].stack);
        let (location, subject) = match &conflict.subject {
            ConflictSubject::Order(WaitReason::NewOutput(state, name)) => {
                let location = reader
                    .reads_of_output(state, name)
                    .find(|read| read.is_required)?
                    .location
                    .clone();
                let location = snapshot.written_location(location);
                (location, format!("the output {}", quote(name)))
            }
            ConflictSubject::Order(WaitReason::NewObject(read)) => {
                let noun = object_noun(&read.address.resource_type);
                let location = snapshot.read_location(reader.id, read)?;
                (location, format!("the {noun} {}", quote(&read.name)))
            }
            ConflictSubject::Order(WaitReason::NewTags) => {
                let noun = snapshot.noun(conflict.consumers.first().party.row()?);
                (
                    snapshot.target_location(conflict.causes[0])?,
                    format!("the new tag to the {noun}"),
                )
            }
            _ => return None,
        };
        Some(Self {
            conflict,
            location,
            subject,
        })
    }
}
