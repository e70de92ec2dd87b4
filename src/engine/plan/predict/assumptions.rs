//! Answers "what if" questions about a stack: whether its state confirms a variable's default, and
//! which ID an object would have in a given account or without its identity tag.
//!
//! ```hcl
//! variable "env" { default = "dev" }
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//! ```
//!
//! A pipeline may override any default, but if the state contains the queue `jobs-dev`, we know
//! that this one is in use. If the queue is new and its account is unknown, we can still build its
//! ARN for an assumed account.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::replacement::ArgumentChange;
use gantrycd_identity::search::TextHash;
use gantrycd_identity::{
    Address, IdentityRegistry, Mode, PlacementPart, ProviderRules, RowAttributes, StateRow,
};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::{Type, Value};

use super::ids::{IdComparison, NameProof, compare_id, has_other_id, predict_attributes};
use super::lookup_names::is_instantiated;
use super::{Planner, with_evaluations};
use crate::evaluation::{Evaluation, Evaluations, InstanceId, PlannedObject};
use crate::model::{ScopeKey, Stack, StackPlan};
use crate::overlaps::KeyNames;

/// Returns the ID, such as an ARN, that a resource instance would have without its identity tag.
pub fn untagged_id(stack: &Stack, registry: &IdentityRegistry, row: RowId) -> Option<ArcStr> {
    let untagged = match stack.record(row) {
        Some(record) => record.row.with_tags(Default::default(), Default::default()),
        None => {
            let address = stack.address(row);
            let attributes = with_evaluations(stack, |it| predict_attributes(it, address))??;
            let provider = ProviderRules::for_type(&address.resource_type).public_source()?;
            StateRow::new(address.clone(), provider.into(), attributes)
        }
    };
    Some(registry.claim(&untagged, false).ok()?.id)
}

/// Lists the root variables that affect the given `outputs`, or the existence, names, compared
/// arguments and tags of the given `rows`.
pub fn deciding_variables(stack: &Stack, rows: &[RowId], outputs: &[ArcStr]) -> Vec<Box<str>> {
    with_evaluations(stack, |it| {
        find_deciding_variables(it, stack, rows, outputs)
    })
    .unwrap_or_default()
}

/// Whether the state pins down a root variable's value, meaning that a slightly different value
/// would change how the configuration compares with the state.
pub fn is_value_confirmed_by_state(stack: &Stack, name: &str) -> bool {
    with_evaluations(stack, |it| {
        has_other_facts_with_other_value(it, stack, name)
    }) == Some(true)
}

/// Whether the state confirms that no pipeline overrides a root variable's configured value or
/// default.
pub fn is_default_in_use(stack: &Stack, name: &str) -> bool {
    with_evaluations(stack, |it| confirms_default(it, stack, name)) == Some(true)
}

impl Planner<'_> {
    /// Drops removals of overlap keys that the base revision never had.
    ///
    /// Assumed state is derived from the base revision to substitute for missing state. Its
    /// resources take their account and region from the current providers, which can produce such
    /// spurious keys.
    pub(super) fn drop_unassumed_removals(&self, plan: &mut StackPlan) {
        if let Some(assumed) = &self.stack.assumed {
            let uses = &mut plan.overlap_uses;
            uses.retain(|used| !used.is_removal() || assumed.applied.keys.contains(&used.key));
        }
    }
}

/// Predicts the ID attributes that an object would have in `scope`, and returns them with the
/// `scopes` key that its provider is missing.
pub(crate) fn predict_in_scope(
    evaluations: &Evaluations,
    address: &Address,
    scope: &str,
) -> Option<(RowAttributes, ScopeKey)> {
    evaluations.prove(Option::is_some, |evaluation| {
        let object = evaluation.object_at(address)?;
        let provider = evaluation.placed_provider(&object.resource)?;
        let key = provider.missing_scope()?.clone();
        let placement = |part| {
            let assumed = || (part == PlacementPart::Account).then(|| Arc::from(scope));
            object.placement(part).or_else(assumed)
        };
        let argument = |name: &str| object.argument(name);
        let behavior = object.id_provider()?;
        Some((
            behavior.predict_id(&address.resource_type, &argument, &placement)?,
            key,
        ))
    })
}

fn find_deciding_variables(
    evaluations: &Evaluations,
    stack: &Stack,
    rows: &[RowId],
    outputs: &[ArcStr],
) -> Vec<Box<str>> {
    // Evaluate everything for its side effect: the evaluation tracks which variables it reads.
    let evaluation = evaluations.with_defaults;
    for &id in rows {
        let address = stack.rows[id].planned_address();
        let record = stack.record(id).map(|it| &it.row);
        compare_facts(evaluation, address, record);
        if let Some((row, resource)) = record.zip(evaluation.resource_at(address)) {
            evaluation.argument(&resource, resource.block.tag_scheme().own);
            for name in row.own_names().iter() {
                evaluation.argument_at(&resource, &name.path);
            }
        }
    }
    for name in outputs {
        evaluation.root_output(name);
    }
    let names = evaluations.tree.root_module().variables.names();
    let read = names.filter(|name| evaluations.with_defaults.has_read_variable(name));
    read.map(Box::from).collect()
}

