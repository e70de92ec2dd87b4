//! Adds the slots, lists and parents of a stack to its predicted rows.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::engine::plan::change::{Action, Change, IdentityAfter};
use crate::engine::plan::evaluation::{BlockInstances, InstanceId};
use crate::engine::plan::outcome::PlanReason;
use crate::engine::plan::overlaps::{
    OverlapFinder, OverlapRow, OverlapUse, StackConfiguration, overlap_uses_of_row,
};
use crate::engine::plan::reuse::ReusableResults;
use crate::engine::plan::rows::{PlannedRow, ResolvedRow};
use crate::identity::overlap::OverlapType;
use crate::identity::{Address, Mode, ModulePath};
use crate::inputs::config::MergedBlock;
use crate::inputs::project::{ResourceId, RowId};

use super::new_resources::count_kept_rows;
use super::{Planner, StackPlan};

/// The uses so far, and the rows that exist only for them.
#[derive(Default)]
struct FoundUses {
    uses: Vec<OverlapUse>,
    new_rows: Vec<(ResolvedRow, PlannedRow)>,
}

impl FoundUses {
    fn reuse(&mut self, reusable: &ReusableResults, old: RowId, new: RowId) {
        let uses = overlap_uses_of_row(&reusable.previous().overlap_uses, old);
        self.uses.extend(uses.iter().map(|used| OverlapUse {
            row: new,
            ..used.clone()
        }));
    }
}

impl Planner<'_> {
    /// `recorded` has the addresses of the recorded rows that were planned again.
    pub(super) fn plan_overlaps(
        &self,
        recorded: &FxHashSet<Address>,
        reusable: Option<&ReusableResults>,
        plan: &mut StackPlan,
    ) {
        let mut found = FoundUses::default();
        {
            let overrides_defaults = || self.overrides_defaults();
            let configuration = StackConfiguration::new(
                self.stack,
                &plan.rows.raw,
                [self.evaluation, self.without_defaults],
                &overrides_defaults,
                self.mentions_gantrycd,
            );
            let mut finder = OverlapFinder::new(self.stack, self.registry, Some(&configuration));
            self.add_uses_of_rows(&mut finder, reusable, plan, &mut found);
            let completeness = self.stack.completeness;
            if completeness.is_deployed() && completeness.is_root_module() {
                self.add_new_rows(&mut finder, recorded, reusable, plan, &mut found);
            }
            configuration.record_dependencies();
        }
        found
            .new_rows
            .into_iter()
            .for_each(|row| _ = plan.push_reused(row));
        plan.overlap_uses = found.uses;
    }

    fn add_uses_of_rows(
        &self,
        finder: &mut OverlapFinder,
        reusable: Option<&ReusableResults>,
        plan: &StackPlan,
        found: &mut FoundUses,
    ) {
        let record_count = self.stack.records().len();
        let previous = reusable.iter().flat_map(|it| &it.previous().planned_rows);
        let previous: FxHashMap<_, _> = previous
            .map(|it| &it.address)
            .zip((record_count..).map(RowId::new))
            .collect();
        for (position, resolved) in plan.rows.iter_enumerated() {
            let record = self.stack.record(position);
            let address = match record {
                Some(record) => resolved.moved_to.as_deref().unwrap_or(&record.row.address),
                None => &plan.planned_rows[position.index() - record_count].address,
            };
            let node = resolved.resource_id.map(|id| id.module_node);
            if let Some(reusable) =
                reusable.filter(|it| node.is_some_and(|node| it.can_reuse(node)))
            {
                let old = record.map_or_else(|| previous.get(address).copied(), |_| Some(position));
                old.into_iter()
                    .for_each(|old| found.reuse(reusable, old, position));
            } else if record.is_some() || self.is_certainly_created(address) {
                let row = OverlapRow {
                    position,
                    address,
                    resolved,
                    record,
                    change: None,
                };
                finder.add_uses(&row, &mut found.uses);
            }
        }
    }

    /// Adds a row for each new resource that has a key, but no known identity.
    fn add_new_rows(
        &self,
        finder: &mut OverlapFinder,
        recorded: &FxHashSet<Address>,
        reusable: Option<&ReusableResults>,
        plan: &StackPlan,
        found: &mut FoundUses,
    ) {
        let kept_rows = count_kept_rows(&plan.rows.raw[..self.stack.records().len()]);
        let planned: FxHashSet<_> = plan.planned_rows.iter().map(|row| &row.address).collect();
        for (module_node, node) in self.tree.current_nodes() {
            if let Some(reusable) = reusable.filter(|it| it.can_reuse(module_node)) {
                for old in reusable.rows_with_only_keys(module_node) {
                    found.reuse(reusable, old, plan.rows.next_idx() + found.new_rows.len());
                    found.new_rows.push(reusable.planned_row(old));
                }
                continue;
            }
            let modules = self.evaluation.module_instances(module_node);
            for (resource, block) in node.module.resources().iter().enumerate() {
                let Some((Mode::Managed, resource_type, _)) = block.base().resource() else {
                    continue;
                };
                let id = ResourceId {
                    module_node,
                    resource,
                };
                // Nearly all blocks have no new instance.
                let has_all_rows =
                    |kept: &usize| Some(*kept) == self.count_instances(block, modules.as_deref());
                if OverlapType::find(resource_type).is_none()
                    || kept_rows.get(&id).is_some_and(has_all_rows)
                {
                    continue;
                }
                for instance in self.instances(block, modules.as_deref()).0 {
                    let address = instance.address;
                    if !recorded.contains(&address) && !planned.contains(&address) {
                        self.add_new_row(finder, id, address, plan, found);
                    }
                }
            }
        }
    }

    /// `None` if the number is unknown.
    fn count_instances(
        &self,
        block: &MergedBlock,
        modules: Option<&[(InstanceId, ModulePath)]>,
    ) -> Option<usize> {
        let count =
            |(module, _): &(InstanceId, _)| match self.evaluation.block_instances(*module, block) {
                BlockInstances::Known(instances) => Some(instances.all.len()),
                BlockInstances::Unknown => None,
            };
        modules?.iter().map(count).sum()
    }

    fn add_new_row(
        &self,
        finder: &mut OverlapFinder,
        id: ResourceId,
        address: Address,
        plan: &StackPlan,
        found: &mut FoundUses,
    ) {
        let action = if self.stack.imports_of(&address).is_empty() {
            Action::Create
        } else {
            Action::Import
        };
        let change = Change::predicted(action, IdentityAfter::UnknownId, PlanReason::OnlyKeys);
        let resolved = ResolvedRow::planned(change, Some(id));
        let row = OverlapRow {
            position: plan.rows.next_idx() + found.new_rows.len(),
            address: &address,
            resolved: &resolved,
            record: None,
            change: None,
        };
        let count = found.uses.len();
        finder.add_uses(&row, &mut found.uses);
        if found.uses.len() > count && self.is_certainly_created(&address) {
            found.new_rows.push((resolved, PlannedRow { address }));
        } else {
            found.uses.truncate(count);
        }
    }

    fn is_certainly_created(&self, address: &Address) -> bool {
        self.stack.completeness.is_deployed()
            && (self.is_declared(address) || !self.overrides_defaults())
    }
}
