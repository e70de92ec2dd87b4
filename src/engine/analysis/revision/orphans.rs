//! Finds the blocks that need an object whose stack was deleted.
//!
//! ```hcl
//! # registry: the change deletes the whole directory.
//! resource "aws_ecr_repository" "web" { name = "web" }
//!
//! # app
//! data "aws_ecr_repository" "web" { name = "web" }
//! ```
//!
//! No plan shows a loss, because a deleted stack has no next apply. But `app` needs a repository
//! that no stack manages, and fails as soon as that is destroyed.

use std::collections::BTreeMap;

use gantrycd_claims::{
    AffectedConsumer, HarmUncertainty, ObjectKey, RowRef, User, object_of, users_of,
};
use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_language::eval::Location;
use gantrycd_plan::uses::find_search;
use gantrycd_plan::{GapReason, NewRead, Stack, Uncertainty};

use crate::harm::uses::{IdUsers, configured_uses};
use crate::model::OrphanedUse;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

/// An object that a stack of the older revision manages.
pub(super) struct OlderObject<'a> {
    /// The older id of the stack.
    pub owner: StackId,
    /// `None` if its ID is unknown.
    pub row: Option<RowId>,
    pub address: &'a Address,
    pub key: ObjectKey,
}

impl<'a> OlderObject<'a> {
    /// The objects with a known ID that a stack has after its apply.
    fn list(stack: &'a Stack) -> impl Iterator<Item = Self> {
        let rows = stack.rows.unpack_all().iter_enumerated();
        rows.filter_map(|(id, row)| {
            Some(Self {
                owner: stack.id,
                row: Some(id),
                address: row.planned_address(),
                key: ObjectKey::new(&row.address, row.planned_claim()?),
            })
        })
    }

    /// Lists the users of the object in today's workspace.
    pub(super) fn find_users<'s>(
        &self,
        older: &'s Snapshot,
        current: &'s Snapshot,
    ) -> Vec<User<'s>> {
        let Some(row) = self.row else {
            return Vec::new();
        };
        let object = object_of(
            &older.claims,
            RowRef {
                stack: self.owner,
                row,
            },
        );
        let object = object.with_key(Some(self.key.clone()));
        let object = object.with_declared_names(configured_uses(older));
        users_of(&current.claims, &object, configured_uses(current))
    }
}

/// Lists the blocks that need an object of a deleted stack, sorted by user and address.
pub(super) fn find_orphaned_uses(
    revision: &Revision,
    older: &Snapshot,
    current: &Snapshot,
) -> Vec<OrphanedUse> {
    let mut found = BTreeMap::new();
    for object in revision
        .deleted_stacks()
        .flat_map(|id| OlderObject::list(older.stacks.plan(id)))
    {
        let is_declared_elsewhere = revision.has_new_block(&object);
        for used in find_uses(current, &object, object.find_users(older, current)) {
            // A reader asks for a name, whereas the move of the block decides about the id.
            if used.is_read || !is_declared_elsewhere {
                found
                    .entry((used.user, used.address.clone(), used.owner))
                    .or_insert(used);
            }
        }
    }
    found.into_values().collect()
}

/// The deleted stacks that lack a state, and whose configuration does not show all their objects.
pub(super) fn find_stacks_without_ids(revision: &Revision, older: &Snapshot) -> Vec<StackId> {
    let mut deleted: Vec<_> = revision.deleted_stacks().collect();
    deleted.retain(|id| {
        let stack = older.stacks.lazy(*id);
        let mut gaps = stack.outline.coverage.gaps.iter();
        stack.state.is_none()
            && stack.completeness.is_deployed()
            && revision.relocated_stacks(*id).is_empty()
            && gaps.any(|(reason, _)| *reason != GapReason::UnsupportedProvider)
    });
    deleted
}

impl Revision {
    /// Whether another stack has got the block of a deleted stack's object.
    fn has_new_block(&self, object: &OlderObject) -> bool {
        let pasted = self
            .pasted
            .iter()
            .filter(|((old, _), _)| *old == object.owner);
        let mut blocks = pasted.flat_map(|(_, blocks)| blocks);
        !self.relocated_stacks(object.owner).is_empty()
            || blocks.any(|it| it.find_new_address(object.address).is_some())
    }
}

