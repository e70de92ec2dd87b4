//! Lists the rows and data sources that use an object or a key, whether or not they are harmed.

use crate::engine::plan::{NewRead, ScopeKey, UniqueName, overlap_uses_of_row};
use crate::identity::overlap::{OverlapKey, OverlapRole};
use crate::identity::{Address, IdHash};
use crate::inputs::project::StackId;

use super::{ClaimIndex, ObjectKey, RowRef, StackFacts};

/// The id of an object that a stack manages, now or after its next apply.
pub(crate) struct ManagedId<'a> {
    pub stack: StackId,
    pub address: &'a Address,
    pub id: &'a str,
    /// The setting that would give the unknown part of the id.
    pub missing_scope: Option<&'a ScopeKey>,
}

impl StackFacts {
    pub(crate) fn managed_ids(&self) -> impl Iterator<Item = ManagedId<'_>> {
        let objects = self.objects.select(|key| !key.is_reader);
        let known = objects.map(|object| (&object.address, &object.id, None));
        let unscoped = self.unscoped_names.iter().filter_map(|it| match &it.name {
            UniqueName::Id { id, .. } => Some((&it.address, id, Some(&it.key))),
            UniqueName::Slot(_) => None,
        });
        (known.chain(unscoped)).map(|(address, id, missing_scope)| ManagedId {
            stack: self.id,
            address,
            id,
            missing_scope,
        })
    }
}

impl ClaimIndex {
    pub(crate) fn managed_ids(&self) -> impl Iterator<Item = ManagedId<'_>> {
        self.all_facts().flat_map(StackFacts::managed_ids)
    }

    /// The rows that manage or read an object.
    pub(crate) fn rows_with_object(&self, key: &ObjectKey) -> Vec<RowRef> {
        let uses = self.object_uses(key);
        let managers = uses.managers.iter().map(|manager| manager.row());
        let readers = uses.readers.iter().map(|reader| reader.row());
        managers.chain(readers).collect()
    }

    /// The rows that have a role in a slot, a list or a parent.
    pub(crate) fn rows_with_key(&self, key: OverlapKey) -> impl Iterator<Item = RowRef> {
        self.key_users(key).map(|user| user.row())
    }

    /// Whether another stack manages, reads or uses the object of a row, or has contents in it.
    pub(crate) fn is_needed_by_others(&self, owner: RowRef) -> bool {
        let facts = self.facts(owner.stack);
        let is_other = |row: RowRef| !self.facts(row.stack).state.is_same(&facts.state);
        let mut ids = facts.ids.owned.ids_of_row(owner.row);
        let uses = overlap_uses_of_row(&facts.overlap_uses, owner.row).iter();
        let mut parents = uses.filter(|used| used.role() == OverlapRole::Parent);
        let has_other_content = |key| {
            let mut users = self.key_users(key);
            users.any(|user| user.used.role() == OverlapRole::Content && is_other(user.row()))
        };
        ids.any(|id| self.mentions_of(owner, id).next().is_some())
            || self.object_keys(owner).any(|key| {
                self.rows_with_object(&key).into_iter().any(is_other)
                    || !self.new_readers(&key).is_empty()
            })
            || self.searches_of(owner).next().is_some()
            || parents.any(|parent| has_other_content(parent.key))
    }

    /// Whether any row mentions an id.
    pub(crate) fn is_mentioned(&self, id: IdHash) -> bool {
        let mut entries = self.id_entries.with_hash(id.into()).iter();
        entries.any(|entry| entry.is_reader)
    }

    /// The data sources that ask for an object which they have not read before.
    pub(crate) fn new_reads(&self) -> impl Iterator<Item = (StackId, &NewRead)> {
        self.all_facts()
            .flat_map(|facts| facts.new_reads.iter().map(|read| (facts.id, read)))
    }
}
