//! Explains which state each instance of a remote state data source reads, or why that is unknown.
//!
//! For a `terraform_remote_state` with `key = "${var.env}/network.tfstate"`, the answer is either
//! the address of that state or the fact that `var.env` is unknown.

use gantrycd_identity::Address;
use gantrycd_inputs::project::ResourceId;

use crate::evaluation::{Evaluations, Instance, OutputSource};
use crate::model::{ReadTarget, Stack, StackContext};
use crate::predict::with_evaluations;

/// Returns the state that each instance of a data source reads. The instance address is `None` if
/// the instances are unknown.
pub fn read_targets(stack: &Stack, block: ResourceId) -> Vec<(Option<Address>, ReadTarget)> {
    let has_rows = stack.rows_of_resource(block).next().is_some();
    with_evaluations(stack, |it| explain_targets(it, block, has_rows)).unwrap_or_default()
}

impl StackContext {
    /// Returns the `data` blocks that read another state's outputs, except those with an ignore
    /// comment.
    pub fn state_readers(&self) -> impl Iterator<Item = ResourceId> {
        let nodes = self
            .tree
            .iter()
            .flat_map(|tree| tree.nodes().iter_enumerated());
        nodes.flat_map(|(module_node, node)| {
            let blocks = node.module.data_sources();
            let readers = blocks.filter(|(_, block)| OutputSource::from_block(block).is_some());
            readers.map(move |(resource, _)| ResourceId::new(module_node, resource))
        })
    }
}

/// Returns the target of each known instance of a block, plus one entry without an address for any
/// unknown instances.
fn explain_targets(
    evaluations: &Evaluations,
    id: ResourceId,
    has_rows: bool,
) -> Vec<(Option<Address>, ReadTarget)> {
    let evaluation = evaluations.with_defaults;
    let block = evaluations.resource(id);
    let Some(source) = OutputSource::from_block(block) else {
        return Vec::new();
    };
    if evaluations.tree.nodes()[id.module_node].is_outdated {
        return vec![(None, ReadTarget::OutdatedModule)];
    }
    evaluation.collect_unknown_references();

    let mut targets = Vec::new();
    let mut has_unknown_instances = false;
    for instance in evaluations.instances(id) {
        let Instance::Known(address) = instance else {
            has_unknown_instances = true;
            continue;
        };
        if let Some(data) = evaluation.instance_at(&address, block) {
            let target = source.explain_state(evaluations.stack, evaluation, &data);
            targets.push((Some(address), target));
        }
    }
    if has_unknown_instances {
        targets.push((
            None,
            unknown_instances_target(evaluations, id, source, has_rows),
        ));
    }
    targets
}

fn unknown_instances_target(
    evaluations: &Evaluations,
    id: ResourceId,
    source: OutputSource,
    has_rows: bool,
) -> ReadTarget {
    let evaluation = evaluations.with_defaults;
    let data = evaluation.any_resource_instance(id);
    let causes = ["count", "for_each"].map(|name| evaluation.argument(&data, name).all_marks());
    let causes = evaluation.unknown_references(causes.into_iter().collect());

    match source.explain_state(evaluations.stack, evaluation, &data) {
        // If the block has rows, we know that it has instances even though we can't list them.
        ReadTarget::Known { .. } if !has_rows => ReadTarget::UnknownInstances(causes),
        ReadTarget::Gap(gap, references) => ReadTarget::Gap(gap, [causes, references].concat()),
        target => target,
    }
}
