//! Adds stacks from other repositories to the dependency graph, if they are directly connected to a
//! selected stack.
//!
//! These neighbors are known only from the organization index, the database that repositories
//! publish their stacks to. A *hidden* stack is one whose repository and name the index withholds.
//! A *line* is the list of stacks that one dependency or conflict connects, and `at` is an index
//! into `Graph::stacks`.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::published::IndexRow;
use serde_json::{Value, json};

use super::Graph;

/// Returns the ID of the graph node that represents `stack`. Hidden stacks with the same contact
/// share one node.
pub(super) fn node_id(snapshot: &Snapshot, stack: StackId) -> StackId {
    let published = snapshot.first_row_elsewhere(stack).map(|row| &row.stack);
    match published
        .filter(|it| it.is_hidden())
        .and_then(|it| it.person_to_ask())
    {
        Some(person) => StackId::elsewhere(&format!("hidden stacks: ask {person}"), 0),
        None => stack,
    }
}

/// Removes the stacks in other repositories from each line.
pub(super) fn lines_within_workspace(lines: &[Vec<StackId>]) -> Vec<Vec<StackId>> {
    let within = |line: &Vec<StackId>| {
        line.iter()
            .copied()
            .filter(|it| !it.is_elsewhere())
            .collect()
    };
    lines.iter().map(within).collect()
}

/// Finds the stacks in other repositories that share a line with a selected stack. The result may
/// contain repeats.
pub(super) fn find_neighbors(lines: &[Vec<StackId>], selected: &BTreeSet<StackId>) -> Vec<StackId> {
    let touching = lines
        .iter()
        .filter(|line| line.iter().any(|it| selected.contains(it)));
    touching
        .flatten()
        .copied()
        .filter(|it| it.is_elsewhere())
        .collect()
}

impl<'a> Graph<'a> {
    pub(super) fn is_elsewhere(&self, at: usize) -> bool {
        self.stacks[at].stack.is_elsewhere()
    }

    /// Returns the first record that the node's stack published to the organization index. `None`
    /// for a stack in the workspace, and for a node that groups hidden stacks.
    fn published_row(&self, at: usize) -> Option<&'a IndexRow> {
        self.snapshot.first_row_elsewhere(self.stacks[at].stack)
    }

    /// Returns the URL that a node from another repository links to.
    pub(super) fn url(&self, at: usize) -> Option<String> {
        self.published_row(at)?.url()
    }

    /// Builds the JSON for a node from another repository. It has the same fields as a stack in the
    /// workspace, mostly empty, plus `elsewhere`.
    pub(super) fn neighbor_json(&self, at: usize) -> Value {
        let hidden = || json!({ "repository": null, "stack": null, "url": null });
        json!({
            "name": self.name(at),
            "directory": null,
            "workspace": null,
            "rows": null,
            "claims": null,
            "state": null,
            "unreadable": [],
            "source": null,
            "cycle": null,
            "elsewhere": self.published_row(at).map_or_else(hidden, IndexRow::to_json),
        })
    }
}