/// Whether a slightly different value for a root variable would change how the configuration
/// compares with the state. With `count = var.env != "test" ? 1 : 0` it wouldn't, since an instance
/// only proves that `env` isn't `test`.
fn has_other_facts_with_other_value(
    evaluations: &Evaluations,
    stack: &Stack,
    variable: &str,
) -> bool {
    let Some(value) = evaluations
        .with_defaults
        .variable_value(InstanceId::ROOT, variable)
    else {
        return false;
    };
    // A boolean has no third value to try, and a collection's keys show up in the instances.
    if value.ty() == Type::Bool {
        return true;
    }
    let Some(text) = value.to_visible_text() else {
        return true;
    };
    let mut inputs = (*evaluations.stack.input_variables).clone();
    (inputs.values).insert(variable.into(), Value::text(&format!("{text}1")));
    let other = Evaluation::new(evaluations.tree, &inputs, evaluations.stack);
    stack.rows.unpack_all().iter_enumerated().any(|(id, row)| {
        let record = stack.record(id).map(|record| &record.row);
        compare_facts(&other, &row.address, record)
            != compare_facts(evaluations.with_defaults, &row.address, record)
    })
}

/// Whether the state confirms a root variable's default. At least one name, instance, argument
/// digest or tag must depend on the variable and agree with the default, and none may contradict
/// it.
pub(super) fn confirms_default(evaluations: &Evaluations, stack: &Stack, variable: &str) -> bool {
    let inputs = evaluations.stack.input_variables.with_unknown(variable);
    let without = Evaluation::new(evaluations.tree, &inputs, evaluations.stack);
    let mut is_confirmed = false;
    for (id, row) in stack.rows.unpack_all().iter_enumerated() {
        let record = stack.record(id).map(|record| &record.row);
        let with_default = compare_facts(evaluations.with_defaults, &row.address, record);
        let without_default = compare_facts(&without, &row.address, record);
        for facts in with_default.into_iter().zip(without_default) {
            match facts {
                (Some(false), None) => return false,
                (Some(true), None) => is_confirmed = true,
                _ => {}
            }
        }
    }
    is_confirmed
}

/// Compares a resource's configuration with its state, fact by fact: first [`compare_row`], then
/// each argument digest, then each tag. An entry is `None` if it is inconclusive.
fn compare_facts(
    evaluation: &Evaluation,
    address: &Address,
    record: Option<&StateRow>,
) -> Vec<Option<bool>> {
    let mut facts = vec![compare_row(evaluation, address, record)];
    if let Some((row, resource)) = record.zip(evaluation.resource_at(address)) {
        let arguments = evaluation.compare_arguments(&resource, row);
        facts.extend(arguments.map(|argument| match argument.change {
            ArgumentChange::Same if argument.is_confirmed => Some(true),
            ArgumentChange::Replaces => Some(false),
            _ => None,
        }));
        if address.mode == Mode::Managed
            && let Some(recorded) = &row.attributes.properties
        {
            let tags = evaluation.argument(&resource, resource.block.tag_scheme().own);
            let written: Vec<_> = tags
                .entries()
                .iter()
                .filter_map(|tag| {
                    Some((
                        TextHash::for_tag(&tag.key),
                        TextHash::new(&tag.value.to_visible_text()?),
                    ))
                })
                .collect();
            // Tags also get edited in the cloud console, so a mismatch isn't a contradiction.
            facts.extend(
                recorded
                    .iter()
                    .map(|it| written.contains(&(it.name, it.value)).then_some(true)),
            );
        }
    }
    facts
}

/// Whether the configuration and state agree that a resource exists and on its name. Returns `None`
/// if we can't tell.
fn compare_row(
    evaluation: &Evaluation,
    address: &Address,
    record: Option<&StateRow>,
) -> Option<bool> {
    let instance = evaluation.resource_at(address)?;
    if address.mode == Mode::Data || !is_instantiated(evaluation, &instance) {
        return None;
    }
    match record {
        Some(row) if !has_other_id(evaluation, row, false) => {
            let id = compare_id(evaluation, row, NameProof::KnownValues, || Some(instance));
            (id == IdComparison::Same
                && KeyNames::compare(evaluation, row, address) == KeyNames::Equal)
                .then_some(true)
        }
        _ => Some(false),
    }
}
