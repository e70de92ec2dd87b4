//! The part of `breaks-reader` that reports an apply which removes an output from the state, or
//! changes its shape, while a downstream stack still reads it.
//!
//! ```hcl
//! # network: this output is still called `vpc_id` in the state.
//! output "main_vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! Once `network` is applied, every plan for `app` fails. A change of shape has the same effect,
//! for example when a map loses a key that `app` reads.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{KeyHash, describe_stacks, join_briefly, quote};
use gantrycd_claims::{Conflict, MissingOutput};
use gantrycd_identity::InstanceKey;
use gantrycd_language::eval::Location;
use gantrycd_plan::ShapeChange;
use gantrycd_plan::causes::find_lost_keys;

use super::CHECK;
use crate::fixes::output_fix::{edit_location, find_new_name};
use crate::model::steps::{Add, ConsumerUpdate};
use crate::model::{Check, Finding};

pub(super) fn finding(
    snapshot: &Snapshot,
    conflict: &Conflict,
    output: &MissingOutput,
) -> Option<Finding> {
    let owner = snapshot.stacks.plan(output.owner);
    let name = output.name.as_str();
    // An output can be removed even though it is still declared, either by a `-destroy` plan or
    // because its value becomes null.
    let block = owner.module().and_then(|root| root.outputs.get(name));
    let location = block
        .map(|block| block.base().header_location())
        .or_else(|| edit_location(snapshot, output))
        .or_else(|| owner.backend_location())?;
    let mut finding = owner_finding(&CHECK, snapshot, conflict, output, location);
    if block.is_some() && output.shape_change.is_none() {
        finding.text.label = Some(match owner.saved_plan() {
            Some(_) => format!(
                "the plan for {} removes the output {}",
                owner.id,
                quote(name)
            ),
            None => format!(
                "{} becomes null, and null outputs aren't saved in the state",
                quote(name)
            ),
        });
    }
    Some(finding)
}

/// Builds the finding for the upstream stack that removes or changes an output. `missing-output`
/// uses this too, for outputs that aren't in the state.
pub(crate) fn owner_finding(
    check: &Check,
    snapshot: &Snapshot,
    conflict: &Conflict,
    output: &MissingOutput,
    location: Location,
) -> Finding {
    let owner = output.owner;
    let name = &output.name;
    let is_uncertain = conflict.is_uncertain();
    // If any consumer is certain to break, name only the certain ones. The others get notes of
    // their own.
    let affected_consumers = conflict
        .consumers
        .iter()
        .filter(|consumer| is_uncertain || consumer.uncertainty.is_none());
    let readers: Vec<_> = affected_consumers
        .map(|consumer| consumer.party.stack)
        .collect();
    let actor = if output.is_recorded {
        "The next apply"
    } else {
        "This edit"
    };
    let (breaks, fails) = if is_uncertain {
        ("may break", "may fail")
    } else {
        ("breaks", "fails")
    };
    let names = describe_stacks(&readers);
    let quoted = quote(name);
    let (verb, label, help) = match output.shape_change {
        Some(change) => (
            "changing",
            describe_lost_keys(snapshot, conflict, output)
                .unwrap_or_else(|| describe_shape_change(name, change)),
            Add::Update(readers, ConsumerUpdate::NewShape(name.to_string())),
        ),
        None => (
            "removing",
            format!("{owner} no longer declares {quoted}"),
            Add::OldOutput {
                name: name.to_string(),
                new_name: find_new_name(snapshot, output).map(String::from),
                consumers: readers,
            },
        ),
    };
    let title = format!("{actor} {breaks} {names} by {verb} the output {quoted}");
    check
        .finding(location, title)
        .with_label(label)
        .with_note(format!(
            "after the apply, every {} in {names} {fails}",
            output.failing_command(),
        ))
        .with_step(help)
        .with_consumers(conflict, |it| format!("{} reads it", it.party.stack))
        .with_conflict(snapshot, conflict, vec![owner.into()])
}

/// Describes which keys an output loses, or returns `None` if none can be named.
///
/// We only keep hashes of the keys in the state, so the names are recovered by hashing candidates:
/// the words on the consumers' source lines, and the owner's `for_each` keys.
fn describe_lost_keys(
    snapshot: &Snapshot,
    conflict: &Conflict,
    output: &MissingOutput,
) -> Option<String> {
    let owner = snapshot.stacks.plan(output.owner);
    let lost = find_lost_keys(owner, &output.name);
    let lines = conflict.consumers.iter().filter_map(|consumer| {
        let location = consumer.location.as_ref()?;
        let source = snapshot.source(&location.path)?;
        source.text()[source.line_start(location.span.start) as usize..]
            .lines()
            .next()
    });
    let words =
        lines.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && !"_-".contains(it)));
    let instances = owner
        .records()
        .filter_map(|record| match &record.row.address.key {
            Some(InstanceKey::Name(key)) => Some(key.as_str()),
            _ => None,
        });
    let keys: BTreeSet<_> = words
        .chain(instances)
        .filter(|key| lost.contains(&KeyHash::new(key)))
        .collect();
    let noun = match keys.len() {
        0 => return None,
        1 => "key",
        _ => "keys",
    };
    let names = join_briefly(keys.len(), keys.iter().map(|key| format!("{key:?}")));
    Some(format!(
        "the output {} in {} loses the {noun} {names}",
        quote(&output.name),
        output.owner
    ))
}

fn describe_shape_change(name: &str, change: ShapeChange) -> String {
    let name = quote(name);
    match change {
        ShapeChange::OtherType => format!("the type of {name}, or of a value in it, changes"),
        ShapeChange::ListToSet => format!("a list in {name} becomes a set, which can't be indexed"),
        ShapeChange::NullPart => format!("a value in {name} becomes null"),
        ShapeChange::OtherKeys => format!("the attributes or keys of {name} change"),
        ShapeChange::FewerKeys => format!("{name} loses an attribute or a key"),
        ShapeChange::FewerElements => format!("a list in {name} gets shorter"),
        ShapeChange::Unrecorded => {
            format!("the new value of {name} doesn't match how downstream stacks use it")
        }
        ShapeChange::MoreEntries => format!("{name} gains keys or elements"),
    }
}
