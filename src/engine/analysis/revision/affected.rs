//! Collects the consumers that a change affects in a way that no plan reveals, for example because
//! state is missing or the change has already been applied.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use arcstr::ArcStr;
use gantrycd_base::text::{quote, with_article};
use gantrycd_claims::{AffectedConsumer, HarmUncertainty, RowRef, WeakUse};
use gantrycd_identity::{Address, object_noun, output_address};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::snapshot::Snapshot;

/// The affected consumers of each object or output, grouped by its stack and what happens to it.
#[derive(Default)]
pub(super) struct Affected(
    pub BTreeMap<(StackId, ObjectChange), BTreeMap<FormerAddress, Vec<AffectedConsumer>>>,
);

impl Affected {
    pub(super) fn add(
        &mut self,
        owner: StackId,
        change: ObjectChange,
        address: impl Into<FormerAddress>,
        consumer: AffectedConsumer,
    ) {
        let objects = self.0.entry((owner, change)).or_default();
        objects.entry(address.into()).or_default().push(consumer);
    }

    /// Lists the stacks that need an object which is gone from stack `owner`.
    pub(super) fn list_gone(&self, owner: StackId) -> BTreeSet<StackId> {
        let objects = self.0.get(&(owner, ObjectChange::Gone)).into_iter();
        let consumers = objects.flat_map(|it| it.values().flatten());
        consumers.map(|it| it.party.stack).collect()
    }
}

/// What declared an object or output in the base revision.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum FormerAddress {
    /// The address of a resource or a module call.
    Block(ArcStr),
    /// The name of a root module output.
    Output(ArcStr),
}

impl FormerAddress {
    /// Describes the object or output within a sentence, such as "a queue".
    pub fn describe(&self) -> String {
        match self {
            Self::Output(name) => format!("the output {}", quote(name)),
            Self::Block(block) => match Address::parse(block) {
                Some(resource) => with_article(object_noun(&resource.resource_type)),
                None => "an object".to_owned(),
            },
        }
    }
}

impl From<&Address> for FormerAddress {
    fn from(address: &Address) -> Self {
        Self::Block(address.to_string().into())
    }
}

impl fmt::Display for FormerAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Block(address) => f.write_str(address),
            Self::Output(name) => f.write_str(&output_address(name)),
        }
    }
}

/// What the edit does to an object or output.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ObjectChange {
    /// The owner's next apply removes the object or output.
    Leaving,
    /// The object's block remains, but gives it a different name.
    Renamed,
    /// The edit has been applied, and the object is no longer in the owner's state.
    Gone,
    /// The owner's directory is deleted, so nothing manages the object anymore.
    StackDeleted,
    /// The object has become a second match for a lookup that requires exactly one.
    SecondMatch,
    /// An already applied new value makes the consumers lose their own objects.
    NewValue,
    /// The next apply destroys this resource instance and recreates its object at a different
    /// address.
    Relabeled(RowRef),
}

pub(super) fn for_row(snapshot: &Snapshot, row: RowRef) -> AffectedConsumer {
    let address = snapshot.planned_address(row).to_string();
    to_affected_consumer(row.stack, address, snapshot.target_location(row))
}

pub(super) fn to_affected_consumer(
    stack: StackId,
    block: impl Into<ArcStr>,
    location: Option<Location>,
) -> AffectedConsumer {
    AffectedConsumer {
        part: Some(block.into()),
        location,
        ..AffectedConsumer::new(stack, false)
    }
}

/// Marks a consumer as uncertain for the given reason, so that it warrants a note rather than a
/// warning.
pub(super) fn weaken(consumer: AffectedConsumer, reason: WeakUse) -> AffectedConsumer {
    AffectedConsumer {
        uncertainty: Some(HarmUncertainty::Weak(reason)),
        ..consumer
    }
}
