//! Works out which objects a data source lookup by tags or filters (a "search") found in the base
//! revision, when either stack's state is missing.
//!
//! ```hcl
//! # network: the tag changes from "shop" to "store".
//! resource "aws_vpc" "main" { tags = { Name = "store" } }
//!
//! # app
//! data "aws_vpc" "main" { tags = { Name = "shop" } }
//! ```
//!
//! If both stacks have state, the VPC's ID links the two blocks. Otherwise we match the lookup
//! against the tags in the base revision, and record the result in the *assumed state* that
//! substitutes for the missing one. The usual checks then see that the lookup loses its result.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_claims::{RowRef, owners_found_by, searches_of, stacks_providing, stacks_using};
use gantrycd_identity::mention::opaque_id;
use gantrycd_identity::{Address, IdHash};
use gantrycd_inputs::project::{AssumedRead, StackId};
use gantrycd_plan::uses::{WrittenObject, WrittenSearch};
use gantrycd_plan::{LazyStack, PlaceMatch};

use super::OlderSnapshot;
use crate::snapshot::Snapshot;

/// A lookup in the base revision, resolved to the stack that owns its result. `reader` and `owner`
/// are stack IDs in the current workspace.
pub(super) struct ResolvedSearch<'a> {
    pub reader: StackId,
    pub address: &'a Address,
    pub owner: StackId,
    pub read: AssumedRead,
    /// The IDs that the lookup returned according to the consumer's state, each with the address of
    /// its object in `owner`. Empty if there is no such state, or if the IDs can't be matched to
    /// objects.
    pub recorded_ids: Vec<(&'a Address, IdHash)>,
    /// The stacks that changed an object which the lookup matches.
    pub edited: BTreeSet<StackId>,
}

/// Resolves the lookups that match an edited object, either before or after the edit, or one of the
/// `lost` objects.
pub(super) fn resolve_searches<'a>(
    older: &'a OlderSnapshot,
    lost: &BTreeSet<(StackId, &Address)>,
) -> Vec<ResolvedSearch<'a>> {
    let mut changed = Vec::new();
    for (&id, old) in &older.revision.edited {
        let new = older.current.stacks.lazy(id);
        let objects = list_affected_objects(Versions { old, new }, |it| lost.contains(&(id, it)));
        changed.extend(objects.map(|object| (id, object)));
    }
    let types: BTreeSet<_> = changed.iter().map(|(_, it)| it.object_type).collect();
    let mut resolved = Vec::new();
    for (reader, search) in list_searches(&older.snapshot, &types) {
        let edits = Vec::from_iter(changed.iter().filter(|(_, object)| search.finds(object)));
        if !edits.is_empty()
            && let Some((owner, objects, read)) = resolve(&older.snapshot, search)
            && owner != reader.id
            && let Some(reader_today) = older.revision.successor(reader.id)
            && let Some(owner) = older.revision.successor(owner)
        {
            // When a lookup returns a list, we can't tell which ID belongs to which object. That
            // only stops mattering if all of the objects change.
            let is_edited =
                |address: &&Address| edits.iter().any(|(_, it)| it.address == **address);
            let has_clear_ids = !search.search_type.is_list || objects.iter().all(is_edited);
            let ids = has_clear_ids.then(|| list_recorded_ids(&older.snapshot, reader, search));
            // A lookup for a single object may still record several IDs for it.
            let ids = ids.flatten().filter(|it| {
                objects.len()
                    == if search.search_type.is_list {
                        it.len()
                    } else {
                        1
                    }
            });
            resolved.push(ResolvedSearch {
                reader: reader_today,
                address: &search.address,
                owner,
                read,
                recorded_ids: objects
                    .into_iter()
                    .cycle()
                    .zip(ids.unwrap_or_default())
                    .collect(),
                edited: edits.iter().map(|(stack, _)| *stack).collect(),
            });
        }
    }
    resolved
}

/// Returns the IDs that a lookup recorded in the state of `reader`, unless one of them has a known
/// owner.
fn list_recorded_ids(
    snapshot: &Snapshot,
    reader: &LazyStack,
    search: &WrittenSearch,
) -> Option<Vec<IdHash>> {
    let (position, row) = reader.find_record(&search.address)?;
    let lookup = RowRef {
        stack: reader.id,
        row: position.into(),
    };
    let ids = row.attributes.mentioned_ids().map(|it| it.id);
    owners_found_by(&snapshot.claims, lookup)
        .is_empty()
        .then(|| ids.collect())
}

/// Lists both versions of the objects whose tags or attributes an edit changes, and those that it
/// removes according to `is_lost`.
pub(super) fn list_affected_objects<'a>(
    Versions { old, new }: Versions<&'a LazyStack>,
    is_lost: impl Fn(&'a Address) -> bool,
) -> impl Iterator<Item = &'a WrittenObject> {
    let lost = old
        .written_objects()
        .iter()
        .filter(move |it| is_lost(&it.address));
    list_changed_objects(old, new)
        .chain(list_changed_objects(new, old))
        .chain(lost)
}

