//! Lists the objects with data that an apply destroys, and that no finding about a move names.

use std::collections::BTreeSet;

use crate::engine::claims::RowRef;
use crate::engine::plan::{Action, LazyStack};
use crate::identity::ResourceType;

use super::Snapshot;

impl Snapshot {
    /// A deletion is mostly intended. But it can also be half of a move that nothing shows.
    pub(crate) fn data_losses(&self, is_wanted: impl Fn(&LazyStack) -> bool) -> Vec<RowRef> {
        let mut moving = BTreeSet::new();
        for found in self.stack_moves() {
            let named = found.lost_objects().chain(&found.accepted);
            moving.extend(named.map(|object| found.old_row(object)));
        }
        let mut losses = Vec::new();
        let stacks = self.stacks.iter_lazy();
        for stack in stacks.filter(|it| it.outline.removes_objects && is_wanted(it)) {
            let rows = &stack.force().rows;
            for row in rows.indices() {
                let at = RowRef {
                    stack: stack.id,
                    row,
                };
                if matches!(rows.change(row).action, Action::Destroy | Action::Replace)
                    && ResourceType::find(&self.address(at).resource_type).is_irreplaceable()
                    && !moving.contains(&at)
                {
                    losses.push(at);
                }
            }
        }
        losses
    }
}
