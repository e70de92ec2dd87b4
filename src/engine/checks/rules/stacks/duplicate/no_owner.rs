//! Reports a duplicate that was resolved from both sides, so that no stack manages its object any
//! more.
//!
//! ```hcl
//! # Two teams have each replaced their resource with these blocks.
//! data "aws_sns_topic" "sales" { name = "sales" }
//!
//! removed {
//!   from = aws_sns_topic.sales
//!   lifecycle { destroy = false }
//! }
//! ```
//!
//! A single stack may well give an object up on purpose, so it takes a second one to get a finding.
//! Once that second stack has been applied, its state no longer says what it gave up. The evidence
//! is then a `removed` block with the name of a data source that reads the object, or a branch that
//! still has the resource.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::describe_stacks;
use gantrycd_claims::{
    AffectedConsumer, Conflict, ConflictSubject, ObjectKey, ReleasedObject, RowOrStack, Timing,
    find_released, list_released,
};
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::model::steps::Add;
use crate::model::{Finding, RelatedLocation, Severity, limit_related};
use crate::rules::stacks::duplicate_identity::CHECK;

pub(crate) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let objects = list_released(&snapshot.claims).into_iter();
    let releases = objects.filter_map(|object| list_releases(snapshot, &object));
    releases.flat_map(|it| report(snapshot, &it)).collect()
}

/// Whether [`check`] reports an object.
pub(super) fn has_no_owner(snapshot: &Snapshot, key: &ObjectKey) -> bool {
    find_released(&snapshot.claims, key).is_some_and(|it| list_releases(snapshot, &it).is_some())
}

/// Who gives an object up, and where. The party is a whole stack if that has been applied.
type Release = (RowOrStack, Location);

/// Lists the blocks that give an object up. Returns `None` unless several stacks do so, and no other
/// repository manages it.
fn list_releases(snapshot: &Snapshot, object: &ReleasedObject) -> Option<Vec<Release>> {
    if let Some((key, claims)) = object.key.as_ref().zip(snapshot.claims_elsewhere())
        && (claims.managers_of(key).iter()).any(|it| it.row().stack.is_elsewhere())
    {
        return None;
    }
    let mut stacks: BTreeSet<_> = object.managers.iter().map(|row| row.stack).collect();
    let readers = (object.readers.iter()).filter_map(|&(stack, reader)| {
        Some((stack, locate_removed_block(snapshot, stack, reader)?))
    });
    let merged = object
        .key
        .iter()
        .flat_map(|key| list_merged_releases(snapshot, key));
    let former = (readers.chain(merged))
        .filter_map(|(stack, location)| stacks.insert(stack).then_some((stack.into(), location)));
    let former: Vec<_> = former.collect();
    if stacks.len() < 2 {
        return None;
    }
    let pending = object.managers.iter().map(|&row| {
        let block = snapshot.row(row).extras.refactoring_block.as_ref()?;
        Some((row.into(), block.header_location()))
    });
    pending.chain(former.into_iter().map(Some)).collect()
}

/// Locates the `removed` block for the resource that the data source at `reader` has replaced.
fn locate_removed_block(snapshot: &Snapshot, stack: StackId, reader: &Address) -> Option<Location> {
    let resource = Address {
        mode: Mode::Managed,
        ..reader.clone()
    };
    let tree = snapshot.stacks.get_lazy(stack)?.tree.as_ref()?;
    let blocks = tree.refactorings_of("removed", &resource);
    Some(blocks.last()?.header_location())
}

/// Lists the stacks that manage an object on a branch that is behind its base, and that therefore
/// gave it up in a newer commit.
fn list_merged_releases(snapshot: &Snapshot, key: &ObjectKey) -> Vec<(StackId, Location)> {
    let managers = snapshot.checkout().claims.managers_of(key);
    let stacks = (managers.iter()).filter_map(|it| snapshot.stacks.get_lazy(it.row().stack));
    stacks
        .filter_map(|stack| Some((stack.id, stack.location()?)))
        .collect()
}

/// Builds a finding at each block that hasn't been applied yet.
fn report(snapshot: &Snapshot, releases: &[Release]) -> Vec<Finding> {
    let parties = || releases.iter().map(|(party, _)| *party);
    let conflict = Conflict {
        subject: ConflictSubject::NoOwner,
        causes: parties().filter(|it| it.row().is_some()).collect(),
        harm: None,
        consumers: parties()
            .map(|party| AffectedConsumer::new(party, false))
            .collect(),
        timing: Timing::AfterApply,
    };
    let findings = releases.iter().filter_map(|(party, location)| {
        let noun = snapshot.noun(party.row()?);
        let others = || releases.iter().filter(|(other, _)| other != party);
        let stacks: Vec<_> = others().map(|(other, _)| other.stack).collect();
        let title = format!("No stack manages this {noun} after the next apply");
        let mut finding = CHECK
            .finding(location.clone(), title)
            .with_severity(Severity::Warning)
            .with_label(format!(
                "it is also given up by {}",
                describe_stacks(&stacks)
            ))
            .with_step(Add::Owner);
        finding.text.related = limit_related(others(), |(other, location)| {
            let verb = match other.row() {
                Some(_) => "gives it up too",
                None => "has already given it up",
            };
            RelatedLocation::new(format!("{} {verb}", other.stack), location.clone())
        });
        Some(finding.with_conflict(snapshot, &conflict, vec![*party]))
    });
    findings.collect()
}
