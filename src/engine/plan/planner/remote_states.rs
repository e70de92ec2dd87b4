//! Finds the states whose outputs the data sources of a stack read.

use rustc_hash::FxHashMap;

use crate::engine::plan::evaluation::{BlockInstance, InstanceId, Repetition};
use crate::engine::plan::outcome::{PlanReason, PlannedOutcome};
use crate::engine::plan::outputs::{OutputSource, find_output_reads};
use crate::engine::plan::reuse::ReusableResults;
use crate::identity::{Address, Mode};
use crate::inputs::config::MergedBlock;
use crate::inputs::project::{ResourceId, RowId, StateAddress};

use super::{Planner, StackPlan};

/// A data source that reads the outputs of a known state.
#[derive(Debug)]
pub struct RemoteState {
    pub resource_id: ResourceId,
    /// `None` if the block has no certain instance. Such a block is no dependency, but editors can
    /// follow its references.
    pub row: Option<RowId>,
    /// The state that it reads.
    pub address: StateAddress,
}

/// The positions of recorded rows, by their address after `moved` blocks.
type RowsByAddress = FxHashMap<Address, RowId>;

impl Planner<'_> {
    /// Evaluates all these data sources, and adds a row for each instance without one.
    pub(super) fn plan_remote_states(
        &self,
        reusable: Option<&ReusableResults>,
        plan: &mut StackPlan,
    ) {
        let blocks = self.stack.state_readers();
        let blocks = blocks.filter(|id| !self.tree.nodes()[id.module_node].is_outdated);
        let mut recorded = None;
        for resource_id in blocks {
            let recorded = recorded.get_or_insert_with(|| self.recorded_data_sources(plan));
            let rows = recorded.remove(&resource_id).unwrap_or_default();
            self.plan_remote_state(resource_id, rows, plan);
        }
        if !plan.remote_states.is_empty() {
            plan.output_reads = find_output_reads(
                self.stack,
                self.tree,
                [self.evaluation, self.without_defaults],
                reusable,
            );
        }
    }

    fn plan_remote_state(
        &self,
        resource_id: ResourceId,
        mut recorded: RowsByAddress,
        plan: &mut StackPlan,
    ) {
        let block = self.resource(resource_id);
        let module_instances = self.evaluation.module_instances(resource_id.module_node);
        let (instances, _) = self.instances(block, module_instances.as_deref());
        let has_instances = !instances.is_empty() || !recorded.is_empty();
        let mut found = Vec::new();
        for instance in instances {
            let row = recorded.remove(&instance.address);
            if let Some(state) =
                self.read_state(block, instance.module_instance, &instance.repetition)
            {
                found.push((row.or(Some(plan.rows.next_idx())), state));
                if row.is_none() {
                    let change = PlannedOutcome::kept(PlanReason::DataSource).change;
                    plan.push_new(instance.address, change, Some(resource_id));
                }
            }
        }
        // If all instances read the same state, uncertain and removed instances read it too.
        if !has_instances || !recorded.is_empty() {
            let instance = self.evaluation.any_instance(resource_id.module_node);
            if let Some(state) = self.read_state(block, instance, &Repetition::Unknown) {
                let rows = recorded.into_values().map(Some);
                let rows = rows.chain((!has_instances).then_some(None));
                found.extend(rows.map(|row| (row, state.clone())));
            }
        }
        let found = found.into_iter();
        plan.remote_states
            .extend(found.map(|(row, address)| RemoteState {
                resource_id,
                row,
                address,
            }));
    }

    /// The recorded rows of each `data` block.
    fn recorded_data_sources(&self, plan: &StackPlan) -> FxHashMap<ResourceId, RowsByAddress> {
        let mut blocks: FxHashMap<_, RowsByAddress> = FxHashMap::default();
        for ((at, row), record) in plan.rows.iter_enumerated().zip(self.stack.records()) {
            let address = row.moved_to.as_deref().unwrap_or(&record.row.address);
            if let (Some(block), Mode::Data) = (row.resource_id, address.mode) {
                blocks.entry(block).or_default().insert(address.clone(), at);
            }
        }
        blocks
    }

    /// The state that one instance of the block reads. `None` if it is unknown.
    fn read_state(
        &self,
        block: &MergedBlock,
        instance: InstanceId,
        repetition: &Repetition,
    ) -> Option<StateAddress> {
        let data = BlockInstance {
            block,
            module_instance: instance,
            repetition: repetition.clone(),
        };
        OutputSource::from_block(block)?.find_state(self.stack, self.evaluation, &data)
    }
}
