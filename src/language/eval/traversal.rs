//! References, attributes and indexes.
//!
//! See <https://github.com/hashicorp/hcl/blob/v2.23.0/ops.go>.

use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::text::Span;
use smallvec::SmallVec;

use super::convert::{EvalError, EvalResult, convert};
use super::evaluate::{Evaluator, Frame};
use super::types::Type;
use super::value::{KeyLookup, ReferenceStep, Value, ValueData};
use crate::syntax::{Expression, ExpressionKind};

/// The cost of resolving a reference.
const STEPS_PER_REFERENCE: usize = 4;

/// A value, and the reference that led to it, if there is one.
type ReferencedValue = (Value, Option<CompactString>);

impl Evaluator<'_> {
    /// Evaluates `a.b.c`.
    pub(super) fn eval_traversal(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let (value, reference) = self.eval_path(expression, frame)?;
        Ok(self.add_reference_step(value, reference, expression.span))
    }

    /// Evaluates `source[key]`. Only the element gets a reference step, because the source can be
    /// large.
    pub(super) fn eval_index(
        &self,
        source: &Expression,
        key: &Expression,
        frame: Frame<'_>,
    ) -> EvalResult {
        let (value, reference) = self.eval_path(source, frame)?;
        let key = self.eval(key, frame)?;
        let element = index(&value, &key)?;
        self.note_missing_part(&value, key.as_text(), &element);
        Ok(self.add_reference_step(element, reference, source.span))
    }

    /// Evaluates the first two arguments of `lookup`. The map keeps only the entry with the key,
    /// because it can be large.
    pub(super) fn eval_map_and_key(
        &self,
        source: &Expression,
        key: &Expression,
        frame: Frame<'_>,
    ) -> Result<[Value; 2], EvalError> {
        let (mut map, reference) = self.eval_path(source, frame)?;
        let key = self.eval(key, frame)?;
        let needed = match key.as_text().map(|key| map.get(key)) {
            Some(KeyLookup::Entry(entry)) => Some(Arc::from([entry.clone()])),
            Some(KeyLookup::Absent) => Some(Arc::default()),
            Some(KeyLookup::Unknown) | None => None,
        };
        if let (ValueData::Map(_, entries) | ValueData::Object(entries), Some(needed)) =
            (&mut map.data, needed)
        {
            *entries = needed;
        }
        Ok([self.add_reference_step(map, reference, source.span), key])
    }

    fn eval_path(
        &self,
        expression: &Expression,
        frame: Frame<'_>,
    ) -> Result<ReferencedValue, EvalError> {
        let mut names: SmallVec<[&str; 4]> = SmallVec::new();
        let mut root = expression;
        while let ExpressionKind::Attribute(source, name) = &root.kind {
            names.push(&name.text);
            root = source;
        }
        names.reverse();
        let ExpressionKind::Variable(variable) = &root.kind else {
            let value = self.eval(root, frame)?;
            return Ok((self.get_attributes(value, &names)?, None));
        };
        if let Some(value) = frame.find(variable) {
            return Ok((self.get_attributes(value.clone(), &names)?, None));
        }
        if !self.spend_steps(STEPS_PER_REFERENCE) {
            return Ok((self.unsupported(), None));
        }
        let (mut value, reference) = match self.scope.resolve(variable, &names) {
            Some(resolved) => {
                let (used, rest) = names.split_at(resolved.names_used.min(names.len()));
                let reference = (!frame.is_in_text).then(|| {
                    let mut reference = variable.clone();
                    for name in used {
                        reference.push('.');
                        reference.push_str(name);
                    }
                    reference
                });
                (self.get_attributes(resolved.value, rest)?, reference)
            }
            None if self.scope.lacks_variable(variable) => return Err(EvalError),
            None => (
                self.scope
                    .fill_hole(expression.span)
                    .unwrap_or_else(|| self.unsupported()),
                None,
            ),
        };
        // A text from a partly known object must not explain why a later result is unknown.
        if value.as_text().is_some() && value.marks.has_references() && self.scope.is_inspection() {
            value.marks = value.marks.only_sensitive();
        }
        if !value.is_known() && !value.marks.has_references() {
            value.marks |= self.scope.mark_unknown(variable, &names, expression.span);
        }
        Ok((value, reference))
    }

    fn get_attributes(&self, mut value: Value, names: &[&str]) -> EvalResult {
        for name in names {
            let part = attribute(&value, name)?;
            self.note_missing_part(&value, Some(name), &part);
            value = part;
        }
        Ok(value)
    }

    /// An unknown element or attribute may not exist. One with known parts does.
    fn note_missing_part(&self, source: &Value, key: Option<&str>, part: &Value) {
        let has_entry = || key.is_some_and(|key| source.entry_value(key).is_some());
        if matches!(part.data, ValueData::Unknown(_))
            && !(self.scope.asks_for_failures() && has_entry())
        {
            self.note_possible_error();
        }
    }

    /// Adds a reference step to the origin of everything in `value`.
    fn add_reference_step(
        &self,
        value: Value,
        reference: Option<CompactString>,
        span: Span,
    ) -> Value {
        // The variable of a loop counts too: each use of it can double a value.
        if self.budget.measure(&value).is_none() {
            return self.unsupported();
        }
        let Some(reference) = reference else {
            return value;
        };
        let location = self.location(span);
        // neighbours with the same previous reference share a step
        let mut last: Option<Arc<ReferenceStep>> = None;
        let mut add_step = |mut value: Value| {
            let Some(origin) = &mut value.origin else {
                return value;
            };
            let previous = &origin.last_reference;
            let is_same = |step: &&Arc<ReferenceStep>| match (&step.previous, previous) {
                (Some(a), Some(b)) => Arc::ptr_eq(a, b),
                (a, b) => a.is_none() && b.is_none(),
            };
            let step = last.as_ref().filter(is_same).cloned().unwrap_or_else(|| {
                Arc::new(ReferenceStep {
                    reference: reference.clone(),
                    location: location.clone(),
                    previous: previous.clone(),
                })
            });
            last = Some(step.clone());
            origin.last_reference = Some(step);
            value
        };
        if value.as_text().is_some() {
            add_step(value)
        } else {
            value.map_all(&mut add_step)
        }
    }
}

