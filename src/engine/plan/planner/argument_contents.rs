//! Lists the names and objects in an argument that does not show a recorded id.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;

use crate::engine::plan::evaluation::{BlockInstance, Evaluations, SourceAttribute};
use crate::engine::plan::model::{
    ArgumentContent, Doubt, IdentityAfter, ResolvedRow, Stack, SuppliedObject,
};
use crate::identity::{Address, IdHash, Mention, Mode};
use crate::language::eval::{Value, value_to_json};

use super::id_arguments::find_ids_in;
use super::ids::has_predictable_id;
use super::lookup_names::searches;
use super::object_names::name_argument;

/// `value` is that of the argument, without the defaults of variables.
pub(super) fn read_content(
    evaluations: &Evaluations,
    stack: &Stack,
    address: &Address,
    mention: &Mention,
    value: &Value,
) -> ArgumentContent {
    let name = mention.attribute.as_str();
    let mut content = ArgumentContent {
        has_only_names: has_only_names(value),
        ..ArgumentContent::default()
    };
    add_texts(&name.into(), value, &mut content.texts);
    if !value.is_wholly_known() {
        content.doubt = Some(Doubt::UnknownArgument(format!("{address}.{name}").into()));
        content.objects =
            find_supplied_objects(evaluations, stack, address, mention).unwrap_or_default();
        content.reads = describe_reads(evaluations, address, name);
    }
    content
}

fn find_supplied_objects(
    evaluations: &Evaluations,
    stack: &Stack,
    address: &Address,
    mention: &Mention,
) -> Option<Vec<SuppliedObject>> {
    let evaluation = evaluations.without_defaults;
    let sources = evaluation.find_sources(&evaluation.resource_at(address)?, &mention.attribute);
    // One unknown element hides all known ones in the result of `jsonencode`.
    let has_id = sources
        .known
        .iter()
        .flat_map(find_ids_in)
        .any(|found| found.id == mention.id);
    if has_id || sources.has_other_source || sources.is_transformed {
        return None;
    }
    sources
        .attributes
        .iter()
        .map(|source| find_supplied_object(evaluations, stack, source, mention.id))
        .collect()
}

/// `None` if the attribute may have any id.
fn find_supplied_object(
    evaluations: &Evaluations,
    stack: &Stack,
    source: &SourceAttribute,
    id: IdHash,
) -> Option<SuppliedObject> {
    let (evaluation, address) = (evaluations.without_defaults, &source.address);
    if !source.names_object() {
        return None;
    }
    let mut object = SuppliedObject {
        resource_type: address.resource_type.clone(),
        name: None,
    };
    if address.mode == Mode::Managed {
        // The id belongs to another stack, so only an import can give it to an own resource.
        return stack.imports_of(address).is_empty().then_some(object);
    }
    let mut rows = stack.rows_of_resource(evaluations.find_resource(address)?);
    if let Some(at) = rows.find(|at| stack.rows[*at].planned_address() == address)
        && let Some(record) = stack.record(at)
        // The row of a data source has the ids of its object, but not the unique names.
        && !source.may_be_unique_name()
    {
        let (row, found) = (&stack.rows[at], &record.row.attributes.mentions);
        let lacks_id = if found.iter().any(|mention| mention.id == id) {
            asks_for_other_object(evaluations, row)
        } else {
            // A real plan has just read its data sources.
            !found.is_empty()
                && (stack.plan.is_some()
                    || row.has_certain_lookup() && !asks_for_other_object(evaluations, row))
        };
        if lacks_id {
            return Some(object);
        }
    }
    let (_, name) = name_argument(evaluation, &evaluation.resource_at(address)?)?;
    object.name = Some(name.to_visible_text()?);
    has_predictable_id(&address.resource_type).then_some(object)
}

pub(super) fn asks_for_other_object(evaluations: &Evaluations, row: &ResolvedRow) -> bool {
    let has_name = |instance: BlockInstance| {
        !searches(evaluations.with_defaults, &instance)
            && name_argument(evaluations.with_defaults, &instance).is_some()
    };
    let instance = || evaluations.with_defaults.resource_at(row.planned_address());
    row.change.identity_after != IdentityAfter::Unchanged
        || row.lookup.is_some()
            && row.extras.lookup_name.is_none()
            && instance().is_some_and(has_name)
}

/// See [`ArgumentContent::reads`].
fn describe_reads(
    evaluations: &Evaluations,
    address: &Address,
    argument: &str,
) -> Option<BTreeSet<(ArcStr, String)>> {
    let (evaluation, mut reads) = (evaluations.with_defaults, BTreeSet::new());
    let resource = evaluation.resource_at(address)?;
    if evaluation
        .argument_or_blocks(&resource, argument)
        .is_wholly_known()
    {
        return Some(reads);
    }
    let sources = evaluation.find_sources(&resource, argument);
    for SourceAttribute { address, path } in sources
        .attributes
        .iter()
        .filter(|it| it.address.mode == Mode::Data)
    {
        let data = evaluation.resource_at(address)?;
        let question = match name_argument(evaluation, &data) {
            Some((_, name)) => name,
            None => {
                let names = data.block.provider_arguments().into_iter();
                Value::tuple(Vec::from_iter(
                    names.map(|name| evaluation.argument_or_blocks(&data, &name)),
                ))
            }
        };
        // `value` and `insecure_value` are one answer, but two outputs of a state are not.
        let question = format!("{} {:?}", value_to_json(&question)?, path.get(1..)?);
        reads.insert((address.resource_type.clone(), question));
    }
    (!sources.has_other_source && !sources.is_transformed && !reads.is_empty()).then_some(reads)
}

fn add_texts(key: &Arc<str>, value: &Value, texts: &mut Vec<(Arc<str>, Arc<str>)>) {
    texts.extend(value.as_text().map(|text| (key.clone(), text.into())));
    for element in value.elements() {
        add_texts(key, element, texts);
    }
    for entry in value.entries() {
        add_texts(&entry.key, &entry.value, texts);
    }
}

fn has_only_names(value: &Value) -> bool {
    let mut texts = value.elements().iter().chain([value]);
    let is_name = |text: &str| !text.is_empty() && !text.trim_start().starts_with(['{', '[']);
    texts.any(|it| it.as_text().is_some_and(is_name)) && find_ids_in(value).is_empty()
}
