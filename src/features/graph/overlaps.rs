//! Adds overlaps to the stack dependency graph.
//!
//! An overlap is a conflict between resources that manage different objects, for example two stacks
//! that each set the only policy of one bucket. It is drawn with the same kind of line as a
//! duplicate (one object managed twice), since both are conflicts.

use std::collections::BTreeMap;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::count_noun;
use gantrycd_claims::{ClaimIndex, Conflict, all_overlaps};
use gantrycd_inputs::project::StackId;
use serde_json::{Value, json};

use super::json::stack_and_row_json;
use super::{DuplicateLine, Graph, Selection};

/// Finds the overlaps that pass the selection's realm filter, sorted by the resource instance that
/// causes them.
pub(super) fn find_overlaps<'a>(
    snapshot: &Snapshot,
    claims: &'a ClaimIndex,
    selection: &Selection,
) -> Vec<&'a Conflict> {
    let is_in_realm = |overlap: &&Conflict| {
        let stack = overlap
            .parties()
            .find_map(|row| snapshot.stacks.try_plan(row.stack));
        stack.is_some_and(|stack| {
            let mut realms = stack.realms.iter();
            selection.includes_realm(None) || realms.any(|it| selection.includes_realm(Some(it)))
        })
    };
    let mut overlaps: Vec<_> = all_overlaps(claims).filter(is_in_realm).collect();
    overlaps.sort_by_cached_key(|it| {
        (
            it.causes[0],
            relation_name(it),
            it.consumer_rows().collect::<Vec<_>>(),
        )
    });
    overlaps
}

/// Returns the distinct stacks involved in an overlap, sorted.
pub(super) fn overlap_stacks(overlap: &Conflict) -> Vec<StackId> {
    let mut stacks: Vec<_> = overlap.parties().map(|row| row.stack).collect();
    stacks.sort_unstable();
    stacks.dedup();
    stacks
}

impl<'a> Graph<'a> {
    /// Connects the stack that causes each overlap to the other stacks involved. If two stacks
    /// already have a line for their duplicates, it is reused. Otherwise a new line is appended.
    pub(super) fn add_overlaps(&mut self, overlaps: Vec<&'a Conflict>) {
        let mut lines: BTreeMap<[usize; 2], Vec<usize>> = BTreeMap::new();
        for overlap in overlaps {
            let Some(cause) = self.position(overlap.causes[0].stack) else {
                continue;
            };
            let others = overlap_stacks(overlap)
                .into_iter()
                .filter_map(|stack| self.position(stack));
            let others: Vec<_> = others.filter(|other| *other != cause).collect();
            for &other in &others {
                let pair = [cause.min(other), cause.max(other)];
                lines.entry(pair).or_default().push(self.overlaps.len());
            }
            self.overlaps
                .extend((!others.is_empty()).then_some(overlap));
        }
        for line in &mut self.duplicate_lines {
            line.overlaps = lines.remove(&line.stacks).unwrap_or_default();
        }
        self.duplicate_lines
            .extend(lines.into_iter().map(|(stacks, overlaps)| DuplicateLine {
                stacks,
                duplicates: Vec::new(),
                overlaps,
            }));
    }
}

impl DuplicateLine {
    /// Formats the line's label, such as `2 duplicates, 1 overlap`.
    pub(super) fn label(&self) -> String {
        let counts = [
            (self.duplicates.len(), "duplicate"),
            (self.overlaps.len(), "overlap"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        counts
            .map(|(count, noun)| count_noun(count, noun))
            .collect::<Vec<_>>()
            .join(", ")
    }
}

fn relation_name(overlap: &Conflict) -> &'static str {
    overlap.relation().map_or("", |relation| relation.as_str())
}

pub(super) fn overlap_json(graph: &Graph, overlap: &Conflict) -> Value {
    let others = overlap
        .consumer_rows()
        .map(|row| stack_and_row_json(graph, row));
    json!({
        "relation": relation_name(overlap),
        "harm": overlap.harm,
        "cause": stack_and_row_json(graph, overlap.causes[0]),
        "others": Vec::from_iter(others),
    })
}
