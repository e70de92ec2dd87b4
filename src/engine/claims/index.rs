//! Joins the facts of all stacks by object and by state.
//!
//! For the ARN of a bucket, the index has the resources and data sources of all stacks that use it.
//! For the address of a state, it has the stacks that write or read that state.
//!
//! New facts of a stack update only the objects whose uses differ. Cloning the index is cheap, so
//! each snapshot has its own.

pub(crate) mod facts;
pub(crate) mod managed_ids;
pub(crate) mod object_uses;
pub(crate) mod packed_uses;
pub(crate) mod short_ids;
pub(crate) mod state_owners;
pub(crate) mod table;

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::overlap::OverlapKey;
use gantrycd_inputs::project::StackId;
use imbl::shared_ptr::DefaultSharedPtr;
use imbl::{GenericHashMap, OrdMap, OrdSet};
use rayon::prelude::*;
use rustc_hash::FxBuildHasher;

use super::{Conflict, Duplicate, ObjectKey, SharedKey, StackDependency, StackFacts};
use crate::index::facts::ObjectUse;
use crate::index::object_uses::ObjectUses;
use crate::index::packed_uses::UseKey;
use crate::index::state_owners::StateUsers;
use crate::index::table::{ClaimEntry, ClaimTable, SortedEntries};
use crate::managers::families::Families;
use crate::reads::searches::SearchedStacks;
use crate::uses::common_names::PointingMentions;

/// Fewer objects are not worth another thread.
const OBJECTS_PER_TASK: usize = 64;

/// The facts of all stacks, and the duplicates and dependencies between them.
#[derive(Clone, Default, Debug)]
pub struct ClaimIndex {
    stacks: GenericHashMap<StackId, Arc<StackFacts>, FxBuildHasher, DefaultSharedPtr>,
    pub(super) entries: ClaimTable,
    /// Like `entries`, for the keys of slots, lists and parents.
    pub(super) key_entries: ClaimTable,
    /// Like `entries`, for the ids that rows mention or lose.
    pub(super) id_entries: ClaimTable,
    pub(super) pointing_mentions: PointingMentions,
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

    /// All objects and states that can have a finding.
    pub fn shared_keys(&self) -> impl Iterator<Item = SharedKey> {
        let objects = self.duplicates.keys().chain(&self.removed_objects);
        let states = self.states.addresses().cloned().map(SharedKey::State);
        let overlaps = self.overlaps.keys().copied().map(SharedKey::Overlap);
        objects
            .cloned()
            .map(SharedKey::Object)
            .chain(overlaps)
            .chain(states)
            .chain(self.search_keys())
            .chain(self.losses().map(|(owner, _)| self.loss_key(owner)))
    }

    /// Sets the facts of some stacks. `None` removes a stack. Returns the objects and states whose
    /// findings may have changed or moved.
    pub fn update(
        &mut self,
        stacks: Vec<(StackId, Option<Arc<StackFacts>>)>,
    ) -> BTreeSet<SharedKey> {
        let mut shared = BTreeSet::new();
        let mut changes = Vec::new();
        let mut has_possible_reads = false;
        shared.extend(self.search_keys());
        let ids: BTreeSet<_> = stacks.iter().map(|(stack, _)| *stack).collect();
        shared.extend(self.objects_of_new_reads(&ids));
        for (stack, new) in stacks {
            self.searched_stacks.forget_rows(stack, new.is_none());
            let old = self.stacks.get(&stack).cloned();
            // The blocks of the stack may have moved, also if its facts are equal.
            let watched = self.watched_objects.get(&stack).into_iter().flatten();
            shared.extend(watched.cloned().map(SharedKey::Object));
            shared.extend(self.loss_keys_of(stack));
            let is_changed = old != new;
            for facts in old.iter().chain(new.iter().filter(|_| is_changed)) {
                has_possible_reads |= !facts.possible_reads.is_empty();
                let states = facts.state.addresses().chain(facts.read_states());
                shared.extend(states.cloned().map(SharedKey::State));
                shared.extend(self.overlapping_keys(facts).map(SharedKey::Overlap));
            }
            if is_changed {
                changes.push(FactsChange { stack, old, new });
            }
        }
        if !changes.is_empty() {
            self.apply_changes(&changes, &mut shared);
            shared.extend(self.objects_of_new_reads(&ids));
        }
        if has_possible_reads {
            let states = self.states_that_lose_outputs().cloned();
            shared.extend(states.map(SharedKey::State));
        }
        shared
    }

    /// Stores the changed facts, and recomputes all results that depend on them. Adds the keys of
    /// these results to `shared`.
    fn apply_changes(&mut self, changes: &[FactsChange], shared: &mut BTreeSet<SharedKey>) {
        let old = DifferingUses::new(changes, |change| (&change.old, &change.new));
        let new = DifferingUses::new(changes, |change| (&change.new, &change.old));
        let before = self.clone();
        self.entries.replace(&old.entries, &new.entries);
        self.update_new_reads(changes);
        let mut readers = BTreeSet::new();
        for change in changes {
            match &change.new {
                Some(facts) => self.stacks.insert(change.stack, facts.clone()),
                None => self.stacks.remove(&change.stack),
            };
            readers.insert(change.stack);
            readers.extend(self.states.update(change));
        }
        let mut objects = before.relevant_objects(old);
        objects.append(&mut self.relevant_objects(new));
        let updates = objects
            .iter()
            .collect::<Vec<_>>()
            .into_par_iter()
            .with_min_len(OBJECTS_PER_TASK);
        let updates = updates.map(|key| (key, self.examine_object(key)));
        for (key, update) in updates.collect::<Vec<_>>() {
            readers.extend(&update.readers);
            self.update_object(&before, key, update);
        }
        objects.retain(|key| before.is_watched(key) || self.is_watched(key));
        let relatives = self.update_families(&objects);
        shared.extend(objects.into_iter().chain(relatives).map(SharedKey::Object));
        let keys = self.update_overlaps(changes);
        shared.extend(keys.into_iter().map(SharedKey::Overlap));
        readers.extend(self.update_searches(changes));
        self.update_short_ids(changes);
        self.update_dependencies(&readers);
        self.update_names(changes);
        self.update_mentions(changes);
        // If all stacks change, listing all losses is faster than a search for each stack.
        if changes.len() == self.stacks.len() {
            shared.extend(self.losses().map(|(owner, _)| self.loss_key(owner)));
        } else {
            shared.extend(
                changes
                    .iter()
                    .flat_map(|change| self.loss_keys_of(change.stack)),
            );
        }
    }

