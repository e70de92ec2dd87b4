//! Evaluates individual expressions in a stack, for features that show values to the user.
//!
//! For example, hovering over `local.name` only requires evaluating that local value. These queries
//! don't predict any resource changes, so a `LazyStack` can answer them without being planned.

use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::NodeId;
use gantrycd_inputs::terragrunt::{DependentInput, list_sensitive_strings};
use gantrycd_language::eval::{Budget, Value};
use gantrycd_language::syntax::Expression;

use crate::evaluation::{Evaluation, InspectedExpression, InspectedValue};

use super::lazy_stack::LazyStack;

impl LazyStack {
    /// Whether the stack has a block that reads another state's outputs, such as
    /// `terraform_remote_state`.
    pub fn has_state_readers(&self) -> bool {
        self.evaluation_context().state_readers().next().is_some()
    }

    /// Evaluates an expression in the first `limit` instances of the module `node`. `unit_inputs`
    /// holds the Terragrunt inputs, with their secrets marked.
    pub fn inspect(
        &self,
        node: NodeId,
        inspected: &InspectedExpression,
        unit_inputs: Option<&Value>,
        limit: usize,
    ) -> Vec<InspectedValue> {
        let context = self.evaluation_context();
        let evaluation =
            (self.tree.as_ref()).map(|tree| Evaluation::new(tree, &self.input_variables, &context));
        evaluation.map_or_default(|it| it.inspect(node, inspected, unit_inputs, limit))
    }

    /// Completes the value of an expression in the stack's Terragrunt unit, so that it matches what
    /// the module sees. Fills in dependency outputs, and redacts inputs that the module passes on
    /// as secrets.
    pub fn complete_unit_value(
        &self,
        (file, expression): (&ConfigFile, &Expression),
        value: &Value,
    ) -> Value {
        let (Some(unit), Some(tree)) = (&self.unit, &self.tree) else {
            return value.clone();
        };
        let input = DependentInput::for_inspection(&file.path, expression);
        let value = match self.evaluate_in_unit(&input, &Budget::default(), |it| it.outputs(false))
        {
            Some((Ok(with_outputs), _)) => value.completed_by(&with_outputs),
            _ => value.clone(),
        };
        let context = self.evaluation_context();
        let inputs =
            Evaluation::new(tree, &self.input_variables, &context).hide_passed_inputs(&unit.inputs);
        value.mark_secrets_by_content(&list_sensitive_strings(&inputs))
    }
}
