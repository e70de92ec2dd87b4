//! Finds the ids in a value, by the rules for states.

use serde::de::DeserializeSeed as _;
use serde_json::Value as Json;

use crate::identity::mention::{FoundId, IdFinder};
use crate::identity::{Address, IdHash, Mention, MentionKind};
use crate::language::eval::Value;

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
