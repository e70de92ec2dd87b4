//! Converts state attributes and evaluated arguments into a common form for building overlap keys.
//!
//! A *key* is a hash that matches up conflicting resources across stacks. For example,
//! `bucket = "acme-logs"` must produce the same key whether it is read from a state file or from a
//! `resource` block.

use gantrycd_identity::overlap::{KeyInput, KeyValues, ListEntry, OverlapRule, OverlapType};
pub(super) use gantrycd_identity::template::{at_path, known, split_path, unknown};
use gantrycd_identity::{IdOrigin, Identity, Mode, ProviderRules, ResourceType, StateRow};
use gantrycd_language::eval::{Value, ValueData};

/// Reads a key input from a resource instance's state alone. Inputs that need the configuration
/// come back empty.
pub(super) fn recorded<'a>(
    row: &'a StateRow,
    claim: Option<&'a Identity>,
    input: KeyInput,
) -> KeyValues<'a> {
    match input {
        KeyInput::Attribute(name) | KeyInput::Written(name) => {
            OverlapType::recorded_values(&row.attributes, name)
        }
        KeyInput::Placement(part) => {
            let behavior = ProviderRules::behavior_for(&row.provider);
            // The ID that a data source returned shows which account or region it queried.
            let found = || match row.address.mode {
                Mode::Data => ResourceType::find(&row.address.resource_type)
                    .find_placement(row.attributes.full_id()?, part),
                Mode::Managed => None,
            };
            known(behavior.recorded_placement(row, part).or_else(found))
        }
        KeyInput::Id => provider_id(claim),
        KeyInput::Provider(_) | KeyInput::Host | KeyInput::Service => KeyValues::new(),
    }
}

/// Returns an identity's ID if it was discovered from the resource's attributes, as opposed to
/// declared in a tag, for example.
pub(super) fn provider_id(claim: Option<&Identity>) -> KeyValues<'_> {
    let discovered = claim.filter(|claim| claim.origin == IdOrigin::Discovered);
    known(discovered.map(|claim| claim.id.as_str()))
}

/// Extracts the entries of an inline list, using the keys if it is a map. Returns `None` if the
/// value is unknown or sensitive, or if it is unset and the rule doesn't treat that as an empty
/// list.
pub(super) fn list_entries(rule: &OverlapRule, list: &Value) -> Option<Vec<ListEntry>> {
    match &list.data {
        _ if list.is_sensitive() => return None,
        ValueData::Tuple(_)
        | ValueData::List(..)
        | ValueData::Set(..)
        | ValueData::Object(_)
        | ValueData::Map(..) => {}
        ValueData::Null(_) if rule.always => {}
        ValueData::Partial(partial) if partial.all_keys_known() => {}
        _ => return None,
    }
    let mut entries = Vec::with_capacity(list.children().count());
    for element in list.elements() {
        entries.extend(rule.entries(&|input| match input {
            KeyInput::Attribute(path) => at_path(element, path),
            _ => unknown(),
        }));
    }
    for entry in list.entries() {
        entries.extend(rule.entries(&|input| match input {
            KeyInput::Attribute(".") => known(Some(&*entry.key).filter(|key| !key.is_empty())),
            _ => unknown(),
        }));
    }
    Some(entries)
}

/// Whether a configured value may name a different object than the one in the state. Unknown and
/// unset configured values never do.
///
/// Two single values match if they are equal or one is a path ending in the other, since providers
/// may store a name as a full path or vice versa. Any other known value is assumed to differ.
pub(super) fn differs(configured: &KeyValues, recorded: &KeyValues) -> bool {
    let is_end = |path: &str, end: &str| path.strip_suffix(end).is_some_and(|it| it.ends_with('/'));
    match (&configured[..], &recorded[..]) {
        ([Some(new)], [Some(old)]) => !is_end(new, old) && !is_end(old, new) && new != old,
        _ => !configured.is_empty() && !configured.contains(&None),
    }
}
