//! Finds the ids in a value, by the rules for states.

use serde::de::DeserializeSeed as _;
use serde_json::Value as Json;

use crate::engine::plan::evaluation::{BlockInstance, Evaluation};
use crate::identity::mention::{FoundId, IdFinder};
use crate::identity::{Address, IdHash, Mention, MentionKind};
use crate::language::eval::Value;
use crate::language::syntax::ExpressionKind;

/// The ids in the value of an argument that [bind](MentionKind::Binding) its resource.
pub(crate) fn bound_ids(value: &Value, address: &Address, argument: &str) -> Vec<IdHash> {
    let mut found = find_ids_in(value);
    found.retain(|it| it.kind_in(&address.resource_type, argument) == Some(MentionKind::Binding));
    Vec::from_iter(found.iter().map(|it| it.id))
}

/// The ids in the known parts of a value.
pub(super) fn find_ids_in(value: &Value) -> Vec<FoundId> {
    find_ids_in_json(known_texts(value))
}

pub(super) fn find_ids_in_json(json: Json) -> Vec<FoundId> {
    let mut found = Vec::new();
    // The finder accepts any value.
    _ = IdFinder::new(&mut found).deserialize(json);
    found
}

fn known_texts(value: &Value) -> Json {
    match (value.as_text(), value.entries()) {
        (Some(text), _) => text.into(),
        (None, []) => value.elements().iter().map(known_texts).collect(),
        (None, entries) => {
            let entries = entries.iter();
            entries
                .map(|it| (&*it.key, known_texts(&it.value)))
                .collect()
        }
    }
}

/// The ids that count as mentions in an argument of a type. Sorted, each once.
pub(super) fn to_mentions(found: &[FoundId], resource_type: &str, argument: &str) -> Vec<Mention> {
    let mut mentions = Vec::new();
    for id in found {
        if let Some(kind) = id.kind_in(resource_type, argument) {
            mentions.push(Mention {
                id: id.id,
                attribute: argument.into(),
                kind,
            });
        }
    }
    mentions.sort_unstable();
    mentions.dedup();
    mentions
}

/// The value of an argument. One unknown part makes the text of `jsonencode` unknown, so the document
/// before its encoding takes its place.
pub(super) fn evaluate_document(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    name: &str,
) -> Value {
    let value = evaluation.argument_or_blocks(instance, name);
    if !value.is_known()
        && let Some(argument) = instance.block.attribute(name)
        && let ExpressionKind::Call(call) = &argument.value.kind
        && let ("jsonencode", [document]) = (call.name.text.as_str(), &call.arguments[..])
    {
        let (module, repetition) = (instance.module_instance, &instance.repetition);
        return evaluation.evaluate_expression(module, repetition, argument.file, document);
    }
    value
}

/// The ids in the known sources of an argument, with all defaults. Its value may have any of them.
pub(super) fn find_possible_ids(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    name: &str,
) -> Vec<FoundId> {
    let value = evaluate_document(evaluation, instance, name);
    let mut found = find_ids_in(&value);
    if !value.is_wholly_known() {
        let sources = evaluation.find_sources(instance, name);
        found.extend(sources.known.iter().flat_map(find_ids_in));
    }
    found
}
