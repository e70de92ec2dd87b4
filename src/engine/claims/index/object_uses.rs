//! Finds everything that manages or reads a given object, across all stacks. Duplicate detection
//! and the search for broken data sources both start here.
//!
//! For a bucket, the *managers* (or *claimants*) are the instances of `resource "aws_s3_bucket"`
//! with its identity, and the *readers* are the matching instances of `data "aws_s3_bucket"`. The
//! index only stores hashes, so every match is confirmed against the stack's facts.

use gantrycd_identity::{Address, Server};

use crate::index::ClaimIndex;
use crate::index::facts::{Manager, ObjectReader, ObjectUse, StackFacts, UseRole};
use crate::index::keys::KeyKind;
use crate::index::packed_uses::PackedUses;
use crate::index::table::{ClaimEntry, object_hash};
use crate::model::{Duplicate, Harm, ObjectKey, RowRef, Timing, Usage, harm};

/// The resource instances that use one object. Both lists are sorted by stack and row.
#[derive(Default)]
pub(crate) struct ObjectUses<'a> {
    /// The managing resources, including those that the next apply creates or imports.
    pub(crate) managers: Vec<ObjectUser<'a, &'a Manager>>,
    pub(crate) readers: Vec<ObjectUser<'a, &'a ObjectReader>>,
}

/// One use of an object, together with the facts of the stack it belongs to.
#[derive(Clone, Copy)]
pub struct ObjectUser<'a, Role> {
    pub(crate) stack: &'a StackFacts,
    pub(crate) object: &'a ObjectUse,
    pub(crate) role: Role,
}

pub(crate) type Claimant<'a> = ObjectUser<'a, &'a Manager>;

impl<Role> ObjectUser<'_, Role> {
    pub fn row(&self) -> RowRef {
        RowRef {
            stack: self.stack.id,
            row: self.object.row,
        }
    }
}

impl<'a> Claimant<'a> {
    /// Returns the API server that hosts the object. An ID declared in a tag refers to the same
    /// object on every server, so the result is `Unknown` unless the ID came from the provider.
    pub(crate) fn server(&self) -> &'a Server {
        if self.role.has_provider_id {
            self.stack.servers.get(self.object.row)
        } else {
            &Server::Unknown
        }
    }

    /// Returns how this resource's next apply affects other resources that manage the same object.
    pub(crate) fn harm_for_managers(&self) -> Option<Harm> {
        let on_conflict = self.role.on_conflict;
        harm(self.role.action, Usage::Manages { on_conflict })
    }
}

/// All resource instances that manage or read an ID, regardless of realm and type. Each list is
/// sorted by stack and row.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct IdentityMatches {
    /// Resources that already manage the ID in their state.
    pub recorded: Vec<RowRef>,
    /// Resources that only start managing the ID with the next apply, including those in stacks
    /// that may never be deployed.
    pub planned: Vec<RowRef>,
    /// Data sources that read the ID.
    pub readers: Vec<RowRef>,
}

impl ClaimIndex {
    /// Returns the uses of `id` among the rows in `entries`.
    fn uses_of_id(
        &self,
        id: &str,
        entries: impl IntoIterator<Item = ClaimEntry>,
    ) -> impl Iterator<Item = (&StackFacts, &ObjectUse)> {
        let uses = entries.into_iter().flat_map(|entry| {
            let stack = self.facts(entry.stack);
            stack
                .uses_of_row(entry.row)
                .iter()
                .map(move |object| (stack, object))
        });
        uses.filter(move |(_, object)| object.id == id)
    }

