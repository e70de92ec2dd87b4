//! Finds every state that a data source may read. Unlike a dependency, this also counts blocks that
//! opt out or have no instance.
//!
//! For example, a `terraform_remote_state` block with `count = 0` reads nothing, but the references
//! to it still name the outputs of one state.

use gantrycd_identity::InstanceKey;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, StateAddress};

use crate::evaluation::{
    BlockInstance, BlockInstances, Evaluation, OutputSource, Repetition, is_repeated,
};

use super::lazy_stack::LazyStack;

/// The state of one instance of a data source.
pub enum PossibleState {
    Known(StateAddress),
    /// The address has `*` for each unknown part.
    Matching(StateAddress),
    Any,
}

impl LazyStack {
    /// The state for each key of a block in the module of `node`. `None` stands for all keys.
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
