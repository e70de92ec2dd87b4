//! Finds the outputs of a stack that contain the address of a cluster or server.
//!
//! ```hcl
//! # cluster
//! output "endpoint" { value = aws_eks_cluster.main.endpoint }
//!
//! # app
//! provider "kubernetes" { host = data.terraform_remote_state.cluster.outputs.endpoint }
//! ```
//!
//! The output tells us which cluster holds the Kubernetes objects of `app`. Evaluating it requires
//! neither the stack's own plan nor any other stack, so stacks can still be planned in any order.

use std::sync::Arc;

use gantrycd_inputs::project::{AddressOutputs, ModuleTree, StackInput};
use gantrycd_language::eval::{Value, ValueEntry};

use crate::evaluation::{AddressTime, Evaluation};
use crate::model::StackContext;
use crate::predict::with_evaluations;

/// Fills in `address_outputs` with the root outputs that contain a cluster or server address.
pub fn with_address_outputs(input: StackInput) -> StackInput {
    let Some(tree) = input.tree.clone().filter(|tree| may_offer_address(tree)) else {
        return input;
    };
    let find = |evaluation: &Evaluation| {
        let names = tree.root_module().outputs.names();
        let outputs = names.filter_map(|it| Some(ValueEntry::new(it, evaluation.root_output(it)?)));
        AddressOutputs::find(&Value::object(outputs.collect()))
    };
    let stack = StackContext::without_observed_types(input);
    let found = with_evaluations(&stack, |evaluations| {
        let [with_defaults, without_defaults] = &evaluations.with_addresses(AddressTime::Lasting);
        evaluations.prove_in(with_defaults, without_defaults, |_| false, find)
    });
    StackInput {
        address_outputs: found.flatten().map(Arc::new),
        ..stack.input
    }
}

fn may_offer_address(tree: &ModuleTree) -> bool {
    tree.root_module().outputs.names().next().is_some()
        && tree.distinct_modules().any(|it| it.has_endpoint_object)
}
