//! Answers queries that evaluate the configuration of a planned stack again.

use std::collections::BTreeSet;

use arcstr::ArcStr;

use crate::identity::{Address, IdHash, IdentityRegistry, MentionKind, ProviderRules, StateRow};
use crate::inputs::project::{ReadableStates, ResourceId, RowId};
use crate::language::eval::{Location, Value};

use super::evaluation::{Evaluation, Evaluations, LiteralEdit};
use super::model::{
    FutureUse, IdArgument, MovedObject, NewAddresses, PastedBlock, PlannedOutcome, ReadTarget,
    ResourceConfig, ResourceEndpoint, RowMention, ScopeKey, Stack, StackContext, UnknownId,
};
use super::overlaps::StackConfiguration;
use super::planner::{self, find_ids_in, with_evaluations, with_planner};
use super::real_plan::inputs_of_plan;

pub(crate) use super::model::rule_input;

/// The stored change of a row, with the configuration behind it.
pub(crate) fn planned_outcome(
    stack: &Stack,
    registry: &IdentityRegistry,
    at: RowId,
) -> PlannedOutcome {
    let outcome = with_planner(stack, registry, |mut it| {
        it.explain_outcome(at, &stack.rows[at])
    });
    outcome.unwrap_or_else(|| stack.rows[at].change.clone().into())
}

/// The configuration of a resource instance without a row. `None` if no block declares it.
pub(crate) fn declared_config(
    stack: &Stack,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<ResourceConfig> {
    with_planner(stack, registry, |mut it| it.declared_config(address))?
}

/// `None` unless the scope of the resource is a cluster or a server.
pub(crate) fn find_endpoint(stack: &Stack, address: &Address) -> Option<ResourceEndpoint> {
    ProviderRules::for_type(&address.resource_type).endpoint()?;
    let Some((plan, tree)) = stack.saved_plan().zip(stack.tree.as_ref()) else {
        return with_evaluations(stack, |it| planner::explain_endpoint(it, address))?;
    };
    let inputs = inputs_of_plan(stack, plan);
    let evaluation = Evaluation::new(tree, &inputs, stack);
    let evaluations = Evaluations::new([&evaluation; 2], |_, _, _| false);
    StackConfiguration::new(stack, &stack.rows, &evaluations, false).explain_endpoint(address)
}

/// The rows that the state has after the first apply of some new resources.
pub(crate) fn assume_rows(
    stack: &Stack,
    registry: &IdentityRegistry,
    addresses: &BTreeSet<Address>,
) -> Vec<StateRow> {
    with_evaluations(stack, |it| {
        planner::assume_rows(it, registry, stack, addresses)
    })
    .unwrap_or_default()
}

/// The id of an object or of a data source, if only its scope is unknown, and the setting for that.
pub(crate) fn unscoped_id(
    stack: &Stack,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<(ArcStr, ScopeKey)> {
    with_evaluations(stack, |it| planner::unscoped_id(it, registry, address))?
}

/// The root variables that decide whether some recorded rows exist, and which names they have.
pub(crate) fn deciding_variables(stack: &Stack, rows: &[RowId]) -> Vec<Box<str>> {
    with_evaluations(stack, |it| {
        planner::find_deciding_variables(it, stack, rows)
    })
    .unwrap_or_default()
}

/// Whether the state would differ with a slightly different value of a root variable.
pub(crate) fn is_value_shown(stack: &Stack, name: &str) -> bool {
    with_evaluations(stack, |it| planner::is_value_shown(it, stack, name)) == Some(true)
}

/// Whether the state shows that a root variable has its default.
pub(crate) fn is_default_in_use(stack: &Stack, name: &str) -> bool {
    with_evaluations(stack, |it| planner::is_default_in_use(it, stack, name)) == Some(true)
}

/// The state that each instance of a data source reads. The address is `None` for unknown instances.
pub(crate) fn read_targets(stack: &Stack, block: ResourceId) -> Vec<(Option<Address>, ReadTarget)> {
    let has_rows = stack.rows_of_resource(block).next().is_some();
    with_evaluations(stack, |it| planner::read_targets(it, block, has_rows)).unwrap_or_default()
}

/// The value of an argument at each address. `None` where the stack does not have it.
pub(crate) fn argument_values<'a>(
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

/// The ids in the value of an argument that [bind](MentionKind::Binding) its resource.
pub(crate) fn bound_ids(value: &Value, address: &Address, argument: &str) -> Vec<IdHash> {
    let mut found = find_ids_in(value);
    found.retain(|it| it.kind_in(&address.resource_type, argument) == Some(MentionKind::Binding));
    Vec::from_iter(found.iter().map(|it| it.id))
}

/// The edits of literals that give an argument at an address the wanted text.
pub(crate) fn literal_edits(
    stack: &Stack,
    address: &Address,
    name: &str,
    wanted: &str,
) -> Vec<LiteralEdit> {
    let edits = stack.tree.as_ref().and_then(|tree| {
        let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
        Some(evaluation.find_literal_edits(&evaluation.resource_at(address)?, name, wanted))
    });
    edits.unwrap_or_default()
}

/// The addresses at which the next apply recreates destroyed objects.
pub(crate) fn new_addresses<'a>(stack: &'a Stack) -> &'a NewAddresses {
    stack.answers.get_or_init(|| {
        let stack = &stack.temporary();
        with_evaluations(stack, |it| planner::find_new_addresses(it, stack)).unwrap_or_default()
    })
}

