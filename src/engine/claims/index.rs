//! Indexes what all stacks manage and read, so that cross-stack checks can ask "who else uses
//! this?" without scanning every stack.
//!
//! Given a bucket's ARN, the [`ClaimIndex`] returns the resources and data sources that use it.
//! Given a state address, it returns the stacks that write or read that state. Its input is one
//! `StackFacts` summary per stack, and its results refer to [rows](gantrycd_identity::StateRow). A
//! *claim* is a row that manages an object with a known identity.
//!
//! The index is built from persistent collections, so each snapshot can cheaply keep its own copy.

pub(crate) mod facts;
pub(crate) mod keys;
pub(crate) mod losses;
pub(crate) mod managed_ids;
pub(crate) mod object_uses;
pub(crate) mod output_uses;
pub(crate) mod packed_uses;
pub(crate) mod reach;
pub(crate) mod search_results;
pub(crate) mod short_ids;
pub(crate) mod state_owners;
pub(crate) mod table;
pub(crate) mod types;

use std::sync::Arc;

use dashmap::DashMap;
use gantrycd_identity::IdHash;
use gantrycd_identity::mention::TypeWords;
use gantrycd_identity::overlap::OverlapKey;
use gantrycd_inputs::project::StackId;
use imbl::shared_ptr::DefaultSharedPtr;
use imbl::{GenericHashMap, OrdMap, OrdSet};
use rustc_hash::FxBuildHasher;

use crate::index::facts::StackFacts;
use crate::index::keys::ByKind;
use crate::index::search_results::SearchedStacks;
use crate::index::state_owners::StateUsers;
use crate::index::table::{ClaimEntry, ClaimTable};
use crate::model::{Conflict, Duplicate, Families, ObjectKey, StackDependency};

/// The facts of all stacks, lookup tables over them, and the duplicates, overlaps and dependencies
/// derived from them.
#[derive(Clone, Default, Debug)]
pub struct ClaimIndex {
    pub(crate) stacks: GenericHashMap<StackId, Arc<StackFacts>, FxBuildHasher, DefaultSharedPtr>,
    /// Who provides and who uses each key.
    pub(super) keys: ByKind<ClaimTable>,
    pub(super) pointing_mentions: TypedMentions,
    /// The stacks whose next apply makes some ID or name cease to exist.
    pub(super) losing_stacks: OrdSet<StackId>,
    pub(super) searched_stacks: SearchedStacks,
    pub(super) stacks_with_short_ids: OrdSet<StackId>,
    pub overlaps: OrdMap<OverlapKey, Arc<[Conflict]>>,
    pub states: StateUsers,
    pub duplicates: OrdMap<ObjectKey, Arc<Duplicate>>,
    pub(super) families: Families,
    /// The objects that an apply destroys, replaces or renames.
    pub removed_objects: OrdSet<ObjectKey>,
    /// For each stack, the duplicated or removed objects it uses. Editing the stack can affect the
    /// findings about these objects.
    pub(super) watched_objects: OrdMap<StackId, OrdSet<ObjectKey>>,
    /// The dependencies of each downstream stack.
    pub(super) dependencies: OrdMap<StackId, Arc<[StackDependency]>>,
    /// Whether this index may also contain stacks from other repositories. See [`Self::compares`].
    pub(super) is_between_repositories: bool,
}

/// One stack's facts before and after an update. `old` is `None` for a new stack, and `new` is
/// `None` for a removed one.
pub(super) struct FactsChange {
    pub(super) stack: StackId,
    pub(super) old: Option<Arc<StackFacts>>,
    pub(super) new: Option<Arc<StackFacts>>,
}

impl FactsChange {
    /// Adds the stack to `set` if its new facts satisfy `belongs`, and removes it otherwise.
    pub(super) fn update_set(&self, set: &mut OrdSet<StackId>, belongs: fn(&StackFacts) -> bool) {
        if self.new.as_deref().is_some_and(belongs) {
            set.insert(self.stack);
        } else {
            set.remove(&self.stack);
        }
    }
}

impl ClaimIndex {
    pub fn facts(&self, stack: StackId) -> &StackFacts {
        &self.stacks[&stack]
    }

    /// The facts of all stacks, in an unspecified order.
    pub(super) fn all_facts(&self) -> impl Iterator<Item = &StackFacts> {
        self.stacks.values().map(|facts| &**facts)
    }

    /// The IDs of all stacks, sorted.
    pub fn stack_ids(&self) -> Vec<StackId> {
        let mut stacks = Vec::from_iter(self.all_facts().map(|it| it.id));
        stacks.sort_unstable();
        stacks
    }

    pub fn shared_facts(&self, stack: StackId) -> Option<Arc<StackFacts>> {
        self.stacks.get(&stack).cloned()
    }

    /// Returns a copy of the index to which stacks from other repositories can be added.
    pub fn for_other_repositories(&self) -> Self {
        Self {
            is_between_repositories: true,
            ..self.clone()
        }
    }

    /// Whether this index is responsible for conflicts between two stacks. The cross-repository
    /// index only compares a local stack with one from another repository, since the regular index
    /// already covers the workspace.
    pub fn compares(&self, a: StackId, b: StackId) -> bool {
        !self.is_between_repositories || a.is_elsewhere() != b.is_elsewhere()
    }

    pub fn has_stack(&self, stack: StackId) -> bool {
        self.stacks.contains_key(&stack)
    }

    /// Returns all dependencies, grouped by downstream stack.
    pub fn dependencies(&self) -> impl Iterator<Item = &StackDependency> {
        self.dependencies.values().flat_map(|it| &**it)
    }

    /// Returns one stack's dependencies, sorted by data source address, with those declared in
    /// Terragrunt last.
    pub fn dependencies_of(&self, stack: StackId) -> &[StackDependency] {
        self.dependencies.get(&stack).map_or(&[], |it| it)
    }
}

/// Caches which mentions of a common name could refer to a given resource type. Snapshots share the
/// cache until a mention changes.
pub(crate) type TypedMentions = Arc<DashMap<(IdHash, TypeWords), Arc<[ClaimEntry]>, FxBuildHasher>>;
