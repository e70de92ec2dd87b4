//! The stacks of other repositories that have a line to a stack of the graph.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::published::IndexRow;
use serde_json::{Value, json};

use super::Graph;

/// The node that stands for a stack. All hidden stacks with one contact share a node.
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

/// The lines without their stacks of other repositories.
pub(super) fn lines_within_workspace(lines: &[Vec<StackId>]) -> Vec<Vec<StackId>> {
    let within = |line: &Vec<StackId>| {
        line.iter()
            .copied()
            .filter(|it| !it.is_elsewhere())
            .collect()
    };
    lines.iter().map(within).collect()
}

/// The nodes of other repositories on the lines that touch a selected stack.
pub(super) fn find_neighbours(
    lines: &[Vec<StackId>],
    selected: &BTreeSet<StackId>,
) -> Vec<StackId> {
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

    /// A row of a visible stack of another repository.
    fn published_row(&self, at: usize) -> Option<&'a IndexRow> {
        self.snapshot.first_row_elsewhere(self.stacks[at].stack)
    }

    /// The link of a node of another repository.
    pub(super) fn url(&self, at: usize) -> Option<String> {
        self.published_row(at)?.url()
    }

    /// Has the members of a stack of the workspace, and `elsewhere`.
    pub(super) fn neighbour_json(&self, at: usize) -> Value {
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
