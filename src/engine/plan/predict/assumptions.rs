//! Finds out what holds after the apply of a configuration: the rows in its state, and the defaults
//! that it uses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::overlap::{OverlapType, PROVIDER_ATTRIBUTE};
use gantrycd_identity::replacement::ArgumentChange;
use gantrycd_identity::stand_in::{UNKNOWN_PART, stand_in};
use gantrycd_identity::{
    Address, IdHash, Identity, IdentityRegistry, Mode, PlacementPart, ProviderRules, RowAttributes,
    SENSITIVE, StateRow,
};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::{Type, Value};
use index_vec::IndexVec;

use crate::evaluation::{
    Evaluation, Evaluations, Guesses, InstanceId, PlannedObject, StackConfigReader,
    find_tag_mention, takes_tags,
};
use crate::model::{ScopeKey, Stack, StackPlan, TagMention};
use crate::overlaps::{KeyNames, StackConfiguration};

use super::ids::{IdComparison, NameProof, compare_id, has_other_id, predict_attributes};
use super::lookup_names::is_instantiated;
use super::removal::find_destroy_flag;
use super::{Planner, with_evaluations};

/// The rows that the state has after the first apply of some new resources.
pub fn assume_rows(
    stack: &Stack,
    registry: &IdentityRegistry,
    addresses: &BTreeSet<Address>,
) -> Vec<StateRow> {
    with_evaluations(stack, |it| build_rows(it, registry, stack, addresses)).unwrap_or_default()
}

/// The id of an object or of a data source, if only its scope is unknown, and the setting for that.
pub fn unscoped_id(
    stack: &Stack,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<(ArcStr, ScopeKey)> {
    with_evaluations(stack, |it| predict_unscoped_id(it, registry, address))?
}

/// The id that the object of a row would have without its identity tag, such as its ARN.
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

/// The root variables that decide whether some recorded rows exist, and which names they have.
pub fn deciding_variables(stack: &Stack, rows: &[RowId]) -> Vec<Box<str>> {
    with_evaluations(stack, |it| find_deciding_variables(it, stack, rows)).unwrap_or_default()
}

/// Whether the state would differ with a slightly different value of a root variable.
pub fn is_value_shown(stack: &Stack, name: &str) -> bool {
    with_evaluations(stack, |it| {
        has_other_facts_with_other_value(it, stack, name)
    }) == Some(true)
}

/// Whether the state shows that a root variable has its default.
pub fn is_default_in_use(stack: &Stack, name: &str) -> bool {
    with_evaluations(stack, |it| confirms_default(it, stack, name)) == Some(true)
}

impl Planner<'_> {
    /// An assumed row takes its placement from today's providers, which can give it a key that it
    /// never had.
    pub(super) fn drop_unassumed_removals(&self, plan: &mut StackPlan) {
        if let Some(assumed) = &self.stack.assumed {
            let uses = &mut plan.overlap_uses;
            uses.retain(|used| !used.is_removal() || assumed.keys.contains(&used.key));
        }
    }
}

/// The rows that the apply of new resources writes. It leaves out those that are not certain.
fn build_rows(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    stack: &Stack,
    addresses: &BTreeSet<Address>,
) -> Vec<StateRow> {
    let no_rows = IndexVec::new();
    let mentions_gantrycd =
        find_tag_mention(evaluations.tree, evaluations.with_defaults.inputs) == TagMention::InCode;
    let mut reader = StackConfigReader::new(evaluations.tree, evaluations.with_defaults);
    let configuration =
        StackConfiguration::new(evaluations.stack, &no_rows, evaluations, mentions_gantrycd);
    let rows = stack.rows.unpack_all().iter();
    let claims = rows.filter_map(|row| Some((&row.address, row.planned_claim()?)));
    let claims = BTreeMap::from_iter(claims);
    let guesses = Guesses::new(evaluations);
    let assumed = addresses.iter().filter_map(|address| {
        let mut row = assume_row(
            evaluations,
            registry,
            &mut reader,
            address,
            claims.get(address).copied(),
        )?;
        if let Some(key) = find_configuration_key(evaluations, address) {
            row.attributes.others.insert(PROVIDER_ATTRIBUTE, &key);
        }
        add_key_attributes(&configuration, address, &mut row.attributes);
        let block = evaluations.resource(evaluations.find_resource(address)?);
        row.attributes.names = evaluations
            .configured_names(&guesses, address, block)
            .into();
        row.attributes.further_ids = predict_unique_names(evaluations, address).into();
        Some(row)
    });
    assumed.collect()
}

/// The host names and addresses that follow from the arguments of a new resource. Sorted.
fn predict_unique_names(evaluations: &Evaluations, address: &Address) -> Vec<IdHash> {
    let mut names = evaluations.prove(
        |names: &Vec<IdHash>| !names.is_empty(),
        |evaluation| match evaluation.object_at(address) {
            Some(object) => object.predict_unique_names(),
            None => Vec::new(),
        },
    );
    names.sort_unstable();
    names
}

fn find_configuration_key(evaluations: &Evaluations, address: &Address) -> Option<String> {
    ProviderRules::for_type(&address.resource_type).endpoint()?;
    let resource = evaluations.with_defaults.resource_at(address)?;
    evaluations
        .with_defaults
        .placed_provider(&resource)?
        .key_in_state()
}

