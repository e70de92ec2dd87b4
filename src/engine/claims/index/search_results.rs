//! Records what data sources have found by tags or filters, and in which stacks.

use std::sync::Arc;

use gantrycd_identity::search::SearchType;
use gantrycd_identity::{Address, IdHash, Mode};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::{IdentityAfter, Stack};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};

use crate::index::ClaimIndex;
use crate::index::table::ClaimEntry;
use crate::model::RowRef;

/// The results of a stack's searches.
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

/// The objects that a data source found in its last apply.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct SearchResult {
    pub(crate) row: RowId,
    pub(crate) address: Address,
    /// Never empty. One object can have several ids.
    pub(crate) ids: Box<[IdHash]>,
    /// Whether the next apply deletes the data source.
    pub(crate) is_gone: bool,
}

impl SearchResult {
    pub(crate) fn is_list(&self) -> bool {
        SearchType::find(&self.address.resource_type).is_some_and(|search| search.is_list)
    }
}

/// The stacks in which a search has found an object. They are few, and only their tags are
/// evaluated.
#[derive(Clone, Default, Debug)]
pub(crate) struct SearchedStacks {
    /// A stack stays here after its last search is gone.
    pub(crate) all: OrdSet<StackId>,
    /// The stacks whose changed rows are unknown, because they are new or were edited.
    pub(crate) unexamined: OrdSet<StackId>,
    /// The rows whose object is removed or loses a property. Each list is sorted and not empty.
    pub(crate) changed_rows: OrdMap<StackId, Arc<[RowId]>>,
}

impl SearchedStacks {
    pub(crate) fn add(&mut self, stack: StackId) {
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

    pub(crate) fn is_changed(&self, row: RowRef) -> bool {
        let rows = self.changed_rows.get(&row.stack);
        rows.is_some_and(|rows| rows.binary_search(&row.row).is_ok())
    }
}

/// Lists the rows that own an id, or with `are_readers` the data sources that have found it.
/// Owners sort before readers, so the time for them does not depend on the number of readers.
pub(crate) fn rows_with_id(
    claims: &ClaimIndex,
    id: IdHash,
    are_readers: bool,
) -> impl Iterator<Item = RowRef> {
    let entries = claims.search_entries.with_hash(id.into());
    let (owners, readers) = entries.split_at(entries.partition_point(|it| !it.is_reader));
    let entries = if are_readers { readers } else { owners };
    entries
        .iter()
        .map(|&ClaimEntry { stack, row, .. }| RowRef { stack, row })
}
