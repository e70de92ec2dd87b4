//! Answers a user's questions about the values in a stack. They need no plan.

use crate::engine::plan::evaluation::{
    BlockInstances, Evaluation, InspectedExpression, InspectedValue,
};
use crate::identity::ModulePath;
use crate::inputs::project::NodeId;
use crate::language::eval::Value;

use super::lazy_stack::LazyStack;

impl LazyStack {
    /// The values of an expression in the first `limit` instances of a module node. `unit_inputs`
    /// have the marks of the secrets that Terragrunt passes.
    pub(crate) fn inspect(
        &self,
        node: NodeId,
        inspected: &InspectedExpression,
        unit_inputs: Option<&Value>,
        limit: usize,
    ) -> Vec<InspectedValue> {
        let context = self.evaluation_context();
        let evaluation =
            (self.tree.as_ref()).map(|tree| Evaluation::new(tree, &self.input_variables, &context));
        evaluation
            .map(|it| it.inspect(node, inspected, unit_inputs, limit))
            .unwrap_or_default()
    }

    /// The instances of a call in the module of `caller`, even if the called module was not read.
    /// `None` if they are unknown.
    pub(crate) fn call_instances(&self, caller: NodeId, name: &str) -> Option<Vec<ModulePath>> {
        let context = self.evaluation_context();
        let evaluation = Evaluation::new(self.tree.as_ref()?, &self.input_variables, &context);
        let call = self.node_module(caller).calls.get(name)?;
        let mut paths = Vec::new();
        for (instance, path) in evaluation.module_instances(caller)? {
            let BlockInstances::Known(known) = evaluation.block_instances(instance, call) else {
                return None;
            };
            let steps = known.all.iter().map(|it| (name.into(), it.key().cloned()));
            paths.extend(steps.map(|step| path.steps().iter().cloned().chain([step]).collect()));
        }
        Some(paths)
    }
}
