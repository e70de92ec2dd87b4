//! Records the names that must be unique within a *scope* (an account, project or subscription),
//! such as the name of an IAM role.
//!
//! If a new resource's account is unknown, we can't build its ID and so can't prove a duplicate.
//! Its name is kept as an [`UnscopedName`] instead, which `managers::unknown_scopes` compares with
//! the names in other stacks to report possible collisions. [`ScopedNames`] speeds up that search.

use std::hash::{BuildHasher, Hash};

use gantrycd_identity::Address;
use gantrycd_identity::partial_id::last_name;
use gantrycd_inputs::project::{ResourceId, is_editable};
use gantrycd_plan::{OverlapUse, ScopeKey, Stack, UniqueName};
use rustc_hash::FxBuildHasher;
use serde::{Deserialize, Serialize};

use crate::index::facts::{ObjectUse, StackFacts};

/// A new resource's unique name, which is fully known apart from its scope.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct UnscopedName {
    pub(crate) name: UniqueName,
    pub(crate) address: Address,
    pub(crate) key: ScopeKey,
    pub(crate) is_tentative: bool,
    pub(crate) has_unset_location: bool,
    /// Whether the resource is in a downloaded module whose call has an ignore comment.
    pub(crate) is_ignored: bool,
}

impl UnscopedName {
    pub(crate) fn list(stack: &Stack) -> Box<[Self]> {
        let names = stack
            .new_names
            .iter()
            .chain(&stack.tentative_names)
            .filter(|new| new.lacks_only_scope);
        let names = names.filter_map(|new| {
            Some(Self {
                key: new.missing_scope.clone()?,
                name: new.name.clone(),
                address: new.address.clone(),
                is_tentative: stack.completeness.is_tentative(),
                has_unset_location: new.has_unset_location,
                is_ignored: is_ignored_at_call(stack, new.block),
            })
        });
        names.collect()
    }
}

fn is_ignored_at_call(stack: &Stack, block: ResourceId) -> bool {
    let nodes = stack
        .tree
        .iter()
        .flat_map(|tree| tree.with_callers(block.module_node));
    nodes
        .filter(|node| !is_editable(&node.module.directory))
        .filter_map(|node| node.caller.as_ref())
        .any(|(_, call)| call.base().is_opted_out())
}

/// Hashes of the names that a stack uses in a known scope. Scanning these is much faster than
/// scanning the stack's resources, which matters because the search runs after every pause in
/// typing.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ScopedNames(pub(crate) Box<[u32]>);

impl ScopedNames {
    pub(crate) fn new<'a>(
        objects: impl Iterator<Item = &'a ObjectUse>,
        uses: &[OverlapUse],
    ) -> Self {
        let ids = objects.map(|object| short_hash(last_name(&object.id)));
        let slots = uses.iter().filter_map(|used| used.scope()?.unscoped_key);
        Self(ids.chain(slots.map(short_hash)).collect())
    }
}

pub(crate) fn short_hash(name: impl Hash) -> u32 {
    FxBuildHasher.hash_one(name) as u32
}

impl StackFacts {
    /// Whether the account, project or subscription `id` appears in any of the stack's identities
    /// or overlap keys.
    pub fn may_use_scope(&self, id: &str) -> bool {
        let id = id.to_ascii_lowercase();
        let mut keys = self.overlap_uses.iter().filter_map(|used| used.scope());
        let mut ids = self.objects.keys().iter().map(|key| self.objects.id(key));
        ids.any(|own| own.contains(&id)) || keys.any(|it| it.scope == id)
    }
}
