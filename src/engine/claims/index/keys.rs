//! Lists the *keys* that each stack provides and uses, and keeps the one index over all of them up
//! to date.
//!
//! A key is the hash of anything by which two stacks can be related: a bucket's ARN, a role's name,
//! a table's routes or an output. To find who provides or uses something, look up its key under the
//! right [`KeyKind`], and confirm each entry against that stack's facts.
//!
//! A name with holes, or a tag that is only in the code, has no hash to look up. It is found
//! through its [type](KeyKind::Type), so that only the few stacks with such blocks have to be
//! evaluated.

use std::hash::{BuildHasher, Hash};
use std::ops::Index;

use gantrycd_base::versions::Versions;
use gantrycd_identity::ResourceType;
use gantrycd_identity::partial_id::last_name;
use gantrycd_inputs::project::RowId;
use gantrycd_plan::{OverlapUse, overlap_uses_of_row};
use rayon::prelude::*;
use rustc_hash::FxBuildHasher;

use crate::index::FactsChange;
use crate::index::facts::StackFacts;
use crate::index::packed_uses::{PackedUses, UseKey};
use crate::index::table::{ClaimEntry, ClaimTable, SortedEntries, object_hash};

/// What a key identifies. An entry's `row` is a resource instance, unless its kind says that it is
/// a position in one of the lists in [`StackFacts`].
#[derive(Clone, Copy)]
pub(crate) enum KeyKind {
    /// An identity. Resources provide it, and data sources use it.
    Object,
    /// A slot (such as a unique name), a list (such as a table's routes) or a parent (such as a DNS
    /// zone). All entries count as providing it.
    Overlap,
    /// An ID in the state. Its object provides it, and a lookup that has found the object uses it.
    Id,
    /// A name that an object in the state provides.
    Name,
    /// An ID or name in an attribute, by its position in `ids.mentions`. It is provided by the
    /// resources that lose it in the next apply.
    Mention,
    /// The ID that a new data source asks for, by its position in `new_reads`.
    NewRead,
    /// A name that must be unique within a scope. A resource in a known scope provides the last
    /// part of its ID, or its slot without the scope. The others use it, by their position in
    /// `unscoped_names`.
    UniqueName,
    /// The name of an output that is read from a state with an unknown address, by its position in
    /// `possible_reads`. The key of `None` stands for any output.
    Output,
    /// A resource type, which resources provide and data sources use. Entries have no row.
    Type,
}

impl KeyKind {
    const ALL: [Self; 9] = [
        Self::Object,
        Self::Overlap,
        Self::Id,
        Self::Name,
        Self::Mention,
        Self::NewRead,
        Self::UniqueName,
        Self::Output,
        Self::Type,
    ];
}

/// Something for each kind of key.
#[derive(Clone, Default, Debug)]
pub(crate) struct ByKind<T>([T; KeyKind::ALL.len()]);

impl<T> Index<KeyKind> for ByKind<T> {
    type Output = T;

    fn index(&self, kind: KeyKind) -> &T {
        &self.0[kind as usize]
    }
}

/// The entries that an update removes and adds.
pub(crate) type ChangedKeys = Versions<SortedEntries>;

impl ByKind<ClaimTable> {
    pub(crate) fn update(&mut self, changes: &[FactsChange]) -> ByKind<ChangedKeys> {
        ByKind(KeyKind::ALL.map(|kind| {
            let list = |versions: fn(&FactsChange) -> [Option<&StackFacts>; 2]| {
                let lists = changes
                    .par_iter()
                    .map(versions)
                    .filter_map(|[own, other]| Some(Keys::list(kind, own?, other)));
                SortedEntries::new(lists.collect::<Vec<_>>().concat())
            };
            let old = list(|it| [it.old.as_deref(), it.new.as_deref()]);
            let new = list(|it| [it.new.as_deref(), it.old.as_deref()]);
            self.0[kind as usize].replace(&old, &new);
            Versions { old, new }
        }))
    }
}

pub(crate) fn hash_key(key: impl Hash) -> u64 {
    FxBuildHasher.hash_one(key)
}

pub(crate) fn hash_read_id(resource_type: &str, id: &str) -> u64 {
    let id = ResourceType::find(resource_type).to_lookup_id(id);
    object_hash(&id, None, resource_type)
}

/// Collects the entries of one stack.
struct Keys<'a> {
    facts: &'a StackFacts,
    entries: Vec<ClaimEntry>,
}

