//! Extracts IDs and names from evaluated values, using the same rules as the state reader, so that
//! an argument can be compared with an attribute in the state.
//!
//! For example, `jsonencode({ Resource = "arn:aws:s3:::acme-logs" })` yields the same hash as that
//! ARN does in a state file. An ID or name that may refer to an object is called a *mention*.

use gantrycd_identity::mention::{FoundId, IdFinder, ReferringType};
use gantrycd_identity::{Address, IdHash, Mention, MentionKind};
use gantrycd_language::eval::{Hole, Part, PartialText, Value, split_holes};
use rustc_hash::FxHashSet;
use serde::de::DeserializeSeed as _;
use serde_json::Value as Json;

use crate::evaluation::{BlockInstance, Evaluation, SourceValue};

/// Returns the IDs in an argument's value that [bind](MentionKind::Binding) the resource to one
/// particular object.
pub fn bound_ids(value: &Value, address: &Address, argument: &str) -> Vec<IdHash> {
    let mut found = find_ids_in(value);
    found.retain(|it| it.kind_in(&address.resource_type, argument) == Some(MentionKind::Binding));
    found.iter().map(|it| it.id).collect()
}

/// Finds the IDs and names in the known parts of a value. Names are not taken from sensitive
/// strings, because the results are cached.
pub(super) fn find_ids_in(value: &Value) -> Vec<FoundId> {
    let mut found = find_ids_in_json(known_texts(value, true));
    if value.all_marks().is_sensitive() {
        found.retain(FoundId::is_id);
        let visible = find_ids_in_json(known_texts(value, false));
        found.extend(visible.into_iter().filter(|it| !it.is_id()));
    }
    found
}

/// Whether a value contains the ID or name with this hash, even in a sensitive part.
pub(super) fn has_hash(value: &Value, id: IdHash) -> bool {
    let found = find_ids_in_json(known_texts(value, true));
    found.iter().any(|found| found.id == id)
}

pub(super) fn find_ids_in_json(json: Json) -> Vec<FoundId> {
    let mut found = Vec::new();
    // This can't fail, because the finder accepts any JSON value.
    _ = IdFinder::new(&mut found).deserialize(json);
    found
}

fn known_texts(value: &Value, shows_sensitive: bool) -> Json {
    if let Some(text) = value.known_parts()
        && (shows_sensitive || value.to_partial_text() == *text)
    {
        return fill_holes(text, |_| false).into();
    }
    if value.is_sensitive() && !shows_sensitive {
        return Json::Null;
    }
    let read = |part| known_texts(part, shows_sensitive);
    match (value.as_text(), value.as_integer(), value.entries()) {
        (Some(text), ..) => text.into(),
        (_, Some(number), _) => number.into(),
        (.., []) => value.elements().iter().map(read).collect(),
        (.., entries) => entries
            .iter()
            .map(|it| (&*it.key, read(&it.value)))
            .collect(),
    }
}

/// Writes a wildcard for each hole unless `is_kept`. In a JSON document, a hole outside of quotes
/// becomes `null`, so that the document remains valid.
pub(super) fn fill_holes(text: &PartialText, is_kept: impl Fn(Hole) -> bool) -> String {
    let mut filled = String::new();
    let is_json = text.trim_start().starts_with(['{', '[']);
    let (mut is_quoted, mut is_escaped) = (false, false);
    for part in split_holes(text) {
        match part {
            Part::Hole(_) if is_json && !is_quoted => filled.push_str("null"),
            Part::Hole(hole) if is_kept(hole) => filled.push_str(hole.as_str()),
            Part::Hole(_) => filled.push('*'),
            Part::Text(text) => {
                filled.push_str(text);
                for byte in text.bytes() {
                    is_quoted ^= byte == b'"' && !is_escaped;
                    is_escaped = byte == b'\\' && !is_escaped;
                }
            }
        }
    }
    filled
}

/// Keeps the IDs and names that can refer to an object from this argument, and returns them as
/// sorted, deduplicated mentions.
pub(super) fn to_mentions(
    found: &[FoundId],
    rules: &ReferringType,
    argument: &str,
) -> Vec<Mention> {
    let mut mentions = Vec::new();
    for found in found {
        if let Some((kind, target_types)) = rules.read_mention(argument, found) {
            mentions.push(Mention {
                id: found.id,
                attribute: argument.into(),
                kind,
                target_types,
            });
        }
    }
    mentions.sort_unstable();
    mentions.dedup();
    mentions
}

/// Finds the IDs in the known values that an argument is computed from, any of which may end up in
/// its value. Names are ignored, because a source may be just a fragment of the final name.
pub(super) fn find_source_ids(
    evaluation: &Evaluation,
    instance: &BlockInstance,
    name: &str,
) -> Vec<FoundId> {
    let mut found = Vec::new();
    for source in evaluation.find_sources(instance, name).known {
        let ids = list_ids(&source);
        if evaluation.budget().spend_stack_steps(ids.len()) {
            found.extend_from_slice(ids);
        }
    }
    found
}

fn list_ids(source: &SourceValue) -> &[FoundId] {
    source.query_cache.get_or_init::<Box<[FoundId]>>(|| {
        find_ids_in(&source.value)
            .into_iter()
            .filter(FoundId::is_id)
            .collect()
    })
}

/// A memoized [`has_hash`] for one of the known values that an argument is computed from.
pub(super) fn has_source_hash(source: &SourceValue, id: IdHash) -> bool {
    let hashes = source.query_cache.get_or_init(|| {
        let found = find_ids_in_json(known_texts(&source.value, true));
        found.iter().map(|found| found.id).collect::<FxHashSet<_>>()
    });
    hashes.contains(&id)
}

/// Finds the IDs in the `statement` blocks of a policy document data source. The blocks are
/// converted to policy JSON first, so that the same rules apply to both.
pub(super) fn find_document_mentions(
    rules: &ReferringType,
    name: &str,
    blocks: &Value,
) -> Vec<Mention> {
    let mut statements = known_texts(blocks, true);
    for statement in statements.as_array_mut().into_iter().flatten() {
        let Some(members) = statement.as_object_mut() else {
            continue;
        };
        let effect = members.remove("effect").filter(Json::is_string);
        members.insert("Effect".into(), effect.unwrap_or("Allow".into()));
        if let Some(resources) = members.remove("resources") {
            members.insert("Resource".into(), resources);
        }
    }
    let mut found = find_ids_in_json(statements);
    found.retain(FoundId::is_id);
    to_mentions(&found, rules, name)
}
