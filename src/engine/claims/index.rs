//! Which stacks use this object, key or state? Joins the facts of all stacks.
//!
//! For the ARN of a bucket, the index has the resources and data sources of all stacks that use it.
//! For the address of a state, it has the stacks that write or read that state.
//!
//! Cloning the index is cheap, so each snapshot has its own.

pub(crate) mod facts;
pub(crate) mod losses;
pub(crate) mod managed_ids;
pub(crate) mod object_uses;
pub(crate) mod output_uses;
pub(crate) mod packed_uses;
pub(crate) mod reach;
pub(crate) mod scoped_names;
pub(crate) mod search_results;
pub(crate) mod short_ids;
pub(crate) mod state_owners;
pub(crate) mod table;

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
use crate::index::search_results::SearchedStacks;
use crate::index::state_owners::StateUsers;
use crate::index::table::{ClaimEntry, ClaimTable};
use crate::model::{Conflict, Duplicate, Families, ObjectKey, StackDependency};

/// The facts of all stacks, and the duplicates and dependencies between them.
#[derive(Clone, Default, Debug)]
pub struct ClaimIndex {
    pub(crate) stacks: GenericHashMap<StackId, Arc<StackFacts>, FxBuildHasher, DefaultSharedPtr>,
    pub(super) entries: ClaimTable,
    /// Like `entries`, for the keys of slots, lists and parents.
    pub(super) key_entries: ClaimTable,
    /// Like `entries`, for the ids that rows mention or lose.
    pub(super) id_entries: ClaimTable,
    pub(super) pointing_mentions: TypedMentions,
    /// Like `entries`, for the names that rows own.
    pub(super) name_entries: ClaimTable,
    /// Like `entries`, for the objects that blocks ask for without a row.
    pub(super) read_entries: ClaimTable,
    /// The stacks with a row that loses ids.
    pub(super) losing_stacks: OrdSet<StackId>,
    /// Like `entries`, for the ids that searches have found, and for their possible owners.
    pub(super) search_entries: ClaimTable,
    pub(super) searched_stacks: SearchedStacks,
    pub(super) stacks_with_short_ids: OrdSet<StackId>,
    pub overlaps: OrdMap<OverlapKey, Arc<[Conflict]>>,
    pub states: StateUsers,
    pub duplicates: OrdMap<ObjectKey, Arc<Duplicate>>,
    pub(super) families: Families,
    /// The objects that an apply destroys, replaces or renames.
    pub removed_objects: OrdSet<ObjectKey>,
    /// The duplicates and the removed objects that each stack uses.
    pub(super) watched_objects: OrdMap<StackId, OrdSet<ObjectKey>>,
    /// By the stack of the reader, sorted by address.
    pub(super) dependencies: OrdMap<StackId, Arc<[StackDependency]>>,
    /// Whether it can also have stacks of other repositories. See [`Self::compares`].
    pub(super) is_between_repositories: bool,
}

/// The facts of one stack before and after an update. `None` if the stack is new or gone.
pub(super) struct FactsChange {
    pub(super) stack: StackId,
    pub(super) old: Option<Arc<StackFacts>>,
    pub(super) new: Option<Arc<StackFacts>>,
}

impl FactsChange {
    /// Adds the stack to a set if its new facts belong there, and otherwise removes it.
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

    pub fn shared_facts(&self, stack: StackId) -> Option<Arc<StackFacts>> {
        self.stacks.get(&stack).cloned()
    }

    /// A copy to which the stacks of other repositories can be added.
    pub fn for_other_repositories(&self) -> Self {
        Self {
            is_between_repositories: true,
            ..self.clone()
        }
    }

    /// Whether this index reports the harm between two stacks. The index with other repositories
    /// leaves the harm within the workspace to the index without them.
    pub fn compares(&self, a: StackId, b: StackId) -> bool {
        !self.is_between_repositories || a.is_elsewhere() != b.is_elsewhere()
    }

    pub fn has_stack(&self, stack: StackId) -> bool {
        self.stacks.contains_key(&stack)
    }

    /// All dependencies, sorted by reader.
    pub fn dependencies(&self) -> impl Iterator<Item = &StackDependency> {
        self.dependencies.values().flat_map(|it| &**it)
    }

    /// The dependencies of one stack, sorted by reader.
    pub fn dependencies_of(&self, stack: StackId) -> &[StackDependency] {
        self.dependencies.get(&stack).map_or(&[], |it| it)
    }
}

/// Caches the mentions of a common name that fit a resource type. Snapshots share them until a mention changes.
pub(crate) type TypedMentions = Arc<DashMap<(IdHash, TypeWords), Arc<[ClaimEntry]>, FxBuildHasher>>;

pub(crate) type OptionalFacts = Option<Arc<StackFacts>>;