/// Lists the blocks that still need an older object, the readers first. The list is empty if
/// another stack manages the object.
#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn find_uses(
    current: &Snapshot,
    object: &OlderObject,
    users: Vec<User>,
) -> Vec<OrphanedUse> {
    let to_use = |row, is_read, uncertainty| {
        OrphanedUse::for_row(current, object, row, is_read, uncertainty)
    };
    let mut found = Vec::new();
    let mut contents = Vec::new();
    let mut ids = IdUsers::new(current, None, &object.key.resource_type, &object.key.id);
    for user in users {
        match user {
            User::Manager(row) if current.row(row).planned_claim().is_some() => return Vec::new(),
            User::Manager(_) | User::IgnoredManager(_) => {}
            User::Reader(reader) => match (reader.party.row(), reader.new_read, reader.name) {
                (Some(row), _, Some(name)) => found.extend(to_use(row, true, name.uncertainty)),
                (_, Some(read), _) => {
                    found.extend(OrphanedUse::for_read(
                        current,
                        object,
                        reader.party.stack,
                        read,
                    ));
                }
                _ => {}
            },
            // Another object may match too, so it is unknown whether the plan fails.
            User::Search(row) => {
                if let Some(search) = find_search(current.stack(row), row.row) {
                    found.extend(to_use(row, false, search.uncertainty));
                }
            }
            User::Mention(row, used, confidence) => ids.add_mention(row, used, confidence),
            User::Argument(party, argument, confidence) => {
                ids.add_argument(party, argument, confidence)
            }
            User::Content(row, used) if used.stays() => {
                contents.extend(to_use(row, false, used.uncertainty.as_deref().cloned()));
            }
            User::Content(..) => {}
        }
    }
    if !ResourceType::find(&object.key.resource_type).users_survive {
        let staying = ids.finish().staying;
        let harmed = staying.into_iter().filter(AffectedConsumer::is_harmed);
        found.extend(harmed.filter_map(|consumer| OrphanedUse::for_id(current, object, consumer)));
    }
    found.append(&mut contents);
    // The change may delete the user too, and leave only its stored state.
    found.retain(|used| current.stacks.lazy(used.user).tree.is_some());
    found
}

impl OrphanedUse {
    fn at(object: &OlderObject, user: StackId, address: String, location: Location) -> Self {
        Self {
            user,
            address,
            location,
            owner: object.owner,
            object: object.key.clone(),
            is_read: false,
            uncertainty: None,
        }
    }

    fn for_row(
        current: &Snapshot,
        object: &OlderObject,
        row: RowRef,
        is_read: bool,
        uncertainty: Option<Uncertainty>,
    ) -> Option<Self> {
        let address = current.planned_address(row).to_string();
        Some(Self {
            is_read,
            uncertainty,
            ..Self::at(object, row.stack, address, current.target_location(row)?)
        })
    }

    fn for_read(
        current: &Snapshot,
        object: &OlderObject,
        user: StackId,
        read: &NewRead,
    ) -> Option<Self> {
        Some(Self {
            is_read: true,
            uncertainty: read.uncertainty.clone(),
            ..Self::at(
                object,
                user,
                read.to_string(),
                current.read_location(user, read)?,
            )
        })
    }

    fn for_id(
        current: &Snapshot,
        object: &OlderObject,
        consumer: AffectedConsumer,
    ) -> Option<Self> {
        let address = match consumer.party.row() {
            Some(row) => current.planned_address(row).to_string(),
            // A reader by rule has this address too, and is listed once.
            None if consumer.is_read => consumer.part?.rsplit_once('.')?.0.to_owned(),
            None => consumer.part?.to_string(),
        };
        let location = consumer
            .location
            .or_else(|| current.target_location(consumer.party))?;
        let mut used = Self::at(object, consumer.party.stack, address, location);
        if let Some(HarmUncertainty::Use(uncertainty)) = consumer.uncertainty {
            used.uncertainty = Some(uncertainty);
        }
        Some(used)
    }
}
