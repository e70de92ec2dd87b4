//! Estimates whether an edit with an unknown effect may reach an object that holds data. Such an
//! edit gets a line of its own in the list of what wasn't checked, whereas others are only counted.
//! If it deletes the call, it is a [loss](super::Loss).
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
use gantrycd_identity::{Address, ModulePath, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, StackInput};

use super::stack_version::list_resources;
use crate::evaluation::Evaluation;
use crate::model::uncertainty::module_address;
use crate::model::{StackContext, Uncertainty, declares_content};

/// Whether the unread module at `path` may hold data, judging by the state if there is one, and
/// otherwise by its name and source. The empty path is a Terragrunt unit's own module.
pub fn may_call_store(stack: &StackInput, path: &ModulePath) -> bool {
    match stack.real_state() {
        Some(_) => has_recorded_store(stack, path) == Some(true),
        None => is_named_like_store(stack, path),
    }
}

/// Returns `None` if the stack's state has nothing in the module at `path`.
fn has_recorded_store(stack: &StackInput, path: &ModulePath) -> Option<bool> {
    let list_names = |path: &ModulePath| Vec::from_iter(path.steps().iter().map(|it| it.0.clone()));
    let names = list_names(path);
    let rows = stack.real_state()?.managed_rows();
    rows.filter(|row| list_names(&row.address.module).starts_with(&names))
        .map(|row| ResourceType::find(&row.address.resource_type).is_irreplaceable())
        .max()
}

fn is_named_like_store(stack: &StackInput, path: &ModulePath) -> bool {
    let Some(((name, _), callers)) = path.steps().split_last() else {
        let source = stack.unit.as_ref().and_then(|it| it.source.as_deref());
        return suggests_store(&stack.name, source.unwrap_or_default());
    };
    let caller = (stack.tree.as_ref()).and_then(|it| it.find(&callers.iter().cloned().collect()));
    let source = caller.and_then(|it| stack.node_module(it).call_source(name));
    suggests_store(name, source.map_or("", |it| it))
}

/// Lists the calls of modules that weren't read but may hold data, each with the module that
/// contains it and its name. A state that lacks a call may be outdated, so it doesn't rule that
/// call out.
pub(super) fn list_store_calls(stack: &StackInput) -> Vec<(NodeId, &MergedBlock, &str)> {
    let Some(tree) = &stack.tree else {
        return Vec::new();
    };
    let calls = tree.current_nodes().flat_map(|(id, node)| {
        (node.module.calls.iter()).map(move |(name, block)| (id, block, name))
    });
    let stores = calls.filter(|&(node, _, name)| {
        Uncertainty::for_call(stack, node, name).is_some()
            && ModulePath::parse(&module_address(stack, node, Some(name))).is_some_and(|path| {
                has_recorded_store(stack, &path)
                    .unwrap_or_else(|| is_named_like_store(stack, &path))
            })
    });
    stores.collect()
}

/// Whether a stack declares a resource whose object has contents, or calls a module that may.
pub fn has_stores(stack: &StackInput) -> bool {
    let modules = stack.tree.iter().flat_map(|it| it.distinct_modules());
    modules.flat_map(|it| it.resources()).any(declares_content)
        || !list_store_calls(stack).is_empty()
}

/// Lists the arguments that can force replacement of the resource at `address`.
pub(super) fn list_replacing_paths(
    stack: &StackContext,
    address: &Address,
) -> impl Iterator<Item = &'static str> {
    let compared = stack.list_compared_arguments(address);
    let replacing = compared.filter(|it| !it.has(ArgumentTrait::Updates));
    (replacing.map(|it| it.path))
        .chain(ResourceType::find(&address.resource_type).replacing_names())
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
        let paths = list_replacing_paths(stack, &address);
        for (resource, path) in paths.filter_map(|path| Some((resource.as_ref()?, path))) {
            evaluation.argument_at(resource, path);
        }
    }
    for (node, block, _) in list_store_calls(stack) {
        let call = evaluation.block_instance(evaluation.any_instance(node), block, &None);
        for input in block.provider_arguments() {
            evaluation.argument(&call, &input);
        }
    }
    let names = tree.root_module().variables.names();
    (names
        .filter(|it| evaluation.has_read_variable(it))
        .map(Box::from))
    .collect()
}
