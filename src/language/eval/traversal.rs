//! Evaluates references, attribute access and indexing, as in `var.subnets["a"].id`.
//!
//! The scope resolves the start of a reference, and this module applies the rest. The result's
//! origin records the references that the value passed through, so that it can be traced back to
//! where it was written.
//!
//! Evaluation has a budget of steps. Selecting one element of a large collection is only charged
//! for that element, so that each instance of a block can index into the same large map.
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

/// The number of budget steps charged for resolving a reference.
const STEPS_PER_REFERENCE: usize = 4;

impl Evaluator<'_> {
    /// Evaluates a traversal such as `a.b[c]`. Charges one step for each value nested in the
    /// result, because the caller may read all of them.
    pub(super) fn eval_traversal(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let value = self.eval_for_selection(expression, frame)?;
        // Loop variables are charged too, because each use of one can double the size of a value.
        match self.budget.measure(&value) {
            Some(_) => Ok(value),
            None => Ok(self.unsupported()),
        }
    }

    /// Evaluates a collection for a caller that only needs one of its elements, or its size.
    /// References and cached calls aren't charged for the size of the whole collection.
    pub(super) fn eval_for_selection(
        &self,
        expression: &Expression,
        frame: Frame<'_>,
    ) -> EvalResult {
        match &expression.kind {
            ExpressionKind::Variable(_) | ExpressionKind::Attribute(..) => {
                self.eval_path(expression, frame)
            }
            ExpressionKind::Index(source, key) => {
                let Some(value) = self
                    .budget
                    .descend(|| self.eval_for_selection(source, frame))
                else {
                    return Ok(self.unsupported());
                };
                let value = value?;
                let key = self.eval(key, frame)?;
                let element = index(&value, &key)?;
                self.note_missing_part(&value, key.as_text(), &element);
                Ok(element)
            }
            ExpressionKind::Call(call) => match self.find_shared_function(call) {
                Some(function) => {
                    let call = || self.eval_shared_call(function, call, expression.span, frame);
                    self.budget
                        .descend(call)
                        .unwrap_or_else(|| Ok(self.unsupported()))
                }
                None => self.eval(expression, frame),
            },
            _ => self.eval(expression, frame),
        }
    }

    /// Evaluates the first two arguments of `lookup`. The map may be large, so it is reduced to the
    /// requested entry.
    pub(super) fn eval_map_and_key(
        &self,
        source: &Expression,
        key: &Expression,
        frame: Frame<'_>,
    ) -> Result<[Value; 2], EvalError> {
        let mut map = self.eval_for_selection(source, frame)?;
        let key = self.eval(key, frame)?;
        let name = convert(&key, &Type::Text).ok();
        let needed = name.and_then(|name| map.pick_entry(name.as_text()?));
        match &mut map.data {
            ValueData::Map(_, entries) | ValueData::Object(entries) => {
                *entries = needed.into_iter().collect()
            }
            ValueData::Partial(partial) => {
                Arc::make_mut(partial).entries = needed.into_iter().collect()
            }
            _ => {}
        }
        Ok([map, key])
    }

    fn eval_path(&self, expression: &Expression, frame: Frame<'_>) -> EvalResult {
        let mut names: SmallVec<&str, 4> = SmallVec::new();
        let mut root = expression;
        while let ExpressionKind::Attribute(source, name) = &root.kind {
            names.push(&name.text);
            root = source;
        }
        names.reverse();
        let ExpressionKind::Variable(variable) = &root.kind else {
            return self.get_attributes(self.eval_for_selection(root, frame)?, &names);
        };
        if let Some(value) = frame.find(variable) {
            return self.get_attributes(value.clone(), &names);
        }
        if !self.spend_steps(STEPS_PER_REFERENCE) {
            return Ok(self.unsupported());
        }
        let mut value = match self.scope.resolve(variable, &names) {
            Some(resolved) => {
                let (used, rest) = names.split_at(resolved.names_used.min(names.len()));
                let mut value = self.get_attributes(resolved.value, rest)?;
                if !frame.is_in_text && (value.origin.is_some() || value.child_count() > 0) {
                    value.add_reference(&self.describe_reference(variable, used, expression.span));
                }
                value
            }
            None if self.scope.lacks_variable(variable) => return Err(EvalError),
            None => self
                .scope
                .fill_hole(expression.span)
                .unwrap_or_else(|| self.unsupported()),
        };
        // A known string taken from a partly known object must not inherit the object's unknown
        // references, or they would be blamed when a later result is unknown.
        if value.as_text().is_some() && value.marks.has_references() && self.scope.is_inspection() {
            value.marks = value.marks.only_sensitive();
        }
        if !value.is_known() && !value.marks.has_references() {
            value.marks |= self.scope.mark_unknown(variable, &names, expression.span);
        }
        Ok(value)
    }

    fn get_attributes(&self, mut value: Value, names: &[&str]) -> EvalResult {
        for name in names {
            let part = attribute(&value, name)?;
            self.note_missing_part(&value, Some(name), &part);
            value = part;
        }
        Ok(value)
    }

    /// Notes a possible error if the selected `part` is unknown, because it may turn out not to
    /// exist. A partly known object does exist, as does any entry of `source` when the scope asks
    /// for apply-time failures.
    fn note_missing_part(&self, source: &Value, key: Option<&str>, part: &Value) {
        let has_entry = || {
            key.is_some_and(|key| {
                source.pick_entry(key).is_some() || source.entry_value(key).is_some()
            })
        };
        if matches!(part.data, ValueData::Unknown(_))
            && !(self.scope.predicts_apply_errors() && has_entry())
        {
            self.note_possible_error();
        }
    }

    fn describe_reference(&self, root: &str, names: &[&str], span: Span) -> Arc<ReferenceStep> {
        let mut reference = CompactString::from(root);
        for name in names {
            reference.push('.');
            reference.push_str(name);
        }
        Arc::new(ReferenceStep {
            reference,
            location: self.location(span),
            previous: None,
        })
    }
}

/// Evaluates `value.name`.
fn attribute(value: &Value, name: &str) -> EvalResult {
    if let Some(entry) = value.pick_entry(name) {
        return Ok(entry.value.with_marks(value.marks));
    }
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

/// Evaluates `value[key]`.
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
            // A sensitive key makes a map element sensitive, but not an object attribute.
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
        _ => value.pick_element(index).ok_or(EvalError),
    }
}
