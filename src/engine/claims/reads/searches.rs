//! Joins the objects that data sources have found with the rows that own them.
//!
//! ```hcl
//! # network
//! resource "aws_subnet" "a" { tags = { Tier = "private" } }
//!
//! # app: a search. Its state has the ids of the subnets that it has found.
//! data "aws_subnets" "private" { tags = { Tier = "private" } }
//! ```
//!
//! These ids lead to the rows (the resource instances) of `network`. The search is endangered if
//! each found object is removed or loses a property, such as a tag. The caller then evaluates its
//! criteria.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, IdHash, Mode};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::{IdentityAfter, Stack};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};

use crate::index::FactsChange;
use crate::index::table::{ClaimEntry, SortedEntries};
use crate::{ClaimIndex, RowRef, SharedKey, StackFacts};

/// The results of a stack's searches.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct SearchFacts {
    /// Sorted by row.
    pub(crate) results: Box<[SearchResult]>,
}

/// The stacks in which a search has found an object. They are few, and only their tags are
/// evaluated.
#[derive(Clone, Default, Debug)]
pub(crate) struct SearchedStacks {
    /// A stack stays here after its last search is gone.
    all: OrdSet<StackId>,
    /// The stacks whose changed rows are unknown, because they are new or were edited.
    unexamined: OrdSet<StackId>,
    /// The rows whose object is removed or loses a property. Each list is sorted and not empty.
    changed_rows: OrdMap<StackId, Arc<[RowId]>>,
}

impl SearchedStacks {
    fn add(&mut self, stack: StackId) {
        if self.all.insert(stack).is_none() {
            self.unexamined.insert(stack);
        }
    }

    /// Drops the changed rows of a stack that was edited or deleted.
    pub(crate) fn forget_rows(&mut self, stack: StackId, is_deleted: bool) {
        if self.all.remove(&stack).is_some() {
            self.changed_rows.remove(&stack);
            self.unexamined.remove(&stack);
            if !is_deleted {
                self.add(stack);
            }
        }
    }

    fn is_changed(&self, row: RowRef) -> bool {
        let rows = self.changed_rows.get(&row.stack);
        rows.is_some_and(|rows| rows.binary_search(&row.row).is_ok())
    }
}

/// The objects that a data source found in its last apply.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct SearchResult {
    pub(crate) row: RowId,
    pub(crate) address: Address,
    /// Never empty. One object can have several ids.
    ids: Box<[IdHash]>,
    /// Whether the next apply deletes the data source.
    pub(crate) is_gone: bool,
}

impl SearchResult {
    pub(crate) fn is_list(&self) -> bool {
        SearchType::find(&self.address.resource_type).is_some_and(|search| search.is_list)
    }
}

impl SearchFacts {
    pub(crate) fn new(stack: &Stack) -> Self {
        let results = stack.records_enumerated().filter_map(|(id, record)| {
            let row = &stack.rows[id];
            let found = record.row.attributes.mentioned_ids();
            let is_search = row.address.mode == Mode::Data
                && found.clone().next().is_some()
                && SearchType::find(&row.address.resource_type).is_some();
            (is_search && !stack.is_ignored(row.resource_id)).then(|| SearchResult {
                row: id,
                address: row.address.clone(),
                ids: found.map(|mention| mention.id).collect(),
                is_gone: row.change.identity_after == IdentityAfter::Gone,
            })
        });
        Self {
            results: results.collect(),
        }
    }
}

