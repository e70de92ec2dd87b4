//! Takes a stack's changes from a saved Terraform or OpenTofu plan instead of predicting them.
//!
//! With `check --plan`, every action has already been decided. We still match each
//! [row](gantrycd_identity::StateRow) with its `resource`, `removed` or `import` block to locate
//! findings, and evaluate the configuration for details that the plan lacks.

use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::state::saved_plan::SavedPlan;

use crate::model::{IdentityAfter, StackPlan};
use crate::real_plan::{DeclaringBlocks, resolve_rows};

use super::import_risks::add_planned_risks;
use super::{Planner, find_removed_block};

impl Planner<'_> {
    /// Builds the stack's rows from a saved plan. Tags are still evaluated from the configuration,
    /// because the tag checks need it.
    pub(super) fn follow_plan(&mut self, saved: &SavedPlan) -> StackPlan {
        let mut plan = resolve_rows(self.stack, self.registry, saved, &|address| {
            self.find_blocks(address)
        });
        for (at, row) in plan.rows.iter_mut_enumerated() {
            if let Some(record) = self.stack.record(at) {
                let lookup_name = self.lookup_name(row, Some(record));
                row.extras.update(|it| it.lookup_name = lookup_name);
            }
            if let Some(id) = row.resource_id
                && self.needs_tags()
                && row.address.mode == Mode::Managed
                && row.change.identity_after != IdentityAfter::Gone
            {
                plan.resource_configs
                    .push(self.reader.resource_config(id, &row.address, Some(at)));
            }
        }
        for entry in saved.changes.iter().filter(|entry| entry.is_import) {
            if let Some(import) = plan.imports.by_address.get_mut(&entry.address) {
                add_planned_risks(self.evaluations, entry, import);
            }
        }
        plan.successors = self.narrow_successors(plan.successors);
        plan
    }

    fn find_blocks(&self, address: &Address) -> DeclaringBlocks {
        if let Some(id) = self.evaluations.find_resource(address) {
            return (Some(id), None);
        }
        let import = self.stack.imports_of(address).first().cloned();
        (
            None,
            find_removed_block(self.stack, address)
                .or(import)
                .map(Box::new),
        )
    }
}