impl<'a> Keys<'a> {
    /// Lists a stack's keys of one kind. Those that mean the same in `other`, which is another
    /// version of the stack, may be left out.
    fn list(kind: KeyKind, facts: &'a StackFacts, other: Option<&StackFacts>) -> Vec<ClaimEntry> {
        let mut keys = Self {
            facts,
            entries: Vec::new(),
        };
        let ids = &facts.ids;
        match kind {
            KeyKind::Object => {
                for (_, key) in list_differing_objects(facts, other) {
                    keys.add(key.hash, key.is_reader, key.row);
                }
            }
            KeyKind::Overlap => {
                keys.provide(list_differing_overlaps(facts, other).map(|it| (it.row, it.key)))
            }
            KeyKind::Id => {
                if other.is_none_or(|it| it.ids.owned != ids.owned) {
                    keys.provide(ids.owned.ids.iter().copied());
                }
                for result in &facts.searches.results {
                    (result.ids.iter()).for_each(|id| keys.add((*id).into(), true, result.row));
                }
            }
            KeyKind::Name if other.is_some_and(|it| it.ids.owned == ids.owned) => {}
            KeyKind::Name => keys.provide(ids.owned.names.iter().map(|(row, it)| (*row, it.id))),
            KeyKind::Mention if other.is_some_and(|it| it.ids == *ids) => {}
            KeyKind::Mention => {
                for lost in &ids.lost {
                    keys.provide(lost.ids_and_names().map(|id| (lost.row, id)));
                }
                keys.use_by_position(&ids.mentions, |it| Some(it.mention.id.into()));
            }
            KeyKind::NewRead => keys.use_by_position(&facts.new_reads, |read| {
                Some(hash_read_id(read.object_type(), read.id.as_ref()?))
            }),
            KeyKind::UniqueName => {
                let objects = list_differing_objects(facts, other).filter(|(_, it)| !it.is_reader);
                keys.provide(objects.map(|(all, it)| (it.row, hash_key(last_name(all.id(it))))));
                let slots = list_differing_overlaps(facts, other);
                keys.provide(slots.filter_map(|it| Some((it.row, it.scope()?.unscoped_key?))));
                keys.use_by_position(&facts.unscoped_names, |it| Some(it.key));
            }
            KeyKind::Output => keys.use_by_position(&facts.possible_reads, |read| {
                Some(hash_key(read.name.as_deref()))
            }),
            KeyKind::Type => {
                for &(hash, is_reader) in &facts.types {
                    keys.add(hash, is_reader, RowId::new(0));
                }
            }
        }
        keys.entries
    }

    fn add(&mut self, hash: u64, is_reader: bool, row: RowId) {
        self.entries.push(ClaimEntry {
            hash,
            is_reader,
            stack: self.facts.id,
            row,
        });
    }

    fn provide(&mut self, keys: impl Iterator<Item = (RowId, impl Into<u64>)>) {
        keys.for_each(|(row, key)| self.add(key.into(), false, row));
    }

    fn use_by_position<T>(&mut self, list: &[T], key: impl Fn(&T) -> Option<u64>) {
        for (position, item) in list.iter().enumerate() {
            if let Some(hash) = key(item) {
                self.add(hash, true, RowId::new(position));
            }
        }
    }
}

/// Lists the objects of the rows whose uses may be different in `other`.
pub(crate) fn list_differing_objects<'a>(
    facts: &'a StackFacts,
    other: Option<&'a StackFacts>,
) -> impl Iterator<Item = (&'a PackedUses, &'a UseKey)> {
    let other = other.filter(|other| other.has_same_state_and_servers(facts));
    let is_same = move |row| {
        other.is_some_and(|other| {
            let mut lists = facts
                .indexed_objects()
                .into_iter()
                .zip(other.indexed_objects());
            lists.all(|(own, other)| own.has_same_uses(other, row))
        })
    };
    let lists = facts.indexed_objects().into_iter();
    let keys = lists.flat_map(|objects| objects.keys().iter().map(move |key| (objects, key)));
    keys.filter(move |(_, key)| !is_same(key.row))
}

/// Lists the overlap uses of the rows whose overlaps may be different in `other`.
fn list_differing_overlaps<'a>(
    facts: &'a StackFacts,
    other: Option<&'a StackFacts>,
) -> impl Iterator<Item = &'a OverlapUse> {
    let other = other.filter(|other| other.has_same_state_and_servers(facts));
    // Identities affect the result too, so comparing the overlap uses isn't enough.
    let is_same = move |row| {
        other.is_some_and(|other| {
            let has_same =
                |own, others| overlap_uses_of_row(own, row) == overlap_uses_of_row(others, row);
            has_same(&facts.overlap_uses, &other.overlap_uses)
                && has_same(&facts.ignored_overlap_uses, &other.ignored_overlap_uses)
                && other.objects.has_same_uses(&facts.objects, row)
                && (other.ignored_objects).has_same_uses(&facts.ignored_objects, row)
        })
    };
    let lists = [&facts.overlap_uses, &facts.ignored_overlap_uses].into_iter();
    let rows = lists.flat_map(|uses| uses.chunk_by(|a, b| a.row == b.row));
    rows.filter(move |uses| !is_same(uses[0].row)).flatten()
}
