//! Terraform functions that test, select or search for elements, such as `anytrue`, `coalesce`,
//! `contains` and `element`.
//!
//! Many of these have a known result even if some elements are unknown. For example,
//! `anytrue([var.unknown, true])` is `true`.

use super::*;
use crate::eval::children::Absent;
use crate::eval::convert::convert;
use crate::eval::set::equal;
use crate::eval::unify::unify;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("alltrue", &[BOOLS], BOOL, |_, args| {
        let is_false =
            |value: &Value| matches!(value.data, ValueData::Bool(false) | ValueData::Null(_));
        let has_false = has_element(&args[0], is_false);
        Ok(has_false.map_or_else(Value::unknown, |has_false| Value::bool(!has_false)))
    }),
    fixed("anytrue", &[BOOLS], BOOL, |_, args| {
        let has_true = has_element(&args[0], |value| value.data == ValueData::Bool(true));
        Ok(has_true.map_or_else(Value::unknown, Value::bool))
    }),
    variadic("coalesce", &[], NULLABLE, ANY, coalesce),
    variadic("coalescelist", &[], NULLABLE, ANY, coalescelist),
    fixed(
        "contains",
        &[ANY.allow(UNKNOWN_CONTENT | ANY_SIZE), ANY],
        BOOL,
        contains,
    ),
    fixed(
        "element",
        &[COLLECTION.allow(ANY_SIZE), NUMBER],
        ANY,
        element,
    ),
    fixed("index", &[ANY.allow(ANY_SIZE), ANY], NUMBER, index),
    fixed("one", &[ANY.allow(UNKNOWN_CONTENT)], ANY, one),
];

/// Whether any element of `list` passes `test`. Returns `None` if that depends on unknown elements.
fn has_element(list: &Value, test: fn(&Value) -> bool) -> Option<bool> {
    let has_element = list.elements().iter().any(test);
    (has_element || list.is_wholly_known()).then_some(has_element)
}

/// Returns the first argument that is neither null nor an empty string, converted to the arguments'
/// common type.
fn coalesce(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let types: Vec<Type> = args.iter().map(Value::ty).collect();
    let ty = unify(&types).ok_or(EvalError)?;
    for value in args {
        let value = convert(value, &ty)?;
        let is_skipped = match &value.data {
            ValueData::Text(text) => text.is_empty() && ty == Type::Text,
            data => matches!(data, ValueData::Null(_)),
        };
        if !is_skipped {
            return Ok(value);
        }
    }
    Err(EvalError)
}

/// Returns the first argument that is neither null nor an empty list.
fn coalescelist(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    for value in args {
        match &value.data {
            ValueData::Null(ty) if ty.may_be_sequence() && *ty != Type::Any => {}
            ValueData::List(..) | ValueData::Tuple(_) if value.elements().is_empty() => {}
            ValueData::List(..) | ValueData::Tuple(_) => return Ok(value.clone()),
            _ if value.is_untyped_empty_sequence() => {}
            ValueData::Unknown(_) | ValueData::Partial(_) => return Ok(Value::unknown()),
            _ => return Err(EvalError),
        }
    }
    Err(EvalError)
}

fn contains(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !is_collection(&args[0]) {
        return Err(EvalError);
    }
    if let Some(found) = search_text(args) {
        return Ok(Value::bool(found.is_ok()));
    }
    if evaluator.spend_steps_for(&args[0]).is_none() {
        return Ok(evaluator.unsupported());
    }
    let mut result = Some(false);
    for element in args[0].elements() {
        match equal(&args[1], element) {
            Some(true) => return Ok(Value::bool(true)),
            Some(false) => {}
            None => result = None,
        }
    }
    Ok(result.map_or_else(Value::unknown, Value::bool))
}

fn element(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let count = args[0].child_count();
    let index = integer(&args[1])?;
    if !is_sequence(&args[0]) || count == 0 {
        return Err(EvalError);
    }
    let wrapped = index.rem_euclid(count as i64) as usize;
    if index < 0 && wrapped != 0 && matches!(args[0].data, ValueData::Tuple(_)) {
        // A negative index into a tuple is an error in Terraform 1.11, but not in later versions.
        evaluator.note_possible_error();
        return Err(EvalError);
    }
    Ok(args[0]
        .pick_element(wrapped)
        .ok_or(EvalError)?
        .with_marks(args[0].marks))
}

fn index(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !is_sequence(&args[0]) {
        return Err(EvalError);
    }
    if let Some(found) = search_text(args) {
        return Ok(Value::integer(found.or(Err(EvalError))? as i64));
    }
    if evaluator.spend_steps_for(&args[0]).is_none() {
        return Ok(evaluator.unsupported());
    }
    for (index, element) in (0..).zip(args[0].elements()) {
        match equal(element, &args[1]) {
            Some(true) => return Ok(Value::integer(index)),
            Some(false) => {}
            None => return Ok(Value::unknown()),
        }
    }
    Err(EvalError)
}

/// Returns the only element of a collection, or null if it is empty.
fn one(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    match (&args[0].data, args[0].elements()) {
        (ValueData::List(ty, _) | ValueData::Set(ty, _), []) => Ok(Value::null(ty.clone())),
        (ValueData::Tuple(_), []) => Ok(Value::null(Type::Any)),
        (_, [element]) => Ok(element.clone()),
        _ if args[0].is_uncertain_set() => Ok(Value::unknown()),
        _ => Err(EvalError),
    }
}

fn search_text(args: &[Value]) -> Option<Result<usize, Absent>> {
    args[0].element_list()?.search_text(args[1].as_text()?)
}
