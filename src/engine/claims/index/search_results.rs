//! Stores the results of *searches*: data sources such as `aws_subnets` that look up objects by
//! tags or filters.
//!
//! A search's state lists the IDs it found, which lead to the [rows](gantrycd_identity::StateRow)
//! that own those objects in other stacks. Removing such an object or changing its tags can break
//! the search. This module holds the data, and `reads::searches` does the matching.

use std::sync::Arc;

use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, IdHash, Mode};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::{IdentityAfter, Stack};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};

use crate::index::ClaimIndex;
use crate::index::keys::KeyKind;
use crate::model::RowRef;

/// The recorded results of a stack's data source lookups.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct SearchFacts {
    /// Sorted by row.
    pub(crate) results: Box<[SearchResult]>,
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

/// The objects that a data source found during its last apply.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct SearchResult {
    pub(crate) row: RowId,
    pub(crate) address: Address,
    /// The IDs that were found. Never empty, and may contain several IDs for one object.
    pub(crate) ids: Box<[IdHash]>,
    /// Whether the next apply deletes the data source.
    pub(crate) is_gone: bool,
}

impl SearchResult {
    pub(crate) fn is_list(&self) -> bool {
        SearchType::find(&self.address.resource_type).is_some_and(|search| search.is_list)
    }
}

/// Tracks the stacks that own an object found by a data source lookup. There are few of them, and
/// only these need their tags evaluated.
#[derive(Clone, Default, Debug)]
pub(crate) struct SearchedStacks {
    /// Every stack in which a lookup has found an object. A stack remains in the set even after the
    /// last such lookup is gone.
    pub(crate) all: OrdSet<StackId>,
    /// The stacks whose `changed_rows` have yet to be computed, because they were just added or
    /// edited.
    pub(crate) unexamined: OrdSet<StackId>,
    /// For each stack, the rows whose object is removed or loses a searchable property such as a
    /// tag. Each list is sorted and non-empty.
    pub(crate) changed_rows: OrdMap<StackId, Arc<[RowId]>>,
}

impl SearchedStacks {
    pub(crate) fn add(&mut self, stack: StackId) {
        if self.all.insert(stack).is_none() {
            self.unexamined.insert(stack);
        }
    }

    /// Discards the changed rows of an edited or deleted stack. An edited stack is queued to be
    /// examined again.
    pub(crate) fn forget_rows(&mut self, stack: StackId, is_deleted: bool) {
        if self.all.remove(&stack).is_some() {
            self.changed_rows.remove(&stack);
            self.unexamined.remove(&stack);
            if !is_deleted {
                self.add(stack);
            }
        }
    }

    pub(crate) fn is_changed(&self, row: RowRef) -> bool {
        let rows = self.changed_rows.get(&row.stack);
        rows.is_some_and(|rows| rows.binary_search(&row.row).is_ok())
    }
}

/// Lists the resource instances that own `id` and that a lookup or an import can find by it.
pub(crate) fn findable_owners(claims: &ClaimIndex, id: IdHash) -> impl Iterator<Item = RowRef> {
    let owners = claims.keys[KeyKind::Id].providers(id.into()).iter();
    owners.filter_map(|entry| {
        let facts = claims.facts(entry.stack);
        let key = facts.objects.keys_of(entry.row).first();
        (key.map_or(!facts.state.is_known(), |it| it.is_found_by_id)).then(|| facts.row(entry.row))
    })
}
