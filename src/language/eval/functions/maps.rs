//! Terraform's map and object functions, such as `keys`, `lookup` and `merge`.
//!
//! Where possible, these work on partly known objects (`ValueData::Partial`). That matters for
//! tags: in `merge(var.unknown, { team = "web" })`, the `team` tag is known even though the full
//! set of keys isn't.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::*;
use crate::eval::convert::{convert, with_unknown_type};
use crate::eval::value::{KeyLookup, PartialObject, ValueEntry};

const TEXTS_BY_KEY: ValueSpec = ValueSpec::new(|| Type::map(Type::list(Type::Text)));

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("keys", &[COLLECTION.allow(UNKNOWN)], ANY, keys),
    variadic(
        "lookup",
        &[COLLECTION.allow(UNKNOWN), TEXT.allow(UNKNOWN | SENSITIVE)],
        VERBATIM,
        ANY,
        lookup,
    ),
    variadic("merge", &[], VERBATIM.allow(UNKNOWN_CONTENT), ANY, merge),
    fixed("transpose", &[TEXTS_BY_KEY], TEXTS_BY_KEY, transpose),
    fixed("values", &[COLLECTION], ANY, values),
    fixed("zipmap", &[TEXTS.allow(SENSITIVE), COLLECTION], ANY, zipmap),
];

fn keys(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let keys = args[0].entries().iter().map(ValueEntry::key_value);
    let keys = match &args[0].data {
        ValueData::Object(_) => ValueData::Tuple(keys.collect()).into(),
        ValueData::Map(..) => ValueData::List(Type::Text, keys.collect()).into(),
        ValueData::Unknown(Type::Object(attributes)) => {
            let names = attributes.iter().map(|(name, _)| Value::text(name));
            ValueData::Tuple(names.collect()).into()
        }
        // The result would be a tuple for an object and a list for a map. We don't know which this
        // is, so leave the element type unknown.
        ValueData::Partial(partial) if partial.all_keys_known() => {
            ValueData::List(Type::Unknown, keys.collect()).into()
        }
        ValueData::Unknown(ty) if !ty.may_be_object() => return Err(EvalError),
        ValueData::Unknown(_) | ValueData::Partial(_) => Value::unknown(),
        _ => return Err(EvalError),
    };
    Ok(keys.with_marks(args[0].marks))
}

fn values(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let values = args[0].children().cloned().collect();
    let values = match &args[0].data {
        ValueData::Object(_) => ValueData::Tuple(values),
        ValueData::Map(ty, _) => ValueData::List(ty.clone(), values),
        _ => return Err(EvalError),
    };
    Ok(Value::from(values).with_marks(args[0].marks))
}

fn lookup(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let (map, key, default) = match args {
        [map, key] => (map, key, None),
        [map, key, default] => (map, key, Some(default)),
        _ => return Err(EvalError),
    };
    let element_type = match &map.data {
        ValueData::Map(ty, _) => Some(ty),
        ValueData::Unknown(Type::Map(ty)) => Some(&**ty),
        ValueData::Object(_) | ValueData::Partial(_) => None,
        ValueData::Unknown(ty) if ty.may_be_object() => None,
        _ => return Err(EvalError),
    };
    let default = match (default, element_type) {
        (Some(default), Some(ty)) => Some(convert(default, ty)?),
        (default, _) => default.cloned(),
    };
    let found = match key.as_text().map(|key| map.get(key)) {
        Some(KeyLookup::Entry(entry)) => entry.value.clone(),
        Some(KeyLookup::Absent) => match (default.ok_or(EvalError)?, &map.data) {
            // The partly known value might be a map, in which case Terraform would convert the
            // default to its element type.
            (default, ValueData::Partial(_)) => with_unknown_type(&default),
            (default, _) => default,
        },
        Some(KeyLookup::Unknown) | None => {
            Value::unknown_of(element_type.cloned().unwrap_or(Type::Unknown))
        }
    };
    Ok(found.with_marks(map.marks | key.marks))
}

