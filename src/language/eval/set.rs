//! Implements Terraform's rules for comparing values and building sets.
//!
//! Terraform removes duplicates from a set and iterates over it in a fixed order, which shows in
//! expressions such as `tolist(toset(var.names))[0]`. This module reproduces that order, and
//! returns an unknown result when it can't.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::evaluate::Evaluator;
use super::number::Number;
use super::types::Type;
use super::value::{Value, ValueData};

/// Whether two values are equal, or `None` if that can't be determined. Marks are ignored.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/value_ops.go#L121>.
pub(super) fn equal(a: &Value, b: &Value) -> Option<bool> {
    match (&a.data, &b.data) {
        (ValueData::Null(_), ValueData::Null(_)) => Some(true),
        _ if !a.is_known() || !b.is_known() => None,
        (ValueData::Null(_), _) | (_, ValueData::Null(_)) => Some(false),
        (ValueData::Bool(a), ValueData::Bool(b)) => Some(a == b),
        (ValueData::Number(a), ValueData::Number(b)) => Some(a == b),
        (ValueData::Text(a), ValueData::Text(b)) => Some(a == b),
        _ if has_undetermined_type(a) || has_undetermined_type(b) => None,
        _ if a.ty() != b.ty() => Some(false),
        (ValueData::Set(..), _) if !a.is_wholly_known() || !b.is_wholly_known() => None,
        _ => equal_children(a, b),
    }
}

fn equal_children(a: &Value, b: &Value) -> Option<bool> {
    let has_same_keys = a.entries().iter().map(|entry| &entry.key);
    let has_same_keys = has_same_keys.eq(b.entries().iter().map(|entry| &entry.key));
    if !has_same_keys || a.elements().len() != b.elements().len() {
        return Some(false);
    }
    let mut result = Some(true);
    for (a, b) in a.children().zip(b.children()) {
        match equal(a, b) {
            Some(true) => {}
            Some(false) => return Some(false),
            None => result = None,
        }
    }
    result
}

/// Whether the type of the value, or of any value nested in it, is undetermined.
fn has_undetermined_type(value: &Value) -> bool {
    match &value.data {
        ValueData::Unknown(ty) => ty.is_dynamic(),
        ValueData::Partial(_) => true,
        ValueData::Null(ty) => ty.contains_unknown(),
        _ => value.children().any(has_undetermined_type),
    }
}

/// A set of wholly known values, for membership tests.
#[derive(Default)]
pub(super) struct ValueSet {
    /// The values, bucketed by sort key. Equal values share a bucket, and different values rarely
    /// do.
    groups: BTreeMap<Option<SortKey>, Vec<Value>>,
}

impl ValueSet {
    /// Whether the set contains an element that is known to equal `value`. Returns `None` if the
    /// comparisons exceed the evaluation budget.
    pub(super) fn contains(&self, evaluator: &Evaluator<'_>, value: &Value) -> Option<bool> {
        for known in self.groups.get(&sort_key(value)).into_iter().flatten() {
            evaluator.spend_steps_for(known)?;
            if equal(known, value) == Some(true) {
                return Some(true);
            }
        }
        Some(false)
    }

    pub(super) fn insert(&mut self, value: &Value) {
        let group = self.groups.entry(sort_key(value)).or_default();
        group.push(value.clone());
    }
}

/// Sorts and deduplicates `elements` into a set. Returns an unknown set if their order or number
/// can't be determined.
///
/// The elements lose their marks, so the caller must mark the set as sensitive if any element is.
pub(super) fn build_set(ty: Type, elements: Vec<Value>) -> ValueData {
    let is_open = |element: &Value| !element.is_wholly_known() && has_undetermined_type(element);
    let mut keyed = Vec::with_capacity(elements.len());
    for element in &elements {
        match sort_key(element) {
            Some(key) if elements.len() == 1 || !is_open(element) => {
                keyed.push((key, element.split_marks().0));
            }
            _ => return ValueData::Unknown(Type::set(ty)),
        }
    }
    keyed.sort_by(|(a, _), (b, _)| a.cmp(b));
    let mut elements: Vec<Value> = keyed.into_iter().map(|(_, element)| element).collect();
    elements.dedup_by(|a, b| equal(a, b) == Some(true));
    ValueData::Set(ty, elements.into())
}

/// Orders the elements of a set the way Terraform does.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/set_internals.go#L70>.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum SortKey {
    Bool(bool),
    Number(Number),
    Text(Arc<str>),
    Compound(String),
    Unknown,
    Null,
}

fn sort_key(value: &Value) -> Option<SortKey> {
    Some(match &value.data {
        ValueData::Null(_) => SortKey::Null,
        ValueData::Unknown(_) | ValueData::Partial(_) => SortKey::Unknown,
        ValueData::Bool(value) => SortKey::Bool(*value),
        ValueData::Number(number) => SortKey::Number(*number),
        ValueData::Text(text) => SortKey::Text(text.clone()),
        _ => SortKey::Compound(compound_sort_key(value)?),
    })
}

/// Builds the string by which Terraform sorts objects and collections within a set. Returns `None`
/// if the value contains a number that Terraform might round: anything but an integer of up to ten
/// digits.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/set_internals.go#L119>.
fn compound_sort_key(value: &Value) -> Option<String> {
    let (open, close) = match &value.data {
        ValueData::Null(_) => return Some("~".into()),
        ValueData::Unknown(_) | ValueData::Partial(_) => return Some("?".into()),
        ValueData::Bool(value) => return Some(if *value { "T" } else { "F" }.into()),
        ValueData::Number(number) => {
            let whole = number
                .as_integer()
                .filter(|number| number.abs() < 10_000_000_000);
            return whole.map(|it| it.to_string());
        }
        ValueData::Text(text) => return Some(format!("{text:?}")),
        ValueData::Map(..) => ("{", "}"),
        ValueData::List(..) | ValueData::Set(..) => ("[", "]"),
        ValueData::Object(_) | ValueData::Tuple(_) => ("<", ">"),
    };
    let mut key = open.to_owned();
    for (index, child) in value.children().enumerate() {
        if matches!(value.data, ValueData::Map(..)) {
            key += &format!("{:?}:", value.entries()[index].key);
        }
        key += &compound_sort_key(child)?;
        key.push(';');
    }
    Some(key + close)
}