impl ClaimIndex {
    /// Updates the table of found and owned ids. Returns the stacks whose results may have another
    /// owner now.
    pub(crate) fn update_searches(&mut self, changes: &[FactsChange]) -> BTreeSet<StackId> {
        let (mut old, mut new, mut readers) = (Vec::new(), Vec::new(), BTreeSet::new());
        for change in changes {
            let versions = [change.old.as_deref(), change.new.as_deref()];
            for (entries, facts) in [&mut old, &mut new].into_iter().zip(versions) {
                for entry in facts.into_iter().flat_map(search_entries) {
                    if !entry.is_reader
                        && !has_same_object(change.old.as_deref(), change.new.as_deref(), entry.row)
                    {
                        let found = self.search_entries.with_hash(entry.hash).iter();
                        readers.extend(found.filter(|it| it.is_reader).map(|it| it.stack));
                    }
                    entries.push(entry);
                }
            }
        }
        self.search_entries
            .replace(&SortedEntries::new(old), &SortedEntries::new(new));
        let changed = changes.iter().map(|change| change.stack);
        let searching = changed
            .chain(readers.iter().copied())
            .filter(|it| self.has_stack(*it));
        let owners = searching.flat_map(|stack| {
            self.facts(stack)
                .searches
                .results
                .iter()
                .map(move |result| (stack, result))
        });
        let owners = owners.flat_map(|(stack, result)| self.found_owners(stack, result));
        for stack in owners.map(|owner| owner.stack).collect::<BTreeSet<_>>() {
            self.searched_stacks.add(stack);
        }
        readers
    }

    /// Whether a search of another stack may have found one of its objects.
    pub fn is_searched(&self, stack: StackId) -> bool {
        self.searched_stacks.all.contains(&stack)
    }

    /// The stacks with a recorded search for one object, each with the type of that object.
    pub fn single_searches(&self) -> impl Iterator<Item = (StackId, &'static str)> {
        self.all_facts().flat_map(|facts| {
            let results = facts.searches.results.iter().filter(|it| !it.is_gone);
            let types = results.filter_map(|it| SearchType::find(&it.address.resource_type));
            types
                .filter(|it| !it.is_list)
                .map(|it| (facts.id, it.finds))
        })
    }

    /// The rows of other stacks whose object a data source has found.
    pub fn owners_found_by(&self, reader: RowRef) -> BTreeSet<RowRef> {
        let result = self
            .facts(reader.stack)
            .searches
            .results
            .iter()
            .find(|result| result.row == reader.row);
        result
            .map(|it| self.found_owners(reader.stack, it))
            .unwrap_or_default()
    }

    pub fn unexamined_searched_stacks(&self) -> Vec<StackId> {
        self.searched_stacks.unexamined.iter().copied().collect()
    }

    /// Sets the changed rows of the [unexamined stacks](Self::unexamined_searched_stacks). Returns
    /// all [search keys](Self::search_keys).
    pub fn examine_searched_stacks(
        &mut self,
        stacks: Vec<(StackId, Arc<[RowId]>)>,
    ) -> Vec<SharedKey> {
        for (stack, rows) in stacks {
            self.searched_stacks.unexamined.remove(&stack);
            if !rows.is_empty() {
                self.searched_stacks.changed_rows.insert(stack, rows);
            }
        }
        self.search_keys().collect()
    }

    /// The keys of the found objects that an apply changes. An object of any stack may take their
    /// place, so each edit can change their findings.
    pub(crate) fn search_keys(&self) -> impl Iterator<Item = SharedKey> {
        let changed = self.searched_stacks.changed_rows.iter();
        let changed =
            changed.flat_map(|(&stack, rows)| rows.iter().map(move |&row| RowRef { stack, row }));
        let found = changed.filter(|owner| self.searches_of(*owner).next().is_some());
        found.map(|owner| self.loss_key(owner))
    }

    /// The data sources that have found the object of a row. One can occur twice.
    pub fn searches_of(&self, owner: RowRef) -> impl Iterator<Item = RowRef> {
        let ids = self.facts(owner.stack).ids.owned.ids_of_row(owner.row);
        ids.flat_map(move |id| self.searches_with_id(self.facts(owner.stack), owner.row, id))
    }

    pub(crate) fn searches_with_id(
        &self,
        owner: &StackFacts,
        row: RowId,
        id: IdHash,
    ) -> impl Iterator<Item = RowRef> {
        let readers = self.rows_with_id(id, true);
        readers.filter(move |reader| self.can_find(*reader, owner, row, id))
    }

    /// The rows of other stacks that own an id which a row has found.
    fn owners_of_id(&self, reader: RowRef, id: IdHash) -> impl Iterator<Item = RowRef> {
        let owners = self.rows_with_id(id, false);
        owners.filter(move |owner| self.can_find(reader, self.facts(owner.stack), owner.row, id))
    }

