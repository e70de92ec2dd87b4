//! Finds the slots, lists and parents of the rows of a real plan.

use rustc_hash::FxHashMap;

use crate::engine::plan::evaluation::Evaluation;
use crate::engine::plan::overlaps::{
    OverlapFinder, OverlapRow, OverlapUse, PlannedChange, StackConfiguration,
};
use crate::engine::plan::planner::StackPlan;
use crate::inputs::project::RowId;

use super::new_objects::ObjectResolver;

impl<'a> ObjectResolver<'a> {
    /// `positions` has the row of each change. `evaluation` has the variables of the plan.
    pub(super) fn find_overlap_uses(
        &mut self,
        resolved: &StackPlan,
        positions: &[RowId],
        evaluation: Option<&'a Evaluation<'a>>,
    ) -> Vec<OverlapUse> {
        let (stack, uses_tags) = (self.stack, self.uses_tags());
        let configuration = evaluation.map(|evaluation| {
            StackConfiguration::new(
                stack,
                &resolved.rows.raw,
                [evaluation; 2],
                &|| false,
                uses_tags,
            )
        });
        let mut finder = OverlapFinder::new(stack, self.registry, configuration.as_ref());
        let entries: FxHashMap<_, _> = positions.iter().zip(&self.plan.changes).collect();
        let recorded = stack.records().map(|record| &record.row.address);
        let addresses = recorded.chain(resolved.planned_rows.iter().map(|row| &row.address));
        let mut uses = Vec::new();
        for ((position, resolved), address) in resolved.rows.iter_enumerated().zip(addresses) {
            // If the plan found the object missing, the state of another stack is outdated.
            if self.plan.vanished.contains(address) {
                continue;
            }
            let entry = entries.get(&position).copied();
            let placement = |part| self.placements.find_part(entry?, part);
            let row = OverlapRow {
                position,
                address,
                resolved,
                record: stack.record(position),
                change: entry.map(|entry| PlannedChange {
                    entry,
                    placement: &placement,
                }),
            };
            finder.add_uses(&row, &mut uses);
        }
        uses
    }
}