    pub(crate) fn object_uses(&self, key: &ObjectKey) -> ObjectUses<'_> {
        self.collect_uses(key, self.entries_of(key))
    }

    /// Returns only the managers from [`Self::object_uses`], without spending time on the object's
    /// readers.
    pub fn managers_of(&self, key: &ObjectKey) -> Vec<Claimant<'_>> {
        let entries = self.entries_of(key);
        let managers = &entries[..entries.partition_point(|entry| !entry.is_reader)];
        self.collect_uses(key, managers).managers
    }

    /// Returns the resources that would manage an object, but are in stacks that may never be
    /// deployed.
    pub(crate) fn tentative_managers(&self, key: &ObjectKey) -> impl Iterator<Item = Claimant<'_>> {
        self.managers_in(key, |stack| &stack.tentative_objects)
    }

    /// Finds an object's managers in a list that [`Self::object_uses`] doesn't cover: the ignored
    /// or the tentative objects.
    pub(crate) fn managers_in(
        &self,
        key: &ObjectKey,
        list: fn(&StackFacts) -> &PackedUses,
    ) -> impl Iterator<Item = Claimant<'_>> {
        self.entries_of(key)
            .iter()
            .take_while(|entry| !entry.is_reader)
            .filter_map(move |entry| {
                let stack = self.facts(entry.stack);
                let object = list(stack).of_row(entry.row).first()?;
                match &object.role {
                    UseRole::Manager(role) if object.key() == *key => Some(Claimant {
                        stack,
                        object,
                        role,
                    }),
                    _ => None,
                }
            })
    }

    pub(crate) fn entries_of(&self, key: &ObjectKey) -> &[ClaimEntry] {
        let hash = object_hash(&key.id, key.realm.as_ref(), &key.resource_type);
        self.keys[KeyKind::Object].with_hash(hash)
    }

    fn collect_uses(&self, key: &ObjectKey, entries: &[ClaimEntry]) -> ObjectUses<'_> {
        let mut uses = ObjectUses::default();
        for (stack, object) in self.uses_of_id(&key.id, entries.iter().copied()) {
            if object.realm != key.realm || object.address.resource_type != key.resource_type {
                continue;
            }
            match &object.role {
                UseRole::Manager(role) => uses.managers.push(ObjectUser {
                    stack,
                    object,
                    role,
                }),
                UseRole::Reader(role) => uses.readers.push(ObjectUser {
                    stack,
                    object,
                    role,
                }),
            }
        }
        uses
    }

    /// Finds the resource instances that manage or read an ID.
    pub fn identity_matches(&self, id: &str) -> IdentityMatches {
        let mut matches = IdentityMatches::default();
        let mut previous = None;
        let mut entries = self.keys[KeyKind::Object].with_id(id).to_vec();
        entries.sort_by_key(|entry| (entry.stack, entry.row));
        entries.dedup_by_key(|entry| (entry.stack, entry.row));
        for entry in &entries {
            let tentative = self.facts(entry.stack).tentative_objects.of_row(entry.row);
            if tentative.iter().any(|object| object.id == id) {
                matches.planned.push(RowRef {
                    stack: entry.stack,
                    row: entry.row,
                });
            }
        }
        for (stack, object) in self.uses_of_id(id, entries) {
            let row = RowRef {
                stack: stack.id,
                row: object.row,
            };
            // A row that only changes its realm has two uses with this ID. Keep the first, which is
            // the recorded one.
            if previous.replace(row) == Some(row) {
                continue;
            }
            match object.role {
                UseRole::Manager(_) if object.timing.is_recorded() => matches.recorded.push(row),
                UseRole::Manager(_) => matches.planned.push(row),
                UseRole::Reader(_) => matches.readers.push(row),
            }
        }
        matches.planned.sort_unstable();
        matches
    }

    /// Returns a resource instance's address, or `None` if it neither manages nor reads an object
    /// with an identity.
    pub fn address(&self, row: RowRef) -> Option<&Address> {
        Some(&self.facts(row.stack).uses_of_row(row.row).first()?.address)
    }

    /// Returns the duplicates among the objects that a resource instance manages, each with the
    /// period during which the instance manages it.
    pub fn duplicates_of_row(&self, row: RowRef) -> impl Iterator<Item = (&Duplicate, Timing)> {
        let facts = self.facts(row.stack);
        let objects = &facts.objects;
        let claims = objects.keys_of(row.row).iter().filter(|key| !key.is_reader);
        let certain = claims.filter_map(|key| {
            let group = self.duplicates.get(&objects.unpack(key).key())?;
            Some((&**group, key.timing))
        });
        let tentative = facts
            .tentative_objects
            .of_row(row.row)
            .iter()
            .filter_map(|object| {
                let group = self.duplicates.get(&object.key())?;
                Some((group.with_tentative_claims()?, object.timing))
            });
        certain.chain(tentative)
    }

    /// Returns the objects that a resource instance uses, both now and after the next apply.
    pub fn object_keys(&self, row: RowRef) -> impl Iterator<Item = ObjectKey> {
        let objects = &self.facts(row.stack).objects;
        (objects.keys_of(row.row).iter()).map(|key| objects.unpack(key).key())
    }
}
