//! Matches the results of *searches* (data sources that look up objects by tags or filters) with
//! the resources that own those objects.
//!
//! ```hcl
//! # network
//! resource "aws_subnet" "a" { tags = { Tier = "private" } }
//!
//! # app: the state records the IDs of the subnets that this search found.
//! data "aws_subnets" "private" { tags = { Tier = "private" } }
//! ```
//!
//! The recorded IDs lead to the [rows](gantrycd_identity::StateRow) in `network`. A search is at
//! risk if every object it found is removed or loses a property, such as a tag. The caller then
//! evaluates the search's criteria to see whether it really breaks.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::IdHash;
use gantrycd_identity::search::SearchType;
use gantrycd_inputs::project::{RowId, StackId};

use crate::index::facts::StackFacts;
use crate::index::keys::KeyKind;
use crate::index::losses::loss_key;
use crate::index::reach::{can_use_id, may_mean_object};
use crate::index::search_results::{SearchResult, findable_owners};
use crate::index::{ClaimIndex, FactsChange};
use crate::model::{RowRef, SharedKey};

/// Finds the stacks that own the results of lookups, and returns those whose lookup results may now
/// have a different owner.
pub(crate) fn update_searches(
    claims: &mut ClaimIndex,
    changes: &[FactsChange],
) -> BTreeSet<StackId> {
    let mut readers = BTreeSet::new();
    // If every stack is new, all readers are examined anyway.
    let is_first =
        changes.len() == claims.stacks.len() && changes.iter().all(|it| it.old.is_none());
    for change in changes.iter().filter(|_| !is_first) {
        let (old, new) = (change.old.as_deref(), change.new.as_deref());
        for (row, id) in old.iter().chain(&new).flat_map(|it| &it.ids.owned.ids) {
            if !has_same_object(old, new, *row) {
                let found = claims.keys[KeyKind::Id].users((*id).into());
                readers.extend(found.iter().map(|it| it.stack));
            }
        }
    }
    let changed = changes.iter().map(|change| change.stack);
    let searching = changed
        .chain(readers.iter().copied())
        .filter(|it| claims.has_stack(*it));
    let owners = searching.flat_map(|stack| {
        claims
            .facts(stack)
            .searches
            .results
            .iter()
            .map(move |result| (stack, result))
    });
    let owners = owners.flat_map(|(stack, result)| found_owners(claims, stack, result));
    for stack in owners.map(|owner| owner.stack).collect::<BTreeSet<_>>() {
        claims.searched_stacks.add(stack);
    }
    readers
}

/// Whether a data source lookup in another stack may have found one of this stack's objects.
pub fn is_searched(claims: &ClaimIndex, stack: StackId) -> bool {
    claims.searched_stacks.all.contains(&stack)
}

/// Lists the recorded lookups that expect exactly one result, as pairs of their stack and the
/// resource type they find.
pub fn single_searches(claims: &ClaimIndex) -> impl Iterator<Item = (StackId, &'static str)> {
    claims.all_facts().flat_map(|facts| {
        let results = facts.searches.results.iter().filter(|it| !it.is_gone);
        let types = results.filter_map(|it| SearchType::find(&it.address.resource_type));
        types
            .filter(|it| !it.is_list)
            .map(|it| (facts.id, it.finds))
    })
}

/// Returns the resource instances in other stacks whose objects a data source has found.
pub fn owners_found_by(claims: &ClaimIndex, reader: RowRef) -> BTreeSet<RowRef> {
    let result = claims
        .facts(reader.stack)
        .searches
        .results
        .iter()
        .find(|result| result.row == reader.row);
    result.map_or_default(|it| found_owners(claims, reader.stack, it))
}

pub fn unexamined_searched_stacks(claims: &ClaimIndex) -> Vec<StackId> {
    claims.searched_stacks.unexamined.iter().copied().collect()
}

/// Stores the changed rows that the caller computed for the [unexamined
/// stacks](unexamined_searched_stacks), and returns all [search keys](search_keys).
pub fn examine_searched_stacks(
    claims: &mut ClaimIndex,
    stacks: Vec<(StackId, Arc<[RowId]>)>,
) -> Vec<SharedKey> {
    for (stack, rows) in stacks {
        claims.searched_stacks.unexamined.remove(&stack);
        if !rows.is_empty() {
            claims.searched_stacks.changed_rows.insert(stack, rows);
        }
    }
    search_keys(claims).collect()
}