    /// The rows that own the objects of a result.
    pub(crate) fn found_owners(&self, stack: StackId, result: &SearchResult) -> BTreeSet<RowRef> {
        let row = result.row;
        result
            .ids
            .iter()
            .flat_map(|id| self.owners_of_id(RowRef { stack, row }, *id))
            .collect()
    }

    /// Selects the `readers` of an owner whose found objects all change, each with the sorted rows
    /// of these objects. A reader is returned only for the first of these rows, so that a list has
    /// one finding.
    pub fn endangered_searches(
        &self,
        owner: RowRef,
        readers: BTreeSet<RowRef>,
    ) -> Vec<(RowRef, Vec<RowRef>)> {
        let is_changed = |row: &RowRef| self.searched_stacks.is_changed(*row);
        if !is_changed(&owner) {
            return Vec::new();
        }
        let endangered = readers.into_iter().filter_map(|reader| {
            let results = &self.facts(reader.stack).searches.results;
            let position = results.binary_search_by_key(&reader.row, |it| it.row);
            let result = Some(&results[position.ok()?]).filter(|result| !result.is_gone)?;
            let owners = result.ids.iter().map(|id| {
                let changed = self.owners_of_id(reader, *id).find(is_changed);
                changed.filter(|row| *row >= owner)
            });
            let owners: BTreeSet<_> = owners.collect::<Option<_>>()?;
            (owners.first() == Some(&owner))
                .then(|| (reader, owners.into_iter().collect::<Vec<_>>()))
        });
        endangered.collect()
    }

    /// Lists the rows that own an id, or with `are_readers` the data sources that have found it.
    /// Owners sort before readers, so the time for them does not depend on the number of readers.
    pub(crate) fn rows_with_id(
        &self,
        id: IdHash,
        are_readers: bool,
    ) -> impl Iterator<Item = RowRef> {
        let entries = self.search_entries.with_hash(id.into());
        let (owners, readers) = entries.split_at(entries.partition_point(|it| !it.is_reader));
        let entries = if are_readers { readers } else { owners };
        entries
            .iter()
            .map(|&ClaimEntry { stack, row, .. }| RowRef { stack, row })
    }

    /// Whether an id in the result of a data source can mean the object of a row. A data source for
    /// one object records its realm. A list can be in each realm of its stack.
    fn can_find(&self, reader: RowRef, owner: &StackFacts, row: RowId, id: IdHash) -> bool {
        match self.facts(reader.stack).uses_of_row(reader.row).first() {
            Some(found) => {
                owner
                    .uses_of_row(row)
                    .first()
                    // An assumed row with a generated id has no identity.
                    .map_or(!owner.state.is_known(), |it| it.realm == found.realm)
                    && self.may_mean_object(reader.into(), owner, row, id)
            }
            None => self.can_use_id(reader.into(), owner, row, id),
        }
    }
}

/// Whether two versions of a stack have the same owner in a row.
fn has_same_object(old: Option<&StackFacts>, new: Option<&StackFacts>, row: RowId) -> bool {
    let (Some(old), Some(new)) = (old, new) else {
        return false;
    };
    Arc::ptr_eq(&old.ids.owned, &new.ids.owned)
        && (&old.state, old.servers.get(row)) == (&new.state, new.servers.get(row))
        && old.objects.has_same_uses(&new.objects, row)
}

/// Lists the table entries for the ids that a stack owns or has found. Only objects that a search
/// or a short id can name get an entry. They need an identity, unless their row is assumed.
fn search_entries(facts: &StackFacts) -> impl Iterator<Item = ClaimEntry> {
    let entry = |row, id, is_reader| ClaimEntry::for_id(facts.id, row, id, is_reader);
    let owned = facts.ids.owned.ids.iter().filter(|(row, _)| {
        let key = facts.objects.keys_of(*row).first();
        key.map_or(!facts.state.is_known(), |key| key.is_found_by_id)
    });
    let found = facts
        .searches
        .results
        .iter()
        .flat_map(move |it| it.ids.iter().map(move |id| entry(it.row, *id, true)));
    owned
        .map(move |(row, id)| entry(*row, *id, false))
        .chain(found)
}
