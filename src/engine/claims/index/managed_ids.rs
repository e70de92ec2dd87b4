//! Lists the IDs that stacks manage and the objects they read, for comparison with the base
//! revision.
//!
//! For example, `check --since` uses these queries to find out whether any stack still manages or
//! reads a bucket whose block was deleted.

use gantrycd_identity::Address;
use gantrycd_plan::ScopeKey;

use crate::index::ClaimIndex;
use crate::index::facts::StackFacts;
use crate::model::{ObjectKey, RowRef};

/// The ID of an object that a stack manages, either now or after its next apply.
pub struct ManagedId<'a> {
    pub address: &'a Address,
    pub id: &'a str,
    /// If the account or project part of the ID is unknown, the entry in the `scopes` setting that
    /// would supply it.
    pub missing_scope: Option<&'a ScopeKey>,
}

impl StackFacts {
    pub fn managed_ids(&self) -> impl Iterator<Item = ManagedId<'_>> {
        let objects = self.objects.select(|key| !key.is_reader);
        let known = objects.map(|object| (&object.address, &object.id, None));
        let unscoped = (self.unscoped_names.iter())
            .filter(|it| !self.is_tentative && !it.has_unset_location)
            .filter_map(|it| Some((&it.address, it.id.as_ref()?, it.missing_scope.as_ref())));
        (known.chain(unscoped)).map(|(address, id, missing_scope)| ManagedId {
            address,
            id,
            missing_scope,
        })
    }
}

impl ClaimIndex {
    /// Returns the resource instances that manage or read an object.
    pub fn rows_with_object(&self, key: &ObjectKey) -> Vec<RowRef> {
        let uses = self.object_uses(key);
        let managers = uses.managers.iter().map(|manager| manager.row());
        let readers = uses.readers.iter().map(|reader| reader.row());
        managers.chain(readers).collect()
    }
}
