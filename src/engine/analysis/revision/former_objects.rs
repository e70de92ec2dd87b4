//! Finds the consumers that an edit breaks even though the plans don't reveal it, by looking at the
//! objects and outputs that the edited stack had in the base revision.
//!
//! For example, a deleted resource may be in a module that isn't installed, its instances may be
//! unknown, or its generated ID may only appear in a consumer's state. The edit may also have been
//! applied already, which `applied_edits` handles. This module runs all of these searches and
//! collects their results as [`FormerObject`]s.

mod new_labels;
mod possible_duplicates;
mod recorded_users;
mod unplanned_blocks;

use std::cell::LazyCell;
use std::fmt;

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{
    AffectedConsumer, RowRef, WeakUse, find_owner_of_mismatched_read, list_ownerless_readers,
};
use gantrycd_identity::{Address, output_address};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use super::OlderSnapshot;
use super::former_outputs::find_former_outputs;
use super::unwritten_readers::add_state_only_readers;
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, to_affected_consumer, weaken};
use crate::snapshot::Snapshot;

/// An object or output in stack `owner` whose removal or change since the base revision affects
/// other stacks.
pub struct FormerObject {
    pub owner: StackId,
    pub address: FormerAddress,
    pub change_kind: ObjectChange,
    /// The affected consumers, of which there is at least one. They are identified by stack rather
    /// than by `RowId`, because assumed state renumbers a stack's resource instances.
    pub consumers: Vec<AffectedConsumer>,
    /// For `ObjectChange::Gone`, the source locations whose edit may have removed the object.
    /// Otherwise empty.
    pub causes: Vec<Location>,
}

/// What declared a [`FormerObject`] in the base revision.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum FormerAddress {
    /// The address of a resource or a module call.
    Block(ArcStr),
    /// The name of a root module output.
    Output(ArcStr),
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

/// What the edit does to a [`FormerObject`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ObjectChange {
    /// The owner's next apply removes the object or output.
    Leaving,
    /// The object's block remains, but gives it a different name.
    Renamed,
    /// The edit has been applied, and the object is no longer in the owner's state.
    Gone,
    /// The object has become a second match for a lookup that requires exactly one.
    SecondMatch,
    /// An already applied new value makes the consumers lose their own objects.
    NewValue,
    /// The next apply destroys this resource instance and recreates its object at a different
    /// address.
    Relabeled(RowRef),
}

/// Runs every search for former objects on each edited stack. `reviewed` is the current snapshot,
/// planned with all assumptions about the base revision.
pub(super) fn find_former_objects(older: &OlderSnapshot, reviewed: &Snapshot) -> Vec<FormerObject> {
    let mut found = Vec::new();
    let ownerless = LazyCell::new(|| list_ownerless_readers(&reviewed.claims));
    for (&owner, old) in &older.revision.edited {
        let new = older.current.stacks.lazy(owner);
        let edit = StackEdit {
            older,
            current: &older.current,
            old,
            new,
        };
        let mut by_change_kind = Vec::new();
        let mut leaving = find_former_outputs(older, reviewed, owner);
        if new.state.is_none() && older.lacks_state(Versions { old, new }) {
            let mut renamed = ConsumersByAddress::new();
            edit.add_unplanned_users(&mut leaving, &mut renamed);
            by_change_kind.push((ObjectChange::Renamed, renamed));
            edit.add_recorded_readers(&ownerless, &mut leaving);
        } else if reviewed.stacks.lazy(owner).local_state().is_some() && old.has_same_state(new) {
            by_change_kind = edit.find_applied_breaks(reviewed, &ownerless);
        }
        edit.add_possible_duplicates(reviewed, &mut leaving);
        add_state_only_readers(older, reviewed, owner, &mut leaving);
        by_change_kind.push((ObjectChange::Leaving, leaving));
        for (change_kind, objects) in by_change_kind {
            for (address, consumers) in objects.into_iter().filter(|(_, it)| !it.is_empty()) {
                found.push(FormerObject {
                    owner,
                    causes: match (change_kind, &address) {
                        (ObjectChange::Gone, FormerAddress::Block(block)) => {
                            edit.locate_causes(block)
                        }
                        _ => Vec::new(),
                    },
                    address,
                    change_kind,
                    consumers,
                });
            }
        }
        found.extend(find_misnamed_objects(older, reviewed, owner));
        found.extend(new_labels::find_relabeled_objects(older, reviewed, owner));
    }
    found
}

/// Finds the removed objects whose data source in stack `reader` was edited to look up a name that
/// no stack declares. This suggests that the two edits don't match.
fn find_misnamed_objects(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    reader: StackId,
) -> Vec<FormerObject> {
    let mut found = Vec::new();
    for read in &reviewed.claims.facts(reader).new_reads {
        if let Some(owner) = find_owner_of_mismatched_read(&reviewed.claims, reader, read)
            && older.revision.edits(owner.stack)
        {
            let consumer = to_affected_consumer(
                reader,
                read.to_string(),
                reviewed.read_location(reader, read),
            );
            found.push(FormerObject {
                owner: owner.stack,
                address: reviewed.planned_address(owner).into(),
                change_kind: ObjectChange::Leaving,
                causes: Vec::new(),
                consumers: vec![weaken(consumer, WeakUse::OtherName)],
            });
        }
    }
    found
}

/// Returns the base revision's objects whose consumers are affected in a way that the plans don't
/// reveal. The list is empty unless the snapshot is being compared with a base revision.
pub fn former_objects(snapshot: &Snapshot) -> &[FormerObject] {
    snapshot
        .query_cache
        .get::<Vec<FormerObject>>()
        .map_or(&[], Vec::as_slice)
}
