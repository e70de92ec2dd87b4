//! Indexes the IDs and names that appear in the stacks' configurations but not in their states, so
//! that cross-stack uses can be found before they are applied.
//!
//! Examples are an unapplied `vpc_id = "vpc-0a1b2c3d"` and the `name` of a new queue. Finding them
//! is slow, so they aren't part of `StackFacts`. Instead, the caller builds a [`ConfiguredUses`]
//! when it first needs one.

use std::iter::once;
use std::sync::Arc;

use gantrycd_identity::IdHash;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::{
    ArgumentIds, ExportedObject, IdArgument, ObjectName, Reference, WrittenInstance,
};
use rustc_hash::FxHashMap;

use crate::model::RowOrStack;
use crate::uses::common_names::KnownMeanings;
use crate::uses::references::{ExportedValueDependency, join_references};

/// The IDs and names that all stacks' configurations mention or declare, indexed by hash.
#[derive(Default)]
pub struct ConfiguredUses {
    arguments: HashIndex<IdArgument>,
    names: HashIndex<WrittenInstance>,
    /// See [`ArgumentIds::applied_uses`].
    pub(crate) applied_uses: HashIndex<IdArgument>,
    /// The objects that stacks use through another stack's outputs or parameters, sorted by owner.
    pub exported: Vec<ExportedValueDependency>,
    pub(crate) meanings: KnownMeanings,
}

/// Looks up items by ID hash. It shares each stack's list instead of copying it, so it is cheap to
/// rebuild after an edit.
pub(crate) struct HashIndex<T> {
    lists: FxHashMap<StackId, Arc<[T]>>,
    /// Sorted triples of a hash, a stack and an index into that stack's list.
    entries: Vec<(IdHash, StackId, u32)>,
}

impl<T> Default for HashIndex<T> {
    fn default() -> Self {
        Self {
            lists: FxHashMap::default(),
            entries: Vec::new(),
        }
    }
}

impl<T> HashIndex<T> {
    fn new<'a, I: Iterator<Item = IdHash>>(
        stacks: &[(StackId, &'a ArgumentIds)],
        select: fn(&ArgumentIds) -> &Arc<[T]>,
        hashes: fn(&'a T) -> I,
    ) -> Self
    where
        T: 'a,
    {
        // Allocate the exact size, since a growing vector can take twice the memory.
        let items = stacks.iter().flat_map(|(_, ids)| select(ids).iter());
        let mut entries = Vec::with_capacity(items.map(|it| hashes(it).count()).sum());
        let mut lists = FxHashMap::default();
        for &(stack, ids) in stacks {
            let list = select(ids);
            for (item, position) in list.iter().zip(0..) {
                entries.extend(hashes(item).map(|hash| (hash, stack, position)));
            }
            lists.insert(stack, list.clone());
        }
        entries.sort_unstable();
        entries.dedup();
        Self { lists, entries }
    }

    pub(crate) fn with_hash(&self, id: IdHash) -> impl Iterator<Item = (StackId, &T)> {
        let rest = &self.entries[self.entries.partition_point(|entry| entry.0 < id)..];
        let entries = rest.iter().take_while(move |entry| entry.0 == id);
        entries.map(|(_, stack, position)| (*stack, &self.lists[stack][*position as usize]))
    }

    fn in_stack(&self, stack: StackId, id: IdHash) -> impl Iterator<Item = &T> {
        let rest = &self.entries[self
            .entries
            .partition_point(|it| (it.0, it.1) < (id, stack))..];
        let entries = rest
            .iter()
            .take_while(move |it| (it.0, it.1) == (id, stack));
        entries.map(|(_, stack, position)| &self.lists[stack][*position as usize])
    }

    fn of_stack(&self, stack: StackId) -> &[T] {
        self.lists.get(&stack).map_or(&[], |list| list)
    }
}

impl ConfiguredUses {
    /// Indexes the IDs and names in the arguments of `stacks`. `former` lists the objects that only
    /// an older revision exports, and `is_applied` reports whether a reference was part of its
    /// stack's last apply.
    pub fn new(
        stacks: &[(StackId, &ArgumentIds)],
        former: &[(StackId, ExportedObject)],
        is_applied: impl Fn(StackId, &Reference) -> bool,
    ) -> Self {
        Self {
            arguments: HashIndex::new(stacks, |ids| &ids.known, |it| once(it.mention.id)),
            names: HashIndex::new(
                stacks,
                |ids| &ids.instances,
                |it| it.provides.iter().map(|name| name.id),
            ),
            applied_uses: HashIndex::new(stacks, |ids| &ids.applied_uses, |it| once(it.mention.id)),
            exported: join_references(stacks, former, is_applied),
            meanings: KnownMeanings::default(),
        }
    }

    /// Returns the uses of `owner`'s object through outputs or parameters. If `owner` is a whole
    /// stack, this covers its objects that have no row.
    pub fn exported_from(&self, owner: RowOrStack) -> &[ExportedValueDependency] {
        let rest = &self.exported[self.exported.partition_point(|it| it.owner < owner)..];
        &rest[..rest.partition_point(|it| it.owner == owner)]
    }

    pub(crate) fn arguments_with(
        &self,
        id: IdHash,
    ) -> impl Iterator<Item = (StackId, &IdArgument)> {
        self.arguments.with_hash(id)
    }

    /// Returns the names that equal `id` and that objects only have after the next apply.
    pub fn names_with(
        &self,
        id: IdHash,
    ) -> impl Iterator<Item = (StackId, &WrittenInstance, ObjectName)> {
        self.written_names_with(id)
            .filter(|(_, it, _)| !it.is_applied)
    }

    /// Like [`Self::names_with`], but includes the names that are
    /// [applied](WrittenInstance::is_applied).
    pub(crate) fn written_names_with(
        &self,
        id: IdHash,
    ) -> impl Iterator<Item = (StackId, &WrittenInstance, ObjectName)> {
        let instances = self.names.with_hash(id);
        instances.flat_map(move |(stack, it)| list_equal(it, id).map(move |name| (stack, it, name)))
    }

    pub(crate) fn arguments_of(&self, stack: StackId) -> &[IdArgument] {
        self.arguments.of_stack(stack)
    }

    pub(crate) fn names_of(
        &self,
        stack: StackId,
    ) -> impl Iterator<Item = (&WrittenInstance, ObjectName)> {
        let instances = self
            .names
            .of_stack(stack)
            .iter()
            .filter(|it| !it.is_applied);
        instances.flat_map(|it| it.provides.iter().map(move |name| (it, *name)))
    }

    pub(crate) fn names_in(
        &self,
        stack: StackId,
        id: IdHash,
    ) -> impl Iterator<Item = (&WrittenInstance, ObjectName)> {
        let instances = self.names.in_stack(stack, id).filter(|it| !it.is_applied);
        instances.flat_map(move |it| list_equal(it, id).map(move |name| (it, name)))
    }

    /// Whether a stack mentions or declares a name.
    pub(crate) fn has_name(&self, stack: StackId, id: IdHash) -> bool {
        self.arguments.in_stack(stack, id).next().is_some()
            || self.names_in(stack, id).next().is_some()
    }
}

fn list_equal(instance: &WrittenInstance, id: IdHash) -> impl Iterator<Item = ObjectName> {
    instance
        .provides
        .iter()
        .copied()
        .filter(move |it| it.id == id)
}
