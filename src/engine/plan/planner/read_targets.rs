//! Explains which state each instance of a data source reads, or why that is unknown.

use crate::engine::plan::evaluation::{BlockInstance, Repetition};
use crate::engine::plan::outputs::OutputSource;
use crate::engine::plan::{Stack, UnknownReference};
use crate::identity::Address;
use crate::inputs::project::{AddressGap, ResourceId, StateAddress};

use super::Planner;

/// The state that one instance of a data source reads.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum ReadTarget {
    Known {
        state: StateAddress,
        /// Whether a sensitive value is part of the address.
        is_sensitive: bool,
    },
    /// The arguments do not locate a state.
    Gap(AddressGap, Vec<UnknownReference>),
    /// The state is known, but not whether the block has an instance.
    UnknownInstances(Vec<UnknownReference>),
    /// The block has a syntax error, or the syntax of Terraform 0.11.
    Unreadable,
    OutdatedModule,
}

impl Stack {
    /// The blocks that read the outputs of a state, without those that opt out.
    pub(crate) fn state_readers(&self) -> impl Iterator<Item = ResourceId> {
        let nodes = self
            .tree
            .iter()
            .flat_map(|tree| tree.nodes().iter_enumerated());
        nodes.flat_map(|(module_node, node)| {
            let blocks = node.module.data_sources();
            let readers = blocks.filter(|(_, block)| OutputSource::from_block(block).is_some());
            readers.map(move |(resource, _)| ResourceId {
                module_node,
                resource,
            })
        })
    }
}

impl Planner<'_> {
    /// The target of each instance of a block. The address is `None` for unknown instances.
    pub(in crate::engine::plan) fn read_targets(
        &self,
        id: ResourceId,
    ) -> Vec<(Option<Address>, ReadTarget)> {
        let (evaluation, block) = (self.evaluation, self.resource(id));
        let Some(source) = OutputSource::from_block(block) else {
            return Vec::new();
        };
        if self.tree.nodes()[id.module_node].is_outdated {
            return vec![(None, ReadTarget::OutdatedModule)];
        }
        evaluation.collect_unknown_references();
        let modules = evaluation.module_instances(id.module_node);
        let (instances, are_all_known) = self.instances(block, modules.as_deref());
        let targets = instances.into_iter().map(|instance| {
            let data = BlockInstance {
                block,
                module_instance: instance.module_instance,
                repetition: instance.repetition,
            };
            (
                Some(instance.address),
                source.explain_state(self.stack, evaluation, &data),
            )
        });
        let mut targets: Vec<_> = targets.collect();
        if !are_all_known {
            targets.push((None, self.unknown_instances_target(id, source)));
        }
        targets
    }

    fn unknown_instances_target(&self, id: ResourceId, source: OutputSource) -> ReadTarget {
        let evaluation = self.evaluation;
        let data = BlockInstance {
            block: self.resource(id),
            module_instance: evaluation.any_instance(id.module_node),
            repetition: Repetition::Unknown,
        };
        let causes = ["count", "for_each"].map(|name| evaluation.argument(&data, name).all_marks());
        let causes = evaluation.unknown_references(causes.into_iter().collect());
        // Recorded rows show that the block has instances.
        let has_rows = self.stack.rows_of_resource(id).next().is_some();
        match source.explain_state(self.stack, evaluation, &data) {
            ReadTarget::Known { .. } if !has_rows => ReadTarget::UnknownInstances(causes),
            ReadTarget::Gap(gap, references) => ReadTarget::Gap(gap, [causes, references].concat()),
            target => target,
        }
    }
}