/// Returns the keys of the objects that a lookup has found and that an apply changes. An object in
/// any stack could take their place, so every edit can affect their findings.
pub(crate) fn search_keys(claims: &ClaimIndex) -> impl Iterator<Item = SharedKey> {
    let changed = claims.searched_stacks.changed_rows.iter();
    let changed =
        changed.flat_map(|(&stack, rows)| rows.iter().map(move |&row| RowRef { stack, row }));
    let found = changed.filter(|owner| searches_of(claims, *owner).next().is_some());
    found.map(|owner| loss_key(claims, owner))
}

/// Returns the data sources that have found `owner`'s object, possibly with repetitions.
pub fn searches_of(claims: &ClaimIndex, owner: RowRef) -> impl Iterator<Item = RowRef> {
    let ids = claims.facts(owner.stack).ids.owned.ids_of_row(owner.row);
    ids.flat_map(move |id| searches_with_id(claims, claims.facts(owner.stack), owner.row, id))
}

pub(crate) fn searches_with_id(
    claims: &ClaimIndex,
    owner: &StackFacts,
    row: RowId,
    id: IdHash,
) -> impl Iterator<Item = RowRef> {
    let readers = claims.keys[KeyKind::Id].users(id.into()).iter();
    let readers = readers.map(|it| claims.facts(it.stack).row(it.row));
    readers.filter(move |reader| can_find(claims, *reader, owner, row, id))
}

/// Returns the resource instances in other stacks that own `id`, which `reader` has found.
fn owners_of_id(claims: &ClaimIndex, reader: RowRef, id: IdHash) -> impl Iterator<Item = RowRef> {
    let owners = findable_owners(claims, id);
    owners.filter(move |owner| can_find(claims, reader, claims.facts(owner.stack), owner.row, id))
}

/// Returns the resource instances in other stacks that own the objects in a lookup result.
pub(crate) fn found_owners(
    claims: &ClaimIndex,
    stack: StackId,
    result: &SearchResult,
) -> BTreeSet<RowRef> {
    let row = result.row;
    result
        .ids
        .iter()
        .flat_map(|id| owners_of_id(claims, RowRef { stack, row }, *id))
        .collect()
}

/// Selects the `readers` for which every found object changes, each with the sorted rows that own
/// those objects. A reader is only returned if `owner` is the first of these rows, so that a lookup
/// with several results produces a single finding.
pub fn endangered_searches(
    claims: &ClaimIndex,
    owner: RowRef,
    readers: BTreeSet<RowRef>,
) -> Vec<(RowRef, Vec<RowRef>)> {
    let is_changed = |row: &RowRef| claims.searched_stacks.is_changed(*row);
    if !is_changed(&owner) {
        return Vec::new();
    }
    let endangered = readers.into_iter().filter_map(|reader| {
        let results = &claims.facts(reader.stack).searches.results;
        let position = results.binary_search_by_key(&reader.row, |it| it.row);
        let result = Some(&results[position.ok()?]).filter(|result| !result.is_gone)?;
        let owners = result.ids.iter().map(|id| {
            let changed = owners_of_id(claims, reader, *id).find(is_changed);
            changed.filter(|row| *row >= owner)
        });
        let owners: BTreeSet<_> = owners.collect::<Option<_>>()?;
        (owners.first() == Some(&owner)).then(|| (reader, owners.into_iter().collect::<Vec<_>>()))
    });
    endangered.collect()
}

/// Whether an ID in a data source's result can refer to the object in `owner`'s `row`. A
/// single-object data source records its realm, whereas a list's results can be in any of its
/// stack's realms.
fn can_find(
    claims: &ClaimIndex,
    reader: RowRef,
    owner: &StackFacts,
    row: RowId,
    id: IdHash,
) -> bool {
    match claims.facts(reader.stack).uses_of_row(reader.row).first() {
        Some(found) => {
            owner
                .uses_of_row(row)
                .first()
                // Without real state, a resource whose ID is generated has no identity to compare.
                .map_or(!owner.state.is_known(), |it| it.realm == found.realm)
                && may_mean_object(claims, reader.into(), owner, row, id)
        }
        None => can_use_id(claims, reader.into(), owner, row, id),
    }
}

/// Whether `row` owns the same object in both versions of a stack.
fn has_same_object(old: Option<&StackFacts>, new: Option<&StackFacts>, row: RowId) -> bool {
    let (Some(old), Some(new)) = (old, new) else {
        return false;
    };
    Arc::ptr_eq(&old.ids.owned, &new.ids.owned)
        && (&old.state, old.servers.get(row)) == (&new.state, new.servers.get(row))
        && old.objects.has_same_uses(&new.objects, row)
}
