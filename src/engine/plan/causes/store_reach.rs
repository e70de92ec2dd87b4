//! Estimates whether an edit with an unknown effect may reach an object that holds data. Such an
//! edit gets a line of its own in the list of what wasn't checked, whereas others are only counted.
//!
//! ```hcl
//! module "orders" {
//!   source     = "terraform-aws-modules/rds/aws" # not downloaded
//!   identifier = var.database                    # set in a file that no stack is known to use
//! }
//! ```

use std::collections::BTreeSet;

use gantrycd_identity::module_words::suggests_store;
use gantrycd_identity::replacement::ArgumentTrait;
use gantrycd_identity::{ModulePath, ResourceType};
use gantrycd_inputs::project::StackInput;

use super::stack_version::list_resources;
use crate::evaluation::{BlockInstance, Evaluation, Repetition};
use crate::model::uncertainty::module_address;
use crate::model::{StackContext, Uncertainty};

/// Whether the unread module at `path` may hold data, judging by the state if there is one, and
/// otherwise by its name and source. The empty path is a Terragrunt unit's own module.
pub fn may_call_store(stack: &StackInput, path: &ModulePath) -> bool {
    let list_names = |path: &ModulePath| Vec::from_iter(path.steps().iter().map(|it| it.0.clone()));
    if let Some(state) = stack.real_state() {
        let names = list_names(path);
        return state.managed_rows().any(|row| {
            ResourceType::find(&row.address.resource_type).is_irreplaceable()
                && list_names(&row.address.module).starts_with(&names)
        });
    }
    let Some(((name, _), callers)) = path.steps().split_last() else {
        let source = stack.unit.as_ref().and_then(|it| it.source.as_deref());
        return suggests_store(&stack.name, source.unwrap_or_default());
    };
    let caller = (stack.tree.as_ref()).and_then(|it| it.find(&callers.iter().cloned().collect()));
    let source = caller.and_then(|it| stack.node_module(it).call_source(name));
    suggests_store(name, source.map_or("", |it| it))
}

/// Lists the root variables on which a store's instances or its replacement may depend.
pub fn list_store_variables(stack: &StackContext) -> BTreeSet<Box<str>> {
    let Some(tree) = &stack.tree else {
        return BTreeSet::new();
    };
    // Evaluate everything for its side effect: the evaluation tracks which variables it reads.
    let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
    let is_store = |name: &str| ResourceType::find(name).is_irreplaceable();
    for (address, declared) in list_resources(&evaluation, is_store) {
        let resource = evaluation.instance_at(&address, stack.resource(declared.block));
        let compared = stack.list_compared_arguments(&address);
        let paths = (compared
            .filter(|it| !it.has(ArgumentTrait::Updates))
            .map(|it| it.path))
        .chain(ResourceType::find(&address.resource_type).replacing_names());
        for (resource, path) in paths.filter_map(|path| Some((resource.as_ref()?, path))) {
            evaluation.argument_at(resource, path);
        }
    }
    for (node, called) in tree.current_nodes() {
        for (name, block) in called.module.calls.iter() {
            if Uncertainty::for_call(stack, node, name).is_some()
                && let Some(path) = ModulePath::parse(&module_address(stack, node, Some(name)))
                && may_call_store(stack, &path)
            {
                let call = BlockInstance {
                    block,
                    module_instance: evaluation.any_instance(node),
                    repetition: Repetition::Unknown,
                };
                evaluation.block_instances(call.module_instance, block);
                for input in block.provider_arguments() {
                    evaluation.argument(&call, &input);
                }
            }
        }
    }
    let names = tree.root_module().variables.names();
    (names
        .filter(|it| evaluation.has_read_variable(it))
        .map(Box::from))
    .collect()
}
