//! Lists the objects with data that an apply destroys, and that no finding about a move names.

use std::collections::BTreeSet;

use crate::engine::claims::RowRef;
use crate::engine::plan::{Action, LazyStack};
use crate::identity::ResourceType;

use super::Snapshot;

/// A deletion is mostly intended. But it can also be half of a move that nothing shows.
pub(crate) fn find_data_losses(
    snapshot: &Snapshot,
    is_wanted: impl Fn(&LazyStack) -> bool,
) -> Vec<RowRef> {
    let mut moving = BTreeSet::new();
    for found in snapshot.stack_moves() {
        let named = found.lost_objects().chain(&found.accepted);
        moving.extend(named.map(|object| found.old_row(object)));
    }
    let mut losses = Vec::new();
    let stacks = snapshot.stacks.iter_lazy();
    for stack in stacks.filter(|it| it.outline.removes_objects && is_wanted(it)) {
        let rows = &stack.force().rows;
        for row in rows.indices() {
            let at = RowRef {
                stack: stack.id,
                row,
            };
            if matches!(rows.change(row).action, Action::Destroy | Action::Replace)
                && has_content(ResourceType::find(&snapshot.address(at).resource_type))
                && !moving.contains(&at)
            {
                losses.push(at);
            }
        }
    }
    losses
}

pub(super) fn has_content(known: &ResourceType) -> bool {
    known.is_irreplaceable() || known.loses.is_some()
}
