//! Lists the instances of a block in all instances of its module, also the unknown ones.
//!
//! A queue in a module with `count = 2` gives `module.app[0].aws_sqs_queue.jobs` and
//! `module.app[1].aws_sqs_queue.jobs`. With an unknown `count`, one address without a key stands
//! for all, so that a search does not miss the block.

use gantrycd_identity::{Address, InstanceKey, Mode, ModulePath};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, ResourceId};

use crate::model::Uncertainty;

use super::{BlockInstance, BlockInstances, Evaluation, Evaluations, InstancePaths, Repetition};

/// An element of the list of a block's instances.
#[derive(PartialEq, Debug)]
pub(crate) enum Instance {
    Known(Address),
    /// Stands for any number of instances, also for none. Its address lacks the unknown keys.
    Any(Address, Uncertainty),
}

impl Evaluations<'_> {
    /// The instances of a resource block if all variables keep their defaults.
    pub(crate) fn instances(&self, id: ResourceId) -> Vec<Instance> {
        let evaluation = self.with_defaults;
        let node = id.module_node;
        evaluation.list_instances(node, &evaluation.module_instances(node), self.resource(id))
    }

    /// Whether a block has no instance if all variables keep their defaults.
    pub(crate) fn is_off_by_default(&self, node: NodeId, block: &MergedBlock) -> bool {
        let evaluation = self.with_defaults;
        evaluation
            .list_instances(node, &evaluation.module_instances(node), block)
            .is_empty()
    }

    /// The instances of any block. A default decides them only if it counts, so a pipeline can turn
    /// on no further instance.
    pub(crate) fn possible_instances(&self, node: NodeId, block: &MergedBlock) -> Vec<Instance> {
        self.prove(
            |all: &Vec<Instance>| all.iter().all(|it| matches!(it, Instance::Known(_))),
            |evaluation| evaluation.list_instances(node, &evaluation.module_instances(node), block),
        )
    }
}

impl Evaluation<'_> {
    /// Lists the instances of a block in all instances of its module. `modules` are the
    /// [instances](Self::module_instances) of `node`.
    pub(crate) fn list_instances(
        &self,
        node: NodeId,
        modules: &Option<InstancePaths>,
        block: &MergedBlock,
    ) -> Vec<Instance> {
        let unknown = |address: Address| {
            let uncertainty = Uncertainty::UnknownInstances(address.to_string().into());
            Instance::Any(address, uncertainty)
        };
        let possible_modules = match modules {
            Some(known) => known,
            None => &self.list_possible_modules(node),
        };
        let mut instances = Vec::new();
        for (module, path) in possible_modules {
            let BlockInstances::Known(known) = self.block_instances(*module, block) else {
                instances.push(unknown(to_address(block, path, None)));
                // Beyond the limit, all further instances are unknown too.
                if self.lacks_room_for_instances() {
                    break;
                }
                continue;
            };
            for repetition in &known.all {
                let address = to_address(block, path, repetition.key());
                instances.push(match modules {
                    Some(_) => Instance::Known(address),
                    None => unknown(address),
                });
            }
        }
        instances
    }

    /// The instances that a module may have. A call with unknown instances has one without a key.
    fn list_possible_modules(&self, node: NodeId) -> InstancePaths {
        let called = &self.tree.nodes()[node];
        let Some((caller, call)) = &called.caller else {
            return self.module_instances(node).unwrap_or_default();
        };
        let mut all = Vec::new();
        for (parent, path) in self.list_possible_modules(*caller) {
            let repetitions = match self.block_instances(parent, call) {
                // Beyond the limits, one instance must stand for all.
                BlockInstances::Known(known)
                    if self.budget().spend_stack_steps(known.all.len()) =>
                {
                    known.all.clone()
                }
                _ => vec![Repetition::Unknown],
            };
            for repetition in repetitions {
                let step = (called.name.clone(), repetition.key().cloned());
                let path = path.steps().iter().cloned().chain([step]).collect();
                all.push((self.intern_instance(parent, node, |_| repetition), path));
            }
        }
        all
    }

    /// The instance of a block at an address. Without a key, it stands for all instances.
    pub(crate) fn instance_at<'b>(
        &self,
        address: &Address,
        block: &'b MergedBlock,
    ) -> Option<BlockInstance<'b>> {
        let module = self.find_instance(&address.module)?;
        Some(self.block_instance(module, block, &address.key))
    }
}

/// Builds the address of one instance of a block. A `provider` or a `module` block gets its keyword
/// as the type, so it prints as `provider.NAME`.
fn to_address(block: &MergedBlock, module: &ModulePath, key: Option<&InstanceKey>) -> Address {
    let header = block.base().block();
    let labels = block.base().resource_or_ephemeral();
    let keyword = header.keyword.to_string();
    let (mode, resource_type, name) =
        labels.unwrap_or((Mode::Managed, &keyword, header.label().unwrap_or_default()));
    Address {
        module: module.clone(),
        mode,
        resource_type: resource_type.into(),
        name: name.into(),
        key: key.cloned(),
    }
}
