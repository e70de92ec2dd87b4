//! Finds the states that a stack reads through `terraform_remote_state` and `tfe_outputs` data
//! sources.
//!
//! ```hcl
//! data "terraform_remote_state" "network" {
//!   backend = "s3"
//!   config  = { bucket = "acme-states", key = "network.tfstate" }
//! }
//! ```
//!
//! This stack depends on the stack whose backend uses that bucket and key. The address comes from
//! the configuration, so the dependency is known even before the first apply.

use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::{ResourceId, RowId, StateAddress};
use rustc_hash::FxHashMap;

use crate::evaluation::{BlockInstance, Evaluations, Instance, OutputSource};
use crate::model::{PlanReason, PlannedOutcome, RemoteState, ResolvedRow, StackPlan};

use super::blocks::find_output_reads;

/// Resource instances in the state, keyed by their address after `moved` blocks are applied.
type RowsByAddress = FxHashMap<Address, RowId>;

/// Adds the remote states that the stack reads, and its references to their outputs, to `plan`. A
/// data source instance with a known target gets a row if it doesn't have one yet.
pub(crate) fn plan_remote_states(evaluations: &Evaluations, plan: &mut StackPlan) {
    let blocks = evaluations.stack.state_readers();
    let blocks = blocks.filter(|id| !evaluations.tree.nodes()[id.module_node].is_outdated);
    let mut recorded = None;
    for resource_id in blocks {
        let recorded = recorded.get_or_insert_with(|| recorded_data_sources(evaluations, plan));
        let rows = recorded.remove(&resource_id).unwrap_or_default();
        plan_remote_state(evaluations, resource_id, rows, plan);
    }
    // Even a block whose state is unknown can have possible reads.
    if evaluations.stack.state_readers().next().is_some() {
        (plan.output_reads, plan.possible_reads) =
            find_output_reads(evaluations.stack, evaluations.tree, evaluations);
    }
}

fn plan_remote_state(
    evaluations: &Evaluations,
    resource_id: ResourceId,
    mut recorded: RowsByAddress,
    plan: &mut StackPlan,
) {
    let evaluation = evaluations.with_defaults;
    let block = evaluations.resource(resource_id);
    let mut has_instances = !recorded.is_empty();
    let mut found = Vec::new();
    for instance in evaluations.instances(resource_id) {
        // Unknown instances don't get rows. The state they read is handled below.
        let Instance::Known(address) = instance else {
            continue;
        };
        has_instances = true;
        let row = recorded.remove(&address);
        let data = evaluation.instance_at(&address, block);
        if let Some(state) = data.and_then(|it| read_state(evaluations, &it)) {
            found.push((row.or(Some(plan.rows.next_idx())), state));
            if row.is_none() {
                let change = PlannedOutcome::kept(PlanReason::DataSource).change;
                plan.rows
                    .push(ResolvedRow::planned(address, change, Some(resource_id)));
            }
        }
    }
    // If the state address is the same for all instances, it applies to unknown and removed
    // instances too.
    if !has_instances || !recorded.is_empty() {
        let instance = evaluation.any_resource_instance(resource_id);
        if let Some(state) = read_state(evaluations, &instance) {
            let rows = recorded.into_values().map(Some);
            let rows = rows.chain((!has_instances).then_some(None));
            found.extend(rows.map(|row| (row, state.clone())));
        }
    }
    let found = found.into_iter();
    plan.remote_states
        .extend(found.map(|(row, address)| RemoteState { row, address }));
}

/// Groups the data source instances in the state by their `data` block.
fn recorded_data_sources(
    evaluations: &Evaluations,
    plan: &StackPlan,
) -> FxHashMap<ResourceId, RowsByAddress> {
    let mut blocks: FxHashMap<_, RowsByAddress> = FxHashMap::default();
    for (at, row) in plan
        .rows
        .iter_enumerated()
        .take(evaluations.stack.record_count())
    {
        let address = row.planned_address();
        if let (Some(block), Mode::Data) = (row.resource_id, address.mode) {
            blocks.entry(block).or_default().insert(address.clone(), at);
        }
    }
    blocks
}

/// Returns the state that one data source instance reads, or `None` if it is unknown.
fn read_state(evaluations: &Evaluations, data: &BlockInstance) -> Option<StateAddress> {
    OutputSource::from_block(data.block)?.find_state(
        evaluations.stack,
        evaluations.with_defaults,
        data,
    )
}