/// Merges maps and objects, with later arguments taking precedence. An argument with unknown keys
/// discards every earlier entry that it might overwrite.
fn merge(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let mut entries: BTreeMap<Arc<str>, ValueEntry> = BTreeMap::new();
    let mut possible_keys: BTreeSet<Arc<str>> = BTreeSet::new();
    let mut may_have_more = false;
    let mut is_partial = false;
    let mut marks = Marks::default();
    for map in args {
        match &map.data {
            ValueData::Object(_) | ValueData::Map(..) => {}
            ValueData::Null(ty) | ValueData::Unknown(ty) if !ty.may_be_object() => {
                return Err(EvalError);
            }
            ValueData::Null(_) => {}
            ValueData::Unknown(Type::Object(attributes)) => {
                for (name, ty) in attributes.iter() {
                    let entry = ValueEntry::new(name, Value::unknown_of(ty.clone()));
                    entries.insert(name.clone(), entry);
                }
            }
            ValueData::Unknown(_) => {
                entries.clear();
                marks = marks.only_sensitive();
                may_have_more = true;
                is_partial = true;
            }
            ValueData::Partial(partial) => {
                if partial.may_have_more {
                    entries.clear();
                    marks = marks.only_sensitive();
                }
                entries.retain(|key, _| !partial.possible_keys.contains(key));
                possible_keys.extend(partial.possible_keys.iter().cloned());
                may_have_more |= partial.may_have_more;
                is_partial = true;
            }
            _ => return Err(EvalError),
        }
        let new = map.entries().iter();
        entries.extend(new.map(|entry| (entry.key.clone(), entry.clone())));
        marks |= map.marks;
    }
    possible_keys.retain(|key| !entries.contains_key(key));
    let entries = entries.into_values().collect();
    // Skip computing an object's type, which is slow. The type only matters for a map.
    let is_object = |first: &&Value| matches!(first.data, ValueData::Object(_));
    let ty = args.first().filter(|it| !is_object(it)).map(Value::ty);
    let data = match &ty {
        _ if is_partial => ValueData::Partial(Arc::new(PartialObject {
            entries,
            possible_keys: possible_keys.into_iter().collect(),
            may_have_more,
            hashed_entries: None,
        })),
        // Merging maps of the same type produces a map. Anything else produces an object.
        Some(map @ Type::Map(ty)) if args.iter().all(|arg| arg.ty() == *map) => {
            ValueData::Map((**ty).clone(), entries)
        }
        _ => ValueData::Object(entries),
    };
    Ok(Value::from(data).with_marks(marks))
}

fn zipmap(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let keys = args[0].elements();
    let values = args[1].elements();
    if !is_sequence(&args[1]) || args[0].is_wholly_known() && keys.len() != values.len() {
        return Err(EvalError);
    }
    let marks: Marks = args.iter().map(|arg| arg.marks).collect();
    if !args[0].is_wholly_known() {
        return Ok(Value::unknown().with_marks(marks));
    }
    let mut entries = Vec::with_capacity(keys.len());
    for (key, value) in keys.iter().zip(values) {
        let written = key.origin.as_ref().filter(|origin| !origin.is_computed);
        entries.push(ValueEntry {
            key: text(key)?.into(),
            key_location: written.map(|origin| origin.location.clone()),
            value: value.clone(),
        });
    }
    let object = Value::object(entries);
    let value = match (&args[1].data, &object.data) {
        (ValueData::List(ty, _), ValueData::Object(entries)) => {
            ValueData::Map(ty.clone(), entries.clone()).into()
        }
        _ => object,
    };
    let key_marks: Marks = keys.iter().map(|key| key.marks).collect();
    Ok(value.with_marks(marks | key_marks))
}

fn transpose(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !args[0].is_wholly_known() {
        return Ok(Value::unknown());
    }
    let mut keys: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for entry in args[0].entries() {
        if entry.value.is_null() {
            return Err(EvalError);
        }
        for element in entry.value.elements() {
            keys.entry(text(element)?).or_default().push(&entry.key);
        }
    }
    let entries = keys
        .into_iter()
        .map(|(name, keys)| ValueEntry::new(name, Value::texts(keys)));
    Ok(ValueData::Map(Type::list(Type::Text), entries.collect()).into())
}
