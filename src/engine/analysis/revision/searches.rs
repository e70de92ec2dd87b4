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
use gantrycd_claims::{RowRef, owners_found_by, searches_of};
use gantrycd_identity::mention::opaque_id;
use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, IdHash};
use gantrycd_inputs::project::{AssumedRead, StackId};
use gantrycd_plan::uses::{WrittenObject, WrittenSearch};
use gantrycd_plan::{LazyStack, PlaceMatch};

use super::OlderSnapshot;
use crate::harm::uses::has_blocks_of_type;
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
        let objects = list_changed_objects(old, new).chain(list_changed_objects(new, old));
        let replaced = old
            .written_objects()
            .iter()
            .filter(|it| lost.contains(&(id, &it.address)));
        changed.extend(objects.chain(replaced).map(|object| (id, object)));
    }
    let types: BTreeSet<_> = changed.iter().map(|(_, it)| it.object_type).collect();
    let mut resolved = Vec::new();
    for reader in older.snapshot.stacks.iter_lazy() {
        for search in list_searches(reader, &types) {
            let edits: Vec<_> = changed
                .iter()
                .filter(|(_, object)| search.finds(object))
                .collect();
            if !edits.is_empty()
                && let Some(result) = resolve(&older.snapshot, search)
                && result.owner != reader.id
                && let Some(reader_today) = older.revision.successor(reader.id)
                && let Some(owner) = older.revision.successor(result.owner)
            {
                // When a lookup returns a list, we can't tell which ID belongs to which object.
                // That only stops mattering if all of the objects change.
                let has_clear_ids = !search.search_type.is_list
                    || result
                        .objects
                        .iter()
                        .all(|address| edits.iter().any(|(_, it)| it.address == **address));
                let recorded_ids = if has_clear_ids {
                    result.pair_recorded_ids(&older.snapshot, reader, search)
                } else {
                    Vec::new()
                };
                resolved.push(ResolvedSearch {
                    reader: reader_today,
                    address: &search.address,
                    owner,
                    read: result.read,
                    recorded_ids,
                    edited: edits.iter().map(|(stack, _)| *stack).collect(),
                });
            }
        }
    }
    resolved
}

/// The result of a lookup, as predicted from the configuration.
struct WrittenResult<'a> {
    owner: StackId,
    objects: Vec<&'a Address>,
    read: AssumedRead,
}

impl<'a> WrittenResult<'a> {
    /// Pairs the matched objects with the IDs that the lookup recorded in the state of `reader`.
    /// Returns an empty list unless that state has the expected number of results, none of which
    /// has a known owner yet.
    fn pair_recorded_ids(
        &self,
        snapshot: &Snapshot,
        reader: &LazyStack,
        search: &WrittenSearch,
    ) -> Vec<(&'a Address, IdHash)> {
        if reader.state.is_none() {
            return Vec::new();
        }
        let records = reader.temporary_records();
        let Some((row, record)) = records
            .unpack_all()
            .iter()
            .enumerate()
            .find(|(_, it)| it.row.address == search.address)
        else {
            return Vec::new();
        };
        let ids: Vec<_> = record
            .row
            .attributes
            .mentioned_ids()
            .map(|it| it.id)
            .collect();
        // A lookup for a single object may still record several IDs for it.
        let count = if search.search_type.is_list {
            ids.len()
        } else {
            1
        };
        if count != self.objects.len()
            || !owners_found_by(
                &snapshot.claims,
                RowRef {
                    stack: reader.id,
                    row: row.into(),
                },
            )
            .is_empty()
        {
            return Vec::new();
        }
        self.objects.iter().copied().cycle().zip(ids).collect()
    }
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
    for reader in snapshot.stacks.iter_lazy().filter(|it| it.id != new.id) {
        for search in list_searches(reader, &types) {
            let changed = pairs
                .iter()
                .filter(|[before, after]| search.finds(before) != search.finds(after));
            retagged.extend(changed.map(|[it, _]| it.address.clone()));
        }
    }
    retagged
}

/// Lists all of a stack's lookups, provided that at least one is for one of `types`. Otherwise
/// returns an empty list without evaluating the stack.
pub(super) fn list_searches<'a>(
    stack: &'a LazyStack,
    types: &BTreeSet<&str>,
) -> &'a [WrittenSearch] {
    let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
    let blocks = modules.flat_map(|module| module.data_sources());
    let mut searches = blocks.filter_map(|(_, it)| SearchType::find(it.base().block().label()?));
    if !types.is_empty() && searches.any(|search| types.contains(search.finds)) {
        stack.written_searches()
    } else {
        &[]
    }
}

/// Lists the objects in all stacks' configurations that a lookup may match.
pub(super) fn list_candidates<'a>(
    snapshot: &'a Snapshot,
    search: &WrittenSearch,
) -> Vec<(StackId, &'a WrittenObject)> {
    let mut candidates = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        if has_blocks_of_type(stack, search.search_type.finds) {
            let objects = stack.written_objects().iter();
            candidates.extend(
                objects
                    .filter(|it| search.may_find(it))
                    .map(|it| (stack.id, it)),
            );
        }
    }
    candidates
}

/// Predicts the result of a lookup from the configuration. Returns `None` unless the whole result
/// belongs to a single stack, because different environments often reuse the same tags.
fn resolve<'a>(snapshot: &'a Snapshot, search: &WrittenSearch) -> Option<WrittenResult<'a>> {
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
    Some(WrittenResult {
        owner,
        objects: found.iter().map(|(_, it)| &it.address).collect(),
        read: AssumedRead::BySearch(attributes.into()),
    })
}

fn find_id(owner: &LazyStack, address: &Address) -> Option<IdHash> {
    if owner.state.is_none() {
        return Some(opaque_id(&owner.name, address));
    }
    let records = owner.temporary_records();
    let record = records
        .unpack_all()
        .iter()
        .find(|it| it.row.address == *address)?;
    record.row.own_ids().next()
}