/// The addresses of the resources that the next apply creates or imports.
pub(crate) fn new_resources(stack: &Stack) -> impl Iterator<Item = Address> {
    let resources = with_evaluations(stack, |it| planner::list_new_resources(it, stack));
    resources.unwrap_or_default().into_keys()
}

/// The new resources without an import, except for those whose creation takes an object over intact.
pub(crate) fn resources_lacking_import(stack: &Stack) -> Vec<Address> {
    let resources = with_evaluations(stack, |it| {
        let new = planner::list_new_resources(it, stack).into_keys();
        Vec::from_iter(
            new.filter(|new| stack.imports_of(new).is_empty() && planner::needs_import(it, new)),
        )
    });
    resources.unwrap_or_default()
}

/// The objects that `old` gives up, and that new resources of `new` may stand for.
pub(crate) fn moved_objects(
    old: &Stack,
    new: &Stack,
    pasted: &[PastedBlock],
    registry: &IdentityRegistry,
) -> Vec<MovedObject> {
    let objects = with_evaluations(new, |own| {
        let find = |other: Option<&Evaluations>| {
            planner::find_moved_objects(own, registry, new, old, other, pasted)
        };
        with_evaluations(old, |other| find(Some(other))).unwrap_or_else(|| find(None))
    });
    objects.unwrap_or_default()
}

/// The arguments of a stack that evaluate to a value with this id.
pub(crate) fn id_arguments<'a>(stack: &'a Stack, id: IdHash) -> &'a [IdArgument] {
    let arguments = all_id_arguments(stack);
    let rest = &arguments[arguments.partition_point(|it| it.mention.id < id)..];
    &rest[..rest.partition_point(|it| it.mention.id == id)]
}

/// The arguments with any id, sorted by id. An id from an output does not
/// count: the apply that removes the object changes the output too.
pub(crate) fn all_id_arguments<'a>(stack: &'a Stack) -> &'a [IdArgument] {
    stack.answers.get_or_init(|| {
        let stack = &stack.temporary();
        let without_outputs = (!stack.readable_states.is_empty()).then(|| {
            let mut input = stack.input.clone();
            input.readable_states = ReadableStates::default();
            StackContext::new(input, Some(stack)).with_toolchain(stack.toolchain())
        });
        with_evaluations(without_outputs.as_ref().unwrap_or(stack), |it| {
            planner::find_id_arguments(it, stack)
        })
        .unwrap_or_default()
    })
}

/// The arguments of new blocks that may have the id of any object.
pub(crate) fn unknown_ids(stack: &Stack) -> Vec<UnknownId> {
    let stack = &stack.temporary();
    with_evaluations(stack, |it| planner::find_unknown_ids(it, stack)).unwrap_or_default()
}

/// Whether a recorded mention lasts, and the location of its argument. `None` without configuration.
pub(crate) fn future_use<'a>(
    stack: &'a Stack,
    used: &RowMention,
) -> Option<&'a (FutureUse, Option<Location>)> {
    let uses = stack.answers.get_or_init(|| {
        let stack = &stack.temporary();
        with_evaluations(stack, |it| planner::find_future_uses(it, stack)).unwrap_or_default()
    });
    uses.get(&(used.row, used.mention.clone()))
}

/// The number of instances that a resource block declares. `None` if it is unknown.
pub(crate) fn instance_count(stack: &Stack, id: ResourceId) -> Option<usize> {
    // The user may have overridden a default, so a remote state may have instances that were not
    // read.
    let inputs =
        if stack.completeness.state.is_partial() && stack.rows_of_resource(id).next().is_none() {
            &stack.input_variables.without_defaults(stack.module()?)
        } else {
            &*stack.input_variables
        };
    let evaluation = Evaluation::new(stack.tree.as_ref()?, inputs, stack);
    let modules = evaluation.module_instances(id.module_node)?;
    evaluation.count_instances(stack.resource(id), &modules)
}
