//! Entry points for one-off questions about a stack that has already been planned, such as the
//! `bucket` of `aws_s3_bucket.logs` or how many instances a block has.
//!
//! A planned `Stack` doesn't keep its evaluator, so each function here creates a fresh `Evaluation`
//! for callers in other crates.

use gantrycd_identity::Address;
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::Value;

use crate::model::Stack;

use super::Evaluation;

/// Evaluates the argument `name` at each address. Yields `None` where the resource isn't declared
/// or doesn't set the argument.
pub fn argument_values<'a>(
    stack: &'a Stack,
    addresses: impl IntoIterator<Item = &'a Address>,
    name: &'a str,
) -> impl Iterator<Item = Option<Value>> {
    let tree = stack.tree.as_ref();
    let evaluation = tree.map(|tree| Evaluation::new(tree, &stack.input_variables, stack));
    addresses.into_iter().map(move |address| {
        let evaluation = evaluation.as_ref()?;
        let resource = evaluation.resource_at(address)?;
        let argument = resource.block.attribute(name);
        argument.map(|_| evaluation.argument(&resource, name))
    })
}

/// Evaluates a resource's argument or nested blocks called `name`. Returns `None` if the resource
/// isn't declared.
pub fn argument_or_blocks_value(stack: &Stack, address: &Address, name: &str) -> Option<Value> {
    let evaluation = Evaluation::new(stack.tree.as_ref()?, &stack.input_variables, stack);
    Some(evaluation.argument_or_blocks(&evaluation.resource_at(address)?, name))
}

/// Counts a resource block's instances across all instances of its module. Returns `None` if the
/// number is unknown.
pub fn instance_count(stack: &Stack, id: ResourceId) -> Option<usize> {
    // Don't trust variable defaults here. The user may have overridden them, so a remote state that
    // we haven't read may contain other instances.
    let inputs = if stack.completeness.state.is_partial()
        && stack
            .rows_of_resource(id)
            .all(|row| stack.rows[row].extras.is_tentative)
    {
        &stack.input_variables.without_defaults(stack.module()?)
    } else {
        &*stack.input_variables
    };
    let evaluation = Evaluation::new(stack.tree.as_ref()?, inputs, stack);
    let modules = evaluation.module_instances(id.module_node)?;
    evaluation.count_instances(stack.resource(id), &modules)
}
