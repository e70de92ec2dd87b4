//! Finds the readers of an object whose block gets another address, but no `moved` block.
//!
//! ```hcl
//! resource "aws_sns_topic" "returns_v1" {  # It was "returns".
//!   name = "returns"
//! }
//! ```
//!
//! The apply destroys and creates the topic at the same time. Only luck leaves it to its readers.

use gantrycd_claims::{AffectedConsumer, RowRef, User, WeakUse, broken_readers};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{NewAddress, new_addresses};

use super::{FormerObject, ObjectChange};
use crate::harm::uses::users_of;
use crate::revision::OlderSnapshot;
use crate::revision::stack_edit::{to_affected_consumer, weaken};
use crate::snapshot::Snapshot;

pub(super) fn find_relabelled_objects(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    owner: StackId,
) -> Vec<FormerObject> {
    let mut found = Vec::new();
    for row in older.list_harmful_rows(reviewed, owner) {
        let consumers = list_consumers(reviewed, row);
        if !consumers.is_empty()
            && matches!(
                new_addresses(reviewed.stack(row)).get(&row.row),
                Some(NewAddress::Evident(_))
            )
        {
            found.push(FormerObject {
                owner,
                address: reviewed.address(row).into(),
                change_kind: ObjectChange::Relabelled(row),
                consumers,
                causes: Vec::new(),
            });
        }
    }
    found
}

/// Lists the data sources of other stacks that read the object. The list is empty if the
/// destruction harms a stack in any order, because that has its own finding and fix.
fn list_consumers(snapshot: &Snapshot, owner: RowRef) -> Vec<AffectedConsumer> {
    let mut readers = Vec::new();
    for user in users_of(snapshot, owner) {
        match user {
            User::Manager(row) | User::Content(row, _) if row.stack != owner.stack => {
                return Vec::new();
            }
            // The readers of other repositories are in an index of their own.
            User::Reader(reader) if reader.name.is_some() && !reader.party.stack.is_elsewhere() => {
                readers.push(reader)
            }
            _ => {}
        }
    }
    if broken_readers(&snapshot.claims, owner, &readers).is_some() {
        return Vec::new();
    }
    readers
        .iter()
        .filter_map(|reader| reader.party.row())
        .filter(|row| row.stack != owner.stack)
        .map(|row| {
            let consumer = to_affected_consumer(
                row.stack,
                snapshot.address(row).to_string(),
                snapshot.target_location(row),
            );
            weaken(consumer, WeakUse::Recreated)
        })
        .collect()
}
