//! Turns recorded attributes and evaluated arguments into the values of keys.
//!
//! A *key* is the hash by which resources of two stacks are compared. For example,
//! `bucket = "acme-logs"` must give the same key in a state and in a block.

use gantrycd_identity::overlap::{KeyInput, KeyValues, ListEntry, OverlapRule, OverlapType};
pub(super) use gantrycd_identity::template::{at_path, known, split_path, unknown};
use gantrycd_identity::{IdOrigin, Identity, Mode, ProviderRules, ResourceType, StateRow};
use gantrycd_language::eval::{Value, ValueData};

/// The values that a recorded row has itself.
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
            // The result of a data source shows where it has asked.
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

/// The id of an identity, unless a tag declares it.
pub(super) fn provider_id(claim: Option<&Identity>) -> KeyValues<'_> {
    let discovered = claim.filter(|claim| claim.origin == IdOrigin::Discovered);
    known(discovered.map(|claim| claim.id.as_str()))
}

/// The entries of a list. Those of a map are its keys. `None` if the list is not set, or unknown.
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

/// Whether a configured value certainly names another object than the recorded one. Providers may
/// record a name as a whole path, or the other way round.
pub(super) fn differs(configured: &KeyValues, recorded: &KeyValues) -> bool {
    let is_end = |path: &str, end: &str| path.strip_suffix(end).is_some_and(|it| it.ends_with('/'));
    match (&configured[..], &recorded[..]) {
        ([Some(new)], [Some(old)]) => !is_end(new, old) && !is_end(old, new) && new != old,
        _ => !configured.is_empty() && !configured.contains(&None),
    }
}