    /// Lists the objects of some uses that must be examined again. It leaves out the objects that
    /// have only one use and stay, which are nearly all.
    fn relevant_objects(&self, uses: DifferingUses) -> BTreeSet<ObjectKey> {
        let shared = self.entries.filter_shared(&uses.entries).into_par_iter();
        let shared = shared
            .with_min_len(OBJECTS_PER_TASK)
            .flat_map_iter(|entry| {
                self.facts(entry.stack)
                    .indexed_objects()
                    .into_iter()
                    .flat_map(move |objects| objects.of_row(entry.row))
                    .map(ObjectUse::key)
            });
        let mut keys: Vec<_> = shared.collect();
        keys.extend(uses.removed);
        keys.dedup();
        keys.into_iter().collect()
    }

    fn examine_object(&self, key: &ObjectKey) -> ObjectUpdate {
        let ObjectUses { managers, readers } = self.object_uses(key);
        let tentative: Vec<_> = self.tentative_managers(key).collect();
        ObjectUpdate {
            duplicate: Duplicate::new(key, &managers, &tentative).map(Arc::new),
            is_removed: managers.iter().any(|it| it.object.removes_object()),
            readers: readers.iter().map(|reader| reader.stack.id).collect(),
        }
    }

    fn update_object(&mut self, before: &Self, key: &ObjectKey, update: ObjectUpdate) {
        match update.duplicate {
            Some(group) => self.duplicates.insert(key.clone(), group),
            None => self.duplicates.remove(key),
        };
        if update.is_removed {
            self.removed_objects.insert(key.clone());
        } else {
            self.removed_objects.remove(key);
        }
        for stack in before.watching_stacks(key) {
            self.watched_objects.entry(stack).or_default().remove(key);
        }
        for stack in self.watching_stacks(key) {
            self.watched_objects
                .entry(stack)
                .or_default()
                .insert(key.clone());
        }
    }

    /// Whether an object can have a finding: it is a duplicate, or an apply removes it.
    fn is_watched(&self, key: &ObjectKey) -> bool {
        self.duplicates.contains_key(key) || self.removed_objects.contains(key)
    }

    /// The stacks in which an edit can change or move a finding about the object.
    fn watching_stacks(&self, key: &ObjectKey) -> Vec<StackId> {
        if !self.is_watched(key) {
            return Vec::new();
        }
        let uses = self.object_uses(key);
        let mut stacks: Vec<_> = uses
            .managers
            .into_iter()
            .chain(self.tentative_managers(key))
            .map(|manager| manager.stack.id)
            .collect();
        if self.removed_objects.contains(key) {
            stacks.extend(uses.readers.iter().map(|reader| reader.stack.id));
            stacks.extend(self.ignored_managers(key).map(|manager| manager.stack.id));
        }
        stacks
    }
}

/// The new results for one object.
struct ObjectUpdate {
    duplicate: Option<Arc<Duplicate>>,
    is_removed: bool,
    readers: Vec<StackId>,
}

pub(super) type OptionalFacts = Option<Arc<StackFacts>>;

/// The object uses of the rows that an update changes. One value has the old uses or the new ones.
struct DifferingUses {
    entries: SortedEntries,
    /// The objects that these uses remove.
    removed: Vec<ObjectKey>,
}

impl DifferingUses {
    /// Collects the uses that one version of each stack has, and the other lacks. `select` returns
    /// the facts to collect uses from, then the facts to compare them with.
    fn new(
        changes: &[FactsChange],
        select: fn(&FactsChange) -> (&OptionalFacts, &OptionalFacts),
    ) -> Self {
        let by_stack = changes.par_iter().map(select).filter_map(|(facts, other)| {
            let facts = facts.as_deref()?;
            let mut entries = Vec::new();
            let mut removed = Vec::new();
            for key in differing_keys(facts, other.as_deref()) {
                entries.push(ClaimEntry {
                    hash: key.hash,
                    is_reader: key.is_reader,
                    stack: facts.id,
                    row: key.row,
                });
                if key.removes_object {
                    removed.push(facts.objects.unpack(key).key());
                }
            }
            Some((entries, removed))
        });
        let (entries, removed): (Vec<_>, Vec<_>) = by_stack.unzip();
        Self {
            entries: SortedEntries::new(entries.concat()),
            removed: removed.concat(),
        }
    }
}

fn differing_keys<'a>(
    facts: &'a StackFacts,
    other: Option<&'a StackFacts>,
) -> impl Iterator<Item = &'a UseKey> {
    let other = other.filter(|other| other.has_same_state_and_servers(facts));
    let lists = facts.indexed_objects().into_iter().enumerate();
    lists.flat_map(move |(position, objects)| {
        let others = other.map(|it| it.indexed_objects()[position]);
        let keys = objects.keys().iter();
        keys.filter(move |key| others.is_none_or(|it| !it.has_same_uses(objects, key.row)))
    })
}
