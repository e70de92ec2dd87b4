//! Finds the states that the `terraform_remote_state` data sources of a stack read.

use rustc_hash::FxHashMap;

use crate::config::{BackendConfig, MergedBlock};
use crate::eval::{Value, value_to_json};
use crate::identity::Address;
use crate::plan::evaluation::Repetition;
use crate::plan::outcome::{PlanReason, PlannedOutcome};
use crate::project::{ResourceId, StateAddress};

use super::{Planner, StackPlan};

/// The type of the data source that reads the outputs of another state.
pub const REMOTE_STATE: &str = "terraform_remote_state";

/// A `terraform_remote_state` data source whose backend configuration is known.
#[derive(Debug)]
pub struct RemoteState {
    pub resource_id: ResourceId,
    /// `None` if the block has no certain instance. Such a block is no dependency, but editors can
    /// follow its references.
    pub row: Option<usize>,
    /// The state that it reads.
    pub address: StateAddress,
}

impl Planner<'_> {
    /// Evaluates all these data sources, and adds a row for each instance without one.
    pub(super) fn plan_remote_states(&self, plan: &mut StackPlan) {
        let blocks = self.tree.current_nodes().flat_map(|(module_node, node)| {
            let resources = node
                .module
                .data_sources()
                .filter(|(_, block)| block.base().block().label() == Some(REMOTE_STATE));
            resources.map(move |(resource, _)| ResourceId {
                module_node,
                resource,
            })
        });
        for resource_id in blocks.filter(|id| !self.is_ignored(Some(*id))) {
            self.plan_remote_state(resource_id, plan);
        }
    }

    fn plan_remote_state(&self, resource_id: ResourceId, plan: &mut StackPlan) {
        let block = self.resource(resource_id);
        let mut recorded = self.recorded_rows(resource_id, plan);
        let module_instances = self.evaluation.module_instances(resource_id.module_node);
        let (instances, _) = self.instances(block, module_instances.as_deref());
        let has_instances = !instances.is_empty() || !recorded.is_empty();
        let mut found = Vec::new();
        for instance in instances {
            let row = recorded.remove(&instance.address);
            if let Some(state) =
                self.read_state(block, instance.module_instance, &instance.repetition)
            {
                found.push((row.or(Some(plan.rows.len())), state));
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

    /// The positions of the recorded rows of a block, by their address after `moved` blocks.
    fn recorded_rows(&self, block: ResourceId, plan: &StackPlan) -> FxHashMap<Address, usize> {
        let rows = plan.rows.iter().zip(self.stack.records()).enumerate();
        rows.filter(|(_, (row, _))| row.resource_id == Some(block))
            .map(|(at, (row, record))| {
                (
                    row.moved_to
                        .as_deref()
                        .unwrap_or(&record.row.address)
                        .clone(),
                    at,
                )
            })
            .collect()
    }

    /// The state that one instance of the block reads. `None` if it is unknown.
    fn read_state(
        &self,
        block: &MergedBlock,
        instance: usize,
        repetition: &Repetition,
    ) -> Option<StateAddress> {
        // Terraform 0.11 had a `config` block.
        if !block.is_complete() || block.has_blocks(&["config"]) {
            return None;
        }
        let argument = |name| {
            let value = self
                .evaluation
                .evaluate(instance, repetition, block.attribute(name)?);
            (!value.is_null()).then_some(value)
        };
        let config = argument("config").unwrap_or_else(|| Value::object(Vec::new()));
        let entries = config.entries().iter();
        let backend = BackendConfig {
            kind: argument("backend")?.as_text()?.into(),
            arguments: entries
                .map(|entry| ((*entry.key).into(), value_to_json(&entry.value)))
                .collect(),
            is_complete: config.is_known(),
        };
        let workspace = argument("workspace").unwrap_or_else(|| Value::text("default"));
        StateAddress::new(&backend, workspace.as_text()?, &self.stack.directory)
    }
}
