//! Joins the rows of a real plan with their blocks.

use crate::engine::plan::IdentityAfter;
use crate::engine::plan::real_plan::{self, DeclaringBlocks};
use crate::identity::{Address, Mode};
use crate::inputs::state::saved_plan::SavedPlan;

use super::{Planner, StackPlan};

impl Planner<'_> {
    /// Takes the rows from a real plan. The checks of tags still need their configuration.
    pub(super) fn follow_plan(&mut self, saved: &SavedPlan, plan: &mut StackPlan) {
        let stack = self.stack;
        *plan = real_plan::resolve_rows(stack, self.registry, saved, &|address| {
            self.find_blocks(address)
        });
        for (row, record) in plan.rows.iter_mut().zip(stack.records()) {
            row.lookup_name = self.lookup_name(row, &record.row.address, Some(record));
        }
        if !self.mentions_gantrycd {
            return;
        }
        let recorded = stack.records().map(|record| &record.row.address);
        let addresses = recorded.chain(plan.planned_rows.iter().map(|row| &row.address));
        for ((at, row), address) in plan.rows.iter_enumerated().zip(addresses) {
            if let Some(id) = row.resource_id
                && address.mode == Mode::Managed
                && row.change.identity_after != IdentityAfter::Gone
            {
                plan.resource_configs
                    .push(self.reader.resource_config(id, address, Some(at)));
            }
        }
    }

    fn find_blocks(&self, address: &Address) -> DeclaringBlocks {
        if let Some(id) = self.find_resource(address) {
            return (Some(id), None);
        }
        let import = self.stack.imports_of(address).first().cloned();
        (None, self.removed_block(address).or(import).map(Box::new))
    }
}