/// `planned` is the identity of the new resource.
fn assume_row(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    reader: &mut StackConfigReader,
    address: &Address,
    planned: Option<&Identity>,
) -> Option<StateRow> {
    let id = evaluations.find_resource(address)?;
    if address.mode == Mode::Data || !evaluations.is_certainly_created(address) {
        return None;
    }
    // An id with this scope equals no id of another stack.
    let own_scope = stand_in(&format!("scope-of-{}", evaluations.stack.name));
    let with_id = predict_attributes(evaluations, address).or_else(|| {
        let (attributes, _) = predict_in_scope(evaluations, address, &own_scope)?;
        planned.is_none().then_some(attributes)
    });
    let configured = reader.resource_config(id, address, None);
    let source = configured.provider.source.as_deref()?;
    let attributes = RowAttributes {
        survives_destroy: may_survive_destroy(evaluations, address)?,
        ..with_id.unwrap_or_default()
    };
    let mut assumed = StateRow {
        skip_destroy: !find_destroy_flag(evaluations, id)?,
        ..StateRow::new(address.clone(), source.into(), attributes)
    };
    if takes_tags(evaluations.stack, &address.resource_type, source) != Some(false)
        && let Ok((own, all)) = configured.planned_tags(None)
    {
        assumed = assumed.with_tags(own, all);
    }
    let is_ignored = evaluations.stack.is_ignored(Some(id));
    let claim = registry.claim(&assumed, is_ignored).ok();
    let object = |claim: &Identity| (claim.id.clone(), claim.realm.clone());
    let claim = claim.filter(|claim| !claim.id.contains(&own_scope));
    (claim.as_ref().map(object) == planned.map(object)).then_some(assumed)
}

fn predict_unscoped_id(
    evaluations: &Evaluations,
    registry: &IdentityRegistry,
    address: &Address,
) -> Option<(ArcStr, ScopeKey)> {
    let (attributes, key) = predict_in_scope(evaluations, address, UNKNOWN_PART)?;
    let provider = (evaluations.with_defaults)
        .placed_provider(&evaluations.with_defaults.resource_at(address)?)?;
    let row = StateRow::new(address.clone(), provider.source.as_str().into(), attributes);
    Some((registry.look_up(&row, false).ok()?.id, key))
}

/// The attributes with the id that an object would have in a scope, and the setting that it lacks.
fn predict_in_scope(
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

/// Whether an argument may make the provider keep the object.
fn may_survive_destroy(evaluations: &Evaluations, address: &Address) -> Option<bool> {
    let resource = evaluations.with_defaults.resource_at(address)?;
    let arguments = ProviderRules::for_type(&address.resource_type).keeping_arguments;
    Some(arguments.iter().any(|(name, keeping)| {
        let value = evaluations.with_defaults.argument(&resource, name);
        !value.is_null()
            && value
                .to_visible_text()
                .is_none_or(|text| *text == **keeping)
    }))
}

/// The root variables that decide whether some recorded rows exist, and which names they have.
fn find_deciding_variables(
    evaluations: &Evaluations,
    stack: &Stack,
    rows: &[RowId],
) -> Vec<Box<str>> {
    for &id in rows {
        let record = stack.record(id).map(|record| &record.row);
        compare_facts(
            evaluations.with_defaults,
            stack.rows[id].planned_address(),
            record,
        );
    }
    let names = evaluations.tree.root_module().variables.names();
    let read = names.filter(|name| evaluations.with_defaults.has_read_variable(name));
    read.map(Box::from).collect()
}

/// Whether the state would differ with a slightly different value of a root variable. For
/// `count = var.env != "test" ? 1 : 0`, an instance shows only that `env` is not `test`.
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
    // A switch has no third value, and the instances show the keys of a collection.
    let Some(text) = value.to_visible_text().filter(|_| value.ty() != Type::Bool) else {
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

/// Whether the state shows that a root variable has its default: a name, an instance or a digest
/// depends on the variable, and all those agree with the default.
fn confirms_default(evaluations: &Evaluations, stack: &Stack, variable: &str) -> bool {
    let inputs = &evaluations.stack.input_variables;
    if !inputs.needs_confirmation(variable) {
        return false;
    }
    let inputs = inputs.with_unknown(variable);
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

/// The result of [`compare_row`], and then whether each argument agrees with its digests.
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
    }
    facts
}

/// Whether the configuration and the state agree on the existence and the name of a resource. `None`
/// if it is unknown.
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

/// Adds the arguments in the keys of slots, lists and parents. An unknown one is hidden, like a secret.
fn add_key_attributes(
    configuration: &StackConfiguration,
    address: &Address,
    attributes: &mut RowAttributes,
) {
    let Some(known) = OverlapType::find(&address.resource_type) else {
        return;
    };
    for path in known.stored_attributes(Mode::Managed) {
        if attributes.text(path).is_some() {
            continue;
        }
        let values = configuration.argument(address, path);
        let texts = values.iter().map(|it| it.as_deref().unwrap_or(SENSITIVE));
        if let Some(stored) = known.stored_text(path, texts) {
            attributes.others.insert(path, &stored);
        }
    }
}
