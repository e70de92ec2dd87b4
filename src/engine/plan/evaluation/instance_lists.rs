//! Lists the addresses of a block's instances across all instances of its module, including those
//! that can't be determined.
//!
//! A queue in a module with `count = 2` produces `module.app[0].aws_sqs_queue.jobs` and
//! `module.app[1].aws_sqs_queue.jobs`. If `count` is unknown, a single address without the key
//! represents them all, so that callers don't overlook the block.

use gantrycd_identity::{Address, InstanceKey, Mode, ModulePath};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, ResourceId};

use crate::model::Uncertainty;

use super::{BlockInstance, BlockInstances, Evaluation, Evaluations, InstancePaths, Repetition};

/// One instance of a block, or a placeholder for instances that are unknown.
#[derive(PartialEq, Debug)]
pub(crate) enum Instance {
    Known(Address),
    /// Represents any number of instances, including none. The address omits the unknown keys.
    Any(Address, Uncertainty),
}

impl Evaluations<'_> {
    /// Lists the instances of a resource block, assuming that all variables keep their defaults.
    pub(crate) fn instances(&self, id: ResourceId) -> Vec<Instance> {
        let evaluation = self.with_defaults;
        let node = id.module_node;
        evaluation.list_instances(node, &evaluation.module_instances(node), self.resource(id))
    }

    /// Whether a block has no instances when all variables keep their defaults.
    pub(crate) fn is_off_by_default(&self, node: NodeId, block: &MergedBlock) -> bool {
        let evaluation = self.with_defaults;
        evaluation
            .list_instances(node, &evaluation.module_instances(node), block)
            .is_empty()
    }

    /// Lists the instances that a block of any kind may have. Variable defaults are only used if
    /// they can be trusted, so an instance that a pipeline's inputs may enable isn't left out.
    pub(crate) fn possible_instances(&self, node: NodeId, block: &MergedBlock) -> Vec<Instance> {
        self.prove(
            |all: &Vec<Instance>| all.iter().all(|it| matches!(it, Instance::Known(_))),
            |evaluation| evaluation.list_instances(node, &evaluation.module_instances(node), block),
        )
    }
}

impl Evaluation<'_> {
    /// Lists the instances of a block across all instances of its module. `modules` must be the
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
                // Once the instance limit is reached, all remaining instances would be unknown too.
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

    /// Lists the instances that a module may have. A call whose instances are unknown contributes
    /// one instance without a key.
    fn list_possible_modules(&self, node: NodeId) -> InstancePaths {
        let called = &self.tree.nodes()[node];
        let Some((caller, call)) = &called.caller else {
            return self.module_instances(node).unwrap_or_default();
        };
        let mut all = Vec::new();
        for (parent, path) in self.list_possible_modules(*caller) {
            let repetitions = match self.block_instances(parent, call) {
                // If the budget is exhausted, a single unknown instance represents them all.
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

    /// Returns the instance of `block` at `address`. For a repeated block, an address without a key
    /// represents all instances.
    pub(crate) fn instance_at<'b>(
        &self,
        address: &Address,
        block: &'b MergedBlock,
    ) -> Option<BlockInstance<'b>> {
        let module = self.find_instance(&address.module)?;
        Some(self.block_instance(module, block, &address.key))
    }
}

/// Builds the address of one instance of a block. A `provider` or `module` block uses its keyword
/// as the type, so it's displayed as `provider.NAME` or `module.NAME`.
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
