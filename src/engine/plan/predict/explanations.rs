//! Reevaluates a single resource on demand, to explain its predicted change.
//!
//! For example, a hover shows whether a realm comes from the resource's `tags` or the provider's
//! `default_tags`. The stack's plan only stores the result, so these details have to be recomputed.

use gantrycd_identity::{Address, IdentityRegistry, ProviderRules};
use gantrycd_inputs::project::RowId;
use index_vec::IndexVec;

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{PlannedOutcome, ResourceConfig, ResourceEndpoint, Stack};
use crate::overlaps::StackConfiguration;
use crate::real_plan::inputs_of_plan;

use super::{with_evaluations, with_planner};

/// Returns a resource instance's stored change, along with the configuration that explains it.
pub fn planned_outcome(stack: &Stack, registry: &IdentityRegistry, at: RowId) -> PlannedOutcome {
    let outcome = with_planner(stack, registry, |mut it| {
        it.explain_outcome(at, &stack.rows[at])
    });
    outcome.unwrap_or_else(|| stack.rows[at].change.clone().into())
}

/// Evaluates the tag configuration of a resource instance that has no entry in the stack's rows.
/// Returns `None` if no block declares it.
pub fn declared_config(
    stack: &Stack,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<ResourceConfig> {
    with_planner(stack, registry, |mut it| it.declared_config(address))?
}

/// Finds the cluster or server that a resource lives in. Returns `None` if its provider has another
/// kind of scope, such as an AWS account.
pub fn find_endpoint(stack: &Stack, address: &Address) -> Option<ResourceEndpoint> {
    ProviderRules::for_type(&address.resource_type).endpoint()?;
    let Some((plan, tree)) = stack.saved_plan().zip(stack.tree.as_ref()) else {
        return with_evaluations(stack, |it| explain_endpoint(it, address))?;
    };
    let inputs = inputs_of_plan(stack, plan);
    let evaluation = Evaluation::new(tree, &inputs, stack);
    let evaluations = Evaluations::new(&evaluation, &evaluation, |_, _, _| false);
    StackConfiguration::new(stack, stack.rows.unpack_all(), &evaluations, false)
        .explain_endpoint(address)
}

fn explain_endpoint(evaluations: &Evaluations, address: &Address) -> Option<ResourceEndpoint> {
    StackConfiguration::new(evaluations.stack, &IndexVec::new(), evaluations, false)
        .explain_endpoint(address)
}
