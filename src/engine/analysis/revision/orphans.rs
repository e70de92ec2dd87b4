//! Finds the blocks that still depend on an object whose entire stack was deleted since the base
//! revision.
//!
//! ```hcl
//! # registry: the change deletes the whole directory.
//! resource "aws_ecr_repository" "web" { name = "web" }
//!
//! # app
//! data "aws_ecr_repository" "web" { name = "web" }
//! ```
//!
//! A deleted stack has no next apply, so no plan shows the object being removed. However, `app`
//! depends on a repository that no stack manages anymore, and will fail as soon as someone destroys
//! it.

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

/// An object that a stack managed in the base revision.
pub(super) struct OlderObject<'a> {
    /// The managing stack's ID in the base revision.
    pub owner: StackId,
    /// The resource instance that managed the object, or `None` if the object's ID is unknown.
    pub row: Option<RowId>,
    pub address: &'a Address,
    pub key: ObjectKey,
}

impl<'a> OlderObject<'a> {
    /// Lists the objects that `stack` manages once it is applied, leaving out those with an unknown
    /// ID.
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

    /// Lists everything in the current workspace that depends on the object.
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

/// Lists the blocks that depend on an object from a deleted stack, sorted by consumer stack and
/// address.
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
            // If the resource has moved to another stack, the move determines whether its ID stays
            // valid. A data source looks the object up by name, so it is listed either way.
            if used.is_read || !is_declared_elsewhere {
                found
                    .entry((used.user, used.address.clone(), used.owner))
                    .or_insert(used);
            }
        }
    }
    found.into_values().collect()
}

/// Lists the deleted stacks that have no state and whose configuration doesn't reveal all of their
/// object IDs, so that some of their consumers can't be found.
pub(super) fn find_deleted_stacks_with_unknown_ids(
    revision: &Revision,
    older: &Snapshot,
) -> Vec<StackId> {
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
    /// Whether the resource that managed a deleted stack's object lives on in another stack,
    /// because the block was pasted there or the whole stack was relocated.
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

/// Lists the blocks among `users` that still depend on an object from the base revision, starting
/// with data sources. Returns an empty list if a current stack manages the object.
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
            // The lookup may match another object too, so we can't tell whether its plan fails.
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
    // The change may have deleted the consumer too, leaving only its cached state.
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
            // Strip the argument name, so that a data source that was also found by its identity
            // has the same address and is only listed once.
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