/// `value.name`
fn attribute(value: &Value, name: &str) -> EvalResult {
    let found = match (&value.data, value.get(name)) {
        (ValueData::Unknown(ty), _) if !ty.may_be_object() => return Err(EvalError),
        (_, KeyLookup::Entry(entry)) => entry.value.clone(),
        (_, KeyLookup::Absent) => return Err(EvalError),
        (ValueData::Unknown(Type::Map(element)), _) => Value::unknown_of((**element).clone()),
        (ValueData::Unknown(ty), _) => {
            Value::unknown_of(ty.attribute(name).cloned().unwrap_or(Type::Unknown))
        }
        _ => Value::unknown(),
    };
    Ok(found.with_marks(value.marks))
}

/// `value[key]`
fn index(value: &Value, key: &Value) -> EvalResult {
    if value.is_null() || key.is_null() {
        return Err(EvalError);
    }
    let found = match &value.data {
        ValueData::Unknown(Type::Unknown | Type::Any) => Value::unknown(),
        _ if matches!(key.data, ValueData::Unknown(Type::Unknown | Type::Any)) => Value::unknown(),
        ValueData::List(..)
        | ValueData::Tuple(_)
        | ValueData::Unknown(Type::List(_) | Type::Tuple(_)) => {
            let key = convert(key, &Type::Number)?;
            element(value, &key)?.with_marks(key.marks)
        }
        ValueData::Map(..)
        | ValueData::Object(_)
        | ValueData::Partial(_)
        | ValueData::Unknown(Type::Map(_) | Type::Object(_)) => {
            let key = convert(key, &Type::Text)?;
            let Some(name) = key.as_text() else {
                return Ok(Value::unknown().with_marks(value.marks));
            };
            // a sensitive key makes elements of a map sensitive, but not attributes of an object
            let is_object = matches!(
                value.data,
                ValueData::Object(_) | ValueData::Unknown(Type::Object(_))
            );
            let found = attribute(value, name)?;
            if is_object {
                found
            } else {
                found.with_marks(key.marks)
            }
        }
        _ => return Err(EvalError),
    };
    Ok(found.with_marks(value.marks))
}

fn element(value: &Value, key: &Value) -> EvalResult {
    let ValueData::Number(number) = &key.data else {
        return Ok(Value::unknown());
    };
    let index = number
        .as_integer()
        .and_then(|index| usize::try_from(index).ok());
    let index = index.ok_or(EvalError)?;
    match &value.data {
        ValueData::Unknown(Type::List(element)) => Ok(Value::unknown_of((**element).clone())),
        ValueData::Unknown(ty) => {
            let ty = ty.children().nth(index).ok_or(EvalError)?;
            Ok(Value::unknown_of(ty.clone()))
        }
        _ => value.elements().get(index).cloned().ok_or(EvalError),
    }
}
