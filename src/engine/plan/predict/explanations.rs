//! Plans one resource again, to show the configuration behind its change.
//!
//! For example, a hover shows whether a realm comes from `tags` or from the provider's
//! `default_tags`. The stored change has only the result.

use gantrycd_identity::{Address, IdentityRegistry, ProviderRules};
use gantrycd_inputs::project::RowId;
use index_vec::IndexVec;

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{PlannedOutcome, ResourceConfig, ResourceEndpoint, Stack};
use crate::overlaps::StackConfiguration;
use crate::real_plan::inputs_of_plan;

use super::{with_evaluations, with_planner};

/// The stored change of a row, with the configuration behind it.
pub fn planned_outcome(stack: &Stack, registry: &IdentityRegistry, at: RowId) -> PlannedOutcome {
    let outcome = with_planner(stack, registry, |mut it| {
        it.explain_outcome(at, &stack.rows[at])
    });
    outcome.unwrap_or_else(|| stack.rows[at].change.clone().into())
}

/// The configuration of a resource instance without a row. `None` if no block declares it.
pub fn declared_config(
    stack: &Stack,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<ResourceConfig> {
    with_planner(stack, registry, |mut it| it.declared_config(address))?
}

/// Finds the cluster or the server that a resource is in. Returns `None` if its provider has
/// another kind of scope.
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