/// Lists the objects in `stack` that its `other` version either lacks or declares with different
/// tags or attributes.
pub(super) fn list_changed_objects<'a>(
    stack: &'a LazyStack,
    other: &'a LazyStack,
) -> impl Iterator<Item = &'a WrittenObject> {
    let others = other.written_objects();
    stack.written_objects().iter().filter(move |object| {
        let position = others.binary_search_by(|it| it.address.cmp(&object.address));
        !position.is_ok_and(|at| others[at] == **object)
    })
}

/// Lists the edited objects that start or stop matching a lookup in another stack.
pub(super) fn list_retagged(
    snapshot: &Snapshot,
    stacks: Versions<&LazyStack>,
) -> BTreeSet<Address> {
    let Versions { old, new } = stacks;
    let mut rows = (0..new.record_count()).map(|row| RowRef {
        stack: new.id,
        row: row.into(),
    });
    // Evaluating tags is slow, and most stacks have no object that a lookup has found.
    let may_be_found = snapshot.stacks.iter_lazy().any(|it| it.state.is_none())
        || snapshot.claims.has_stack(new.id)
            && rows.any(|row| searches_of(&snapshot.claims, row).next().is_some());
    if !may_be_found {
        return BTreeSet::new();
    }
    let edited: BTreeMap<_, _> = list_changed_objects(new, old)
        .map(|it| (&it.address, it))
        .collect();
    let pairs: Vec<_> = list_changed_objects(old, new)
        .filter_map(|it| Some([it, edited.get(&it.address)?]))
        .collect();
    if pairs.is_empty() {
        return BTreeSet::new();
    }
    let types: BTreeSet<_> = pairs.iter().map(|[it, _]| it.object_type).collect();
    let mut retagged = BTreeSet::new();
    for (_, search) in list_searches(snapshot, &types).filter(|(it, _)| it.id != new.id) {
        let changed = pairs
            .iter()
            .filter(|[before, after]| search.finds(before) != search.finds(after));
        retagged.extend(changed.map(|[it, _]| it.address.clone()));
    }
    retagged
}

/// Lists the lookups for any of `types`, each with its stack. Stacks that have none aren't evaluated.
pub(super) fn list_searches<'a>(
    snapshot: &'a Snapshot,
    types: &BTreeSet<&str>,
) -> impl Iterator<Item = (&'a LazyStack, &'a WrittenSearch)> {
    let stacks = types
        .iter()
        .flat_map(|it| stacks_using(&snapshot.claims, it));
    let stacks = BTreeSet::from_iter(stacks)
        .into_iter()
        .map(|id| snapshot.stacks.lazy(id));
    stacks.flat_map(|stack| stack.written_searches().iter().map(|it| (&**stack, it)))
}

/// Lists the objects in all stacks' configurations that a lookup may match.
pub(super) fn list_candidates<'a>(
    snapshot: &'a Snapshot,
    search: &WrittenSearch,
) -> Vec<(StackId, &'a WrittenObject)> {
    let stacks = stacks_providing(&snapshot.claims, search.search_type.finds).into_iter();
    let objects = stacks.flat_map(|id| {
        snapshot
            .stacks
            .lazy(id)
            .written_objects()
            .iter()
            .map(move |it| (id, it))
    });
    objects.filter(|(_, it)| search.may_find(it)).collect()
}

/// Predicts the owner, objects and result of a lookup from the configuration. Returns `None` unless
/// the whole result belongs to a single stack, because environments often reuse the same tags.
fn resolve<'a>(
    snapshot: &'a Snapshot,
    search: &WrittenSearch,
) -> Option<(StackId, Vec<&'a Address>, AssumedRead)> {
    let (mut found, undecided): (Vec<_>, Vec<_>) = list_candidates(snapshot, search)
        .into_iter()
        .partition(|(_, object)| search.finds(object));
    found.retain(|(_, object)| search.place.compare(object.place) == PlaceMatch::Same);
    let &(owner, _) = found.first()?;
    if found.iter().any(|(stack, _)| *stack != owner)
        || search.search_type.is_list && undecided.iter().any(|(stack, _)| *stack == owner)
    {
        return None;
    }
    let ids = found
        .iter()
        .map(|(_, it)| find_id(snapshot.stacks.lazy(owner), &it.address));
    let attributes = search.to_attributes(ids.collect::<Option<_>>()?);
    let objects = found.iter().map(|(_, it)| &it.address).collect();
    Some((owner, objects, AssumedRead::BySearch(attributes.into())))
}

fn find_id(owner: &LazyStack, address: &Address) -> Option<IdHash> {
    match owner.state {
        Some(_) => owner.find_record(address)?.1.own_ids().next(),
        None => Some(opaque_id(&owner.name, address)),
    }
}
