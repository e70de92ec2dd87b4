//! Evaluates `for` expressions (`[for s in var.subnets : s.id]`) and splats (`var.subnets[*].id`).
//!
//! A `for` expression that builds an object keeps the entries that are known even if others aren't,
//! so that a map of tags with one unknown key is still useful.
//!
//! See <https://github.com/hashicorp/hcl/blob/v2.23.0/hclsyntax/expression.go#L1385>.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use super::convert::{EvalError, EvalResult, convert, element_type, to_bool};
use super::evaluate::{Evaluator, ForVariables, Frame};
use super::types::Type;
use super::value::{Location, Marks, Value, ValueData, ValueEntry};
use crate::syntax::{Expression, ForExpression, Splat};

impl Evaluator<'_> {
    /// Returns the key-value pairs that a `for` loop over `collection` visits. Returns `Ok(None)`
    /// if it isn't known which elements exist, and an error if the value can't be iterated.
    pub(super) fn iterate(
        &self,
        collection: &Value,
    ) -> Result<Option<Vec<(Value, Value)>>, EvalError> {
        let elements = collection.elements().iter();
        Ok(Some(match &collection.data {
            ValueData::Tuple(_) | ValueData::List(..) => {
                let indexes = (0..).map(Value::integer);
                indexes.zip(elements.cloned()).collect()
            }
            _ if collection.is_uncertain_set() => return Ok(None),
            ValueData::Set(..) => elements
                .map(|element| (element.clone(), element.clone()))
                .collect(),
            ValueData::Map(..) | ValueData::Object(_) => key_values(collection),
            ValueData::Partial(partial) if partial.all_keys_known() => key_values(collection),
            ValueData::Partial(_) => return Ok(None),
            _ if collection.is_untyped_empty_sequence() => Vec::new(),
            ValueData::Unknown(ty) if !ty.is_primitive() => return Ok(None),
            _ => return Err(EvalError),
        }))
    }

    pub(super) fn eval_for(&self, node: &ForExpression, frame: Frame<'_>) -> EvalResult {
        let collection = self.eval(&node.collection, frame)?;
        let mut marks = collection.marks;
        self.check_condition(node, frame)?;
        let mut all_known = true;
        let elements = match self.iterate(&collection)? {
            Some(elements) => elements,
            // Result keys must be distinct, so the unknown entries can't overwrite the known ones.
            None if node.result_key.is_some() && !node.is_grouped => {
                all_known = false;
                key_values(&collection)
            }
            None => return Ok(Value::unknown().with_marks(marks)),
        };
        let mut values = Vec::new();
        let mut entries = Vec::new();
        for element in elements {
            if !self.spend_steps(1) {
                return Ok(self.unsupported());
            }
            let variables = ForVariables::new((&node.key, &node.value), element, frame);
            let frame = frame.with_variables(&variables);
            match self.is_included(node, frame, &mut marks)? {
                Some(true) => {}
                Some(false) => continue,
                None => {
                    all_known = false;
                    continue;
                }
            }
            if let Some(key) = &node.result_key {
                let key = self.eval_key(key, frame, &mut marks)?;
                let value = self.eval(&node.result, frame)?;
                match key {
                    Some((key, key_location)) => entries.push(ValueEntry {
                        key,
                        key_location: Some(key_location),
                        value,
                    }),
                    None => all_known = false,
                }
            } else {
                values.push(self.eval(&node.result, frame)?);
            }
        }
        let value = if node.result_key.is_some() && !node.is_grouped {
            let mut keys = HashSet::new();
            if !entries.iter().all(|entry| keys.insert(&*entry.key)) {
                return Err(EvalError);
            }
            if all_known {
                Value::object(entries)
            } else {
                Value::partial(entries, true)
            }
        } else if !all_known {
            Value::unknown()
        } else if node.is_grouped {
            group_by_key(entries)
        } else {
            Value::tuple(values)
        };
        Ok(value.with_marks(marks))
    }

    /// Evaluates the `if` condition once with unknown loop variables, as HCL does before iterating.
    /// This detects errors in the condition even if the collection is empty.
    fn check_condition(&self, node: &ForExpression, frame: Frame<'_>) -> Result<(), EvalError> {
        let element = (Value::unknown(), Value::unknown());
        let variables = ForVariables::new((&node.key, &node.value), element, frame);
        let frame = frame.with_variables(&variables);
        let (result, possible_errors) =
            self.count_possible_errors(|| self.is_included(node, frame, &mut Marks::default()));
        self.discard_possible_errors(possible_errors);
        result.map(|_| ())
    }

    /// Evaluates the `if` condition for the current element, and adds its marks to `marks`. Returns
    /// `Ok(None)` if the condition is unknown.
    fn is_included(
        &self,
        node: &ForExpression,
        frame: Frame<'_>,
        marks: &mut Marks,
    ) -> Result<Option<bool>, EvalError> {
        let Some(condition) = &node.condition else {
            return Ok(Some(true));
        };
        let condition = self.eval(condition, frame)?;
        *marks |= condition.marks;
        let is_included = to_bool(&condition)?;
        if is_included.is_none() {
            self.note_possible_error();
        }
        Ok(is_included)
    }

    /// Evaluates the key of a result entry, and returns it along with the location where it was
    /// written. Returns `Ok(None)` if the key is unknown.
    fn eval_key(
        &self,
        expression: &Expression,
        frame: Frame<'_>,
        marks: &mut Marks,
    ) -> Result<Option<(Arc<str>, Location)>, EvalError> {
        let key = self.eval(expression, frame)?;
        *marks |= key.marks;
        let key = convert(&key, &Type::Text)?;
        match key.data {
            ValueData::Text(text) => {
                let written = key.origin.filter(|origin| !origin.is_computed);
                let written = written.map(|origin| origin.location);
                Ok(Some((
                    text,
                    written.unwrap_or_else(|| self.location(expression.span)),
                )))
            }
            ValueData::Null(_) => Err(EvalError),
            _ => {
                self.note_possible_error();
                Ok(None)
            }
        }
    }

    pub(super) fn eval_splat(&self, splat: &Splat, frame: Frame<'_>) -> EvalResult {
        let source = self.eval(&splat.source, frame)?;
        let unknown = || Ok(Value::unknown().with_marks(source.marks));
        let eval_each = |element: &Value| {
            let frame = Frame {
                element: Some(element),
                ..frame
            };
            self.eval(&splat.each, frame)
        };
        let elements = match &source.data {
            ValueData::Null(Type::List(_) | Type::Set(_) | Type::Tuple(_)) => {
                return Err(EvalError);
            }
            ValueData::Null(Type::Unknown) | ValueData::Unknown(_) => return unknown(),
            _ if source.is_uncertain_set() => return unknown(),
            ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => source.elements(),
            // A splat treats null as an empty sequence, and any other value as a sequence of one
            // element.
            ValueData::Null(_) => &[],
            _ => std::slice::from_ref(&source),
        };
        let mut values = Vec::with_capacity(elements.len());
        for element in elements {
            if !self.spend_steps(1) {
                return Ok(self.unsupported());
            }
            values.push(eval_each(element)?);
        }
        let data = match &source.data {
            ValueData::List(..) | ValueData::Set(..)
                if values.iter().any(|value| value.ty() == Type::Unknown) =>
            {
                return unknown();
            }
            ValueData::List(ty, _) | ValueData::Set(ty, _) => {
                let ty = if values.is_empty() {
                    eval_each(&Value::unknown_of(ty.clone()))?.ty()
                } else {
                    element_type(&Type::Any, values.iter())?
                };
                ValueData::List(ty, values.into())
            }
            _ => ValueData::Tuple(values.into()),
        };
        Ok(Value::from(data).with_marks(source.marks))
    }
}

fn key_values(collection: &Value) -> Vec<(Value, Value)> {
    collection
        .entries()
        .iter()
        .map(|entry| (entry.key_value(), entry.value.clone()))
        .collect()
}

/// Builds an object that maps each key to a tuple of all its values, as in `{ for … : k => v... }`.
fn group_by_key(entries: Vec<ValueEntry>) -> Value {
    let mut groups: BTreeMap<Arc<str>, (Option<Location>, Vec<Value>)> = BTreeMap::new();
    for entry in entries {
        let group = groups.entry(entry.key).or_default();
        group.0 = group.0.take().or(entry.key_location);
        group.1.push(entry.value);
    }
    let entries = groups
        .into_iter()
        .map(|(key, (key_location, values))| ValueEntry {
            key,
            key_location,
            value: Value::tuple(values),
        });
    Value::object(entries.collect())
}
