//! Evaluates an argument or the instances of a block of a planned stack.
//!
//! Other crates use it for single questions, such as the `bucket` of `aws_s3_bucket.logs`.

use gantrycd_identity::Address;
use gantrycd_inputs::project::ResourceId;
use gantrycd_language::eval::Value;

use crate::model::Stack;

use super::Evaluation;

/// The value of an argument at each address. `None` where the stack does not have it.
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

/// The value of an argument, or of the nested blocks with this name.
pub fn argument_or_blocks_value(stack: &Stack, address: &Address, name: &str) -> Option<Value> {
    let evaluation = Evaluation::new(stack.tree.as_ref()?, &stack.input_variables, stack);
    Some(evaluation.argument_or_blocks(&evaluation.resource_at(address)?, name))
}

/// The number of instances that a resource block declares. `None` if it is unknown.
pub fn instance_count(stack: &Stack, id: ResourceId) -> Option<usize> {
    // The user may have overridden a default, so a remote state may have instances that were not
    // read.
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
