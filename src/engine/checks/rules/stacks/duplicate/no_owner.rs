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
//! Once that one has been applied, its state no longer says what it gave up, which leaves three
//! kinds of evidence:
//!
//! - It has both of the blocks above.
//! - It reads the object, and so does the stack that is about to give it up. Each thus relies on
//!   someone else to manage it.
//! - It still has the resource on the user's branch, which is behind its base.

use std::collections::BTreeMap;

use gantrycd_analysis::{Snapshot, adds_resource};
use gantrycd_base::text::describe_stacks;
use gantrycd_claims::{
    AffectedConsumer, Conflict, ConflictSubject, ObjectKey, ReleasedObject, RowOrStack, RowRef,
    Timing, find_released, list_released,
};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::model::steps::Add;
use crate::model::{Finding, RelatedLocation, Severity, limit_related};
use crate::rules::stacks::duplicate_identity::CHECK;

pub(crate) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let with_blocks = snapshot.stacks.iter_lazy().filter(|stack| {
        (stack.tree.as_ref()).is_some_and(|it| it.refactoring_blocks("removed").next().is_some())
    });
    let was_resource =
        |stack, reader: &Address| locate_removed_block(snapshot, stack, reader).is_some();
    let objects = list_released(&snapshot.claims, with_blocks.map(|it| it.id), was_resource);
    let releases = objects.iter().filter_map(|it| list_releases(snapshot, it));
    releases.flat_map(|it| report(snapshot, &it)).collect()
}

/// Whether [`check`] reports an object.
pub(super) fn has_no_owner(snapshot: &Snapshot, key: &ObjectKey) -> bool {
    find_released(&snapshot.claims, key).is_some_and(|it| list_releases(snapshot, &it).is_some())
}

/// One stack's part in leaving an object without an owner.
struct Release {
    party: RowOrStack,
    location: Location,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// The stack has a `removed` block that it has yet to apply.
    Pending,
    /// The stack has applied its `removed` block.
    Applied,
    /// The stack has no `removed` block, but may have had one.
    Inferred,
}

/// Lists the stacks that give an object up. Returns `None` unless there are several, and no other
/// repository manages it.
fn list_releases(snapshot: &Snapshot, object: &ReleasedObject) -> Option<Vec<Release>> {
    // An authoritative list needs no owner. Whoever kept it would remove the others' entries.
    let is_list = |row: &RowRef| OverlapType::is_only_list(&snapshot.address(*row).resource_type);
    if object.managers.iter().any(is_list) {
        return None;
    }
    if let Some((key, claims)) = object.key.as_ref().zip(snapshot.claims_elsewhere())
        && (claims.managers_of(key).iter()).any(|it| it.row().stack.is_elsewhere())
    {
        return None;
    }
    // A resource that takes the place of a data source is the start of a move if the change adds it.
    // If it was there before, its stack has given the object up on another branch.
    let is_older = |row: &RowRef| {
        snapshot.revision.is_some() && !adds_resource(snapshot, row.stack, snapshot.address(*row))
    };
    if !object.creators.iter().all(is_older) {
        return None;
    }
    let mut releases = BTreeMap::new();
    let mut add = |party: RowOrStack, location: Option<Location>, stage| {
        if let Some(location) = location {
            releases.entry(party.stack).or_insert(Release {
                party,
                location,
                stage,
            });
        }
    };
    for &row in &object.managers {
        let block = snapshot.row(row).extras.refactoring_block.as_ref()?;
        add(row.into(), Some(block.header_location()), Stage::Pending);
    }
    for &(party, reader) in &object.readers {
        add(
            party,
            locate_removed_block(snapshot, party.stack, reader),
            Stage::Applied,
        );
    }
    let locate = |stack| snapshot.stacks.get_lazy(stack)?.location();
    if (object.managers.iter())
        .any(|row| has_data_source(snapshot, row.stack, snapshot.address(*row)))
    {
        for &(party, _) in &object.readers {
            let block = party.row().and_then(|row| snapshot.location(row));
            add(
                party,
                block.or_else(|| locate(party.stack)),
                Stage::Inferred,
            );
        }
    }
    if let Some(key) = object.key.as_ref().filter(|_| !object.managers.is_empty()) {
        for manager in snapshot.checkout().claims.managers_of(key) {
            let stack = manager.row().stack;
            add(stack.into(), locate(stack), Stage::Inferred);
        }
    }
    (releases.len() > 1).then(|| releases.into_values().collect())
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

/// Whether a data source of the same name has replaced `resource`.
fn has_data_source(snapshot: &Snapshot, stack: StackId, resource: &Address) -> bool {
    let reader = Address {
        mode: Mode::Data,
        ..resource.clone()
    };
    let tree = snapshot.stacks.lazy(stack).tree.as_ref();
    tree.is_some_and(|it| it.find_resource(&reader).is_some())
}

/// Builds a finding at each `removed` block that is pending, or at all of them if none is.
fn report(snapshot: &Snapshot, releases: &[Release]) -> Vec<Finding> {
    let is_pending = releases.iter().any(|it| it.stage == Stage::Pending);
    let stage = if is_pending {
        Stage::Pending
    } else {
        Stage::Applied
    };
    let causes = || releases.iter().filter(|it| it.stage == stage);
    let conflict = Conflict {
        subject: ConflictSubject::NoOwner,
        causes: causes().map(|it| it.party).collect(),
        harm: None,
        consumers: (releases.iter())
            .map(|it| AffectedConsumer::new(it.party, false))
            .collect(),
        timing: Timing::AfterApply,
    };
    let findings = causes().filter_map(|own| {
        let noun = snapshot.noun(own.party.row()?);
        let others = || releases.iter().filter(|it| it.party != own.party);
        let stacks: Vec<_> = others().map(|it| it.party.stack).collect();
        let when = if is_pending {
            "after the next apply"
        } else {
            "any more"
        };
        let mut finding = CHECK
            .finding(
                own.location.clone(),
                format!("No stack manages this {noun} {when}"),
            )
            .with_severity(Severity::Warning)
            .with_label(format!(
                "it isn't kept by {} either",
                describe_stacks(&stacks)
            ))
            .with_step(Add::Owner { is_pending });
        finding.text.related = limit_related(others(), |other| {
            let verb = match other.stage {
                Stage::Pending => "gives it up too",
                Stage::Applied => "has already given it up",
                Stage::Inferred => "doesn't manage it",
            };
            RelatedLocation::new(
                format!("{} {verb}", other.party.stack),
                other.location.clone(),
            )
        });
        Some(finding.with_conflict(snapshot, &conflict, vec![own.party]))
    });
    findings.collect()
}
