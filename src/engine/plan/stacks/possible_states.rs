//! Finds every state that a data source such as `terraform_remote_state` might read. Unlike the
//! dependency analysis, this includes blocks that opt out or have no instances.
//!
//! For example, a `terraform_remote_state` block with `count = 0` reads nothing, but references to
//! it still name the outputs of a particular state.

use gantrycd_identity::InstanceKey;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, StateAddress};

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, OutputSource, Repetition, is_repeated,
};

use super::lazy_stack::LazyStack;

/// What is known about the state that one data source instance reads.
pub enum PossibleState {
    Known(StateAddress),
    /// The address is only partly known, with `*` for each unknown part.
    Matching(StateAddress),
    Any,
}

impl LazyStack {
    /// Returns the state that each instance of `block` in the module `node` may read, by instance
    /// key. A key of `None` applies to all instances.
    pub fn possible_states(
        &self,
        node: NodeId,
        block: &MergedBlock,
    ) -> Vec<(Option<InstanceKey>, PossibleState)> {
        let source = block
            .base()
            .block()
            .label()
            .and_then(OutputSource::from_type);
        let (Some(tree), Some(source)) = (&self.tree, source) else {
            return Vec::new();
        };
        let stack = &self.evaluation_context();
        let is_partial = self.completeness.inputs.is_partial();
        let certain = is_partial.then(|| self.input_variables.without_defaults(tree.root_module()));
        let evaluation = &Evaluation::new(
            tree,
            certain.as_ref().unwrap_or(&self.input_variables),
            stack,
        );

        let known = evaluation.module_instances(node).into_iter().flatten();
        let mut modules: Vec<_> = known.map(|(instance, _)| instance).collect();
        modules.extend(modules.is_empty().then(|| evaluation.any_instance(node)));
        let instances = modules.into_iter().flat_map(|module_instance| {
            let repetitions = match evaluation.block_instances(module_instance, block) {
                BlockInstances::Known(known) if !known.all.is_empty() => known.all.clone(),
                _ if is_repeated(block) => vec![Repetition::Unknown],
                _ => vec![Repetition::Single],
            };
            repetitions
                .into_iter()
                .map(move |repetition| BlockInstance {
                    block,
                    module_instance,
                    repetition,
                })
        });
        let states = instances.map(|data| {
            let known = source
                .find_state(stack, evaluation, &data)
                .map(PossibleState::Known);
            let glob = || {
                source
                    .find_state_glob(stack, evaluation, &data)
                    .map(PossibleState::Matching)
            };
            (
                data.repetition.key().cloned(),
                known.or_else(glob).unwrap_or(PossibleState::Any),
            )
        });
        states.collect()
    }
}
