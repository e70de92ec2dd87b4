//! Finds the data sources in other stacks that read an object whose resource is renamed without a
//! `moved` block.
//!
//! ```hcl
//! resource "aws_sns_topic" "returns_v1" {  # renamed from "returns"
//!   name = "returns"
//! }
//! ```
//!
//! Terraform destroys the old resource and creates the new one in no particular order. Both refer
//! to the same topic, so whether it still exists for its consumers afterward is a matter of luck.

use gantrycd_claims::{AffectedConsumer, RowRef, User, WeakUse, broken_readers};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{NewAddress, new_addresses};

use super::{FormerObject, ObjectChange};
use crate::harm::uses::users_of;
use crate::revision::OlderSnapshot;
use crate::revision::stack_edit::{to_affected_consumer, weaken};
use crate::snapshot::Snapshot;

pub(super) fn find_relabeled_objects(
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
                Some(NewAddress::Evident(_) | NewAddress::Unmovable)
            )
        {
            found.push(FormerObject {
                owner,
                address: reviewed.address(row).into(),
                change_kind: ObjectChange::Relabeled(row),
                consumers,
                causes: Vec::new(),
            });
        }
    }
    found
}

/// Lists the data sources in other stacks that read the object managed by `owner`. Returns an empty
/// list if destroying the object affects another stack regardless of the order, because that case
/// has its own finding and fix.
fn list_consumers(snapshot: &Snapshot, owner: RowRef) -> Vec<AffectedConsumer> {
    let mut readers = Vec::new();
    for user in users_of(snapshot, owner) {
        match user {
            User::Manager(row) | User::Content(row, _) if row.stack != owner.stack => {
                return Vec::new();
            }
            // Consumers in other repositories are kept in a separate index.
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
