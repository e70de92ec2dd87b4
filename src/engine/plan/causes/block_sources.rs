//! Searches the sources of a change once for each block. A search evaluates the stack many times,
//! and a block can have thousands of instances.
//!
//! With `name = "${var.prefix}-${each.key}"`, a new prefix replaces all instances. A search for the
//! first and the last of them is enough to find that source.

use std::sync::OnceLock;

use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;

use crate::model::Stack;

use super::change_sources::{changes_object, search_sources};
use super::source_locator::ChangeSource;
use super::suspects::FileLookup;

/// Up to this number, each changing instance gets a search of its own, because each may have its
/// own entry in a map.
const MAX_SEPARATE_INSTANCES: usize = 8;

/// The searches of one stack. Each runs when it is first needed.
#[derive(Default)]
struct SourceSearches {
    searches: Vec<SourceSearch>,
    position_of_row: FxHashMap<RowId, usize>,
}

struct SourceSearch {
    /// The first and the last of the rows that it stands for.
    samples: [RowId; 2],
    sources: OnceLock<Vec<ChangeSource>>,
}

/// The texts outside of a row's block that may decide its change, the likeliest first.
pub fn find_change_sources<'a>(
    stack: &'a Stack,
    row: RowId,
    files: FileLookup,
) -> &'a [ChangeSource] {
    let all = stack.query_cache.get_or_init(|| SourceSearches::new(stack));
    let Some(position) = all.position_of_row.get(&row) else {
        // The row keeps its object.
        return &[];
    };
    let search = &all.searches[*position];
    search.sources.get_or_init(|| {
        let [first, last] = search.samples;
        let mut sources = search_sources(stack, first, files);
        if last != first {
            // A text that only explains one instance is not the cause of all.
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
