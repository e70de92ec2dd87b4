//! Caches the search for a change's sources: the places outside a resource's block, such as a
//! module argument or a variable file, that cause the change. A search evaluates the stack many
//! times and a block can have thousands of instances, so the instances of a large block share one
//! result.
//!
//! With `name = "${var.prefix}-${each.key}"`, a new prefix replaces every instance. Searching for
//! the first and the last instance is enough to find that source.

use std::sync::OnceLock;

use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;

use crate::model::Stack;

use super::change_sources::{changes_object, search_sources};
use super::source_locator::ChangeSource;
use super::suspects::FileLookup;

/// If at most this many instances of a block change in the same way, each is searched separately,
/// because each may come from its own map entry.
const MAX_SEPARATE_INSTANCES: usize = 8;

/// The source searches for one stack. Each one runs on first use.
#[derive(Default)]
struct SourceSearches {
    searches: Vec<SourceSearch>,
    position_of_row: FxHashMap<RowId, usize>,
}

struct SourceSearch {
    /// The first and last of the resource instances that share this search.
    samples: [RowId; 2],
    sources: OnceLock<Vec<ChangeSource>>,
}

/// Returns the places outside a resource instance's block that may cause its change, most likely
/// first.
pub fn find_change_sources<'a>(
    stack: &'a Stack,
    row: RowId,
    files: FileLookup,
) -> &'a [ChangeSource] {
    let all = stack.query_cache.get_or_init(|| SourceSearches::new(stack));
    let Some(position) = all.position_of_row.get(&row) else {
        // The next apply doesn't add, remove or rename this object.
        return &[];
    };
    let search = &all.searches[*position];
    search.sources.get_or_init(|| {
        let [first, last] = search.samples;
        let mut sources = search_sources(stack, first, files);
        if last != first {
            // A source that explains only one of the samples can't be the cause for all instances.
            let others = search_sources(stack, last, files);
            sources.retain(|source| others.contains(source));
        }
        sources
    })
}

impl SourceSearches {
    fn new(stack: &Stack) -> Self {
        let mut by_block: FxHashMap<_, Vec<RowId>> = FxHashMap::default();
        for row in stack
            .rows
            .indices()
            .filter(|row| changes_object(stack, *row))
        {
            let address = stack.address(row);
            let calls: Vec<_> = address
                .module
                .steps()
                .iter()
                .map(|(name, _)| name)
                .collect();
            let block = (calls, &address.resource_type, &address.name);
            let action = stack.rows.change(row).action;
            by_block.entry((block, action)).or_default().push(row);
        }
        let mut all = Self::default();
        for rows in by_block.into_values() {
            let size = if rows.len() > MAX_SEPARATE_INSTANCES {
                rows.len()
            } else {
                1
            };
            for part in rows.chunks(size) {
                let position = all.searches.len();
                all.position_of_row
                    .extend(part.iter().map(|row| (*row, position)));
                all.searches.push(SourceSearch {
                    samples: [part[0], part[part.len() - 1]],
                    sources: OnceLock::new(),
                });
            }
        }
        all
    }
}
