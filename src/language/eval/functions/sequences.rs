//! Terraform's list and tuple functions, such as `concat`, `flatten`, `length` and `slice`, plus a
//! few numeric ones such as `min` and `ceil`.
//!
//! These often feed `count` and `for_each`, so functions such as `concat` and `flatten` keep a
//! collection's length known even if some of its elements aren't.

use super::*;
use crate::eval::convert::{convert, to_number};
use crate::eval::set::ValueSet;
use crate::eval::unify::unify;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed(
        "chunklist",
        &[LIST.allow(SENSITIVE), NUMBER],
        ANY,
        chunklist,
    ),
    fixed("compact", &[TEXTS], TEXTS, compact),
    variadic("concat", &[], COLLECTION.allow(UNKNOWN), ANY, concat),
    fixed("distinct", &[LIST], ANY, distinct),
    fixed("flatten", &[COLLECTION], ANY, flatten),
    fixed(
        "length",
        &[COLLECTION.allow(UNKNOWN | ANY_SIZE)],
        NUMBER,
        length,
    ),
    fixed("matchkeys", &[LIST, LIST, LIST], ANY, matchkeys),
    variadic("max", &[], NUMBER, NUMBER, |_, args| {
        let numbers: Vec<Number> = args.iter().map(number).collect::<Result<_, _>>()?;
        Ok(numbers.into_iter().max().ok_or(EvalError)?.into())
    }),
    variadic("min", &[], NUMBER, NUMBER, |_, args| {
        let numbers: Vec<Number> = args.iter().map(number).collect::<Result<_, _>>()?;
        Ok(numbers.into_iter().min().ok_or(EvalError)?.into())
    }),
    fixed("ceil", &[NUMBER], NUMBER, |_, args| {
        Ok(number(&args[0])?.ceil().into())
    }),
    fixed("floor", &[NUMBER], NUMBER, |_, args| {
        Ok(number(&args[0])?.floor().into())
    }),
    variadic("range", &[], NUMBER, ANY, range),
    fixed("reverse", &[COLLECTION], ANY, reverse),
    fixed("slice", &[COLLECTION, NUMBER, NUMBER], ANY, slice),
    fixed("sort", &[TEXTS], TEXTS, sort),
    fixed("sum", &[ANY], NUMBER, sum),
];

/// Builds a sequence of `elements` with the same marks as `collection`. A list or set produces a
/// list with the same element type, and a tuple produces a tuple.
fn sequence_like(collection: &Value, elements: Vec<Value>) -> Value {
    let data = match &collection.data {
        ValueData::List(ty, _) | ValueData::Set(ty, _) => {
            ValueData::List(ty.clone(), elements.into())
        }
        _ => ValueData::Tuple(elements.into()),
    };
    Value::from(data).with_marks(collection.marks)
}

fn chunklist(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let list = Value::from(args[0].data.clone());
    let size = match integer(&args[1])? {
        0 => usize::MAX,
        size => usize::try_from(size).map_err(|_| EvalError)?,
    };
    let chunks = list
        .elements()
        .chunks(size)
        .map(|chunk| sequence_like(&list, chunk.to_vec()));
    Ok(Value::from(ValueData::List(list.ty(), chunks.collect())).with_marks(args[0].marks))
}

fn matchkeys(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !args.iter().all(Value::is_wholly_known) {
        return Ok(Value::unknown());
    }
    let ty = unify(&[args[1].ty(), args[2].ty()]).ok_or(EvalError)?;
    let keys = convert(&args[1], &ty)?;
    let mut wanted = ValueSet::default();
    if args[1].elements().len() != args[0].elements().len() {
        return Err(EvalError);
    }
    let searched = convert(&args[2], &ty)?;
    if !keys.is_wholly_known() || !searched.is_wholly_known() {
        return Ok(evaluator.unsupported());
    }
    searched
        .elements()
        .iter()
        .for_each(|key| wanted.insert(key));
    let mut found = Vec::new();
    for (value, key) in args[0].elements().iter().zip(keys.elements()) {
        match wanted.contains(evaluator, key) {
            Some(true) => found.push(value.clone()),
            Some(false) => {}
            None => return Ok(Value::unknown()),
        }
    }
    Ok(sequence_like(&args[0], found))
}

fn compact(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !args[0].is_wholly_known() {
        return Ok(Value::unknown());
    }
    let elements = args[0]
        .elements()
        .iter()
        .filter(|element| element.as_text().is_some_and(|it| !it.is_empty()));
    Ok(sequence_like(&args[0], elements.cloned().collect()))
}

fn concat(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !args.iter().all(Value::is_known) {
        // If any argument is a tuple, so is the result, and the other arguments' types don't
        // matter.
        let has_tuple = args.iter().any(|it| matches!(it.data, ValueData::Tuple(_)));
        let has_known_elements = |it: &Value| is_sequence(it) || it.is_untyped_empty_sequence();
        let value = if has_tuple && args.iter().all(has_known_elements) {
            Value::tuple(
                args.iter()
                    .flat_map(Value::elements)
                    .cloned()
                    .collect::<Vec<_>>(),
            )
        } else {
            Value::unknown()
        };
        return Ok(value.with_marks(args.iter().map(|list| list.marks).collect()));
    }
    if args.is_empty() || !args.iter().all(is_sequence) {
        return Err(EvalError);
    }
    let types: Vec<Type> = args.iter().map(Value::ty).collect();
    let are_lists = types.iter().all(|ty| matches!(ty, Type::List(_)));
    // Concatenating lists produces a list if their elements have a common type, and a tuple
    // otherwise.
    let common = if are_lists { unify(&types) } else { None };
    let mut elements = Vec::new();
    for list in args {
        let list = convert(list, common.as_ref().unwrap_or(&Type::Any))?;
        elements.extend(list.elements().iter().cloned());
    }
    let data = match common {
        None => ValueData::Tuple(elements.into()),
        Some(Type::List(element)) => ValueData::List((*element).clone(), elements.into()),
        Some(_) => return Ok(Value::unknown()),
    };
    Ok(Value::from(data).with_marks(args.iter().map(|list| list.marks).collect()))
}

fn distinct(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !args[0].is_wholly_known() {
        return Ok(Value::unknown());
    }
    let mut found = Vec::new();
    let mut seen = ValueSet::default();
    for element in args[0].elements() {
        match seen.contains(evaluator, element) {
            Some(true) => {}
            Some(false) => {
                seen.insert(element);
                found.push(element.clone());
            }
            None => return Ok(Value::unknown()),
        }
    }
    Ok(sequence_like(&args[0], found))
}

fn flatten(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !is_collection(&args[0]) {
        return Err(EvalError);
    }
    let mut elements = Vec::new();
    let mut marks = Marks::default();
    let value = if flatten_into(&args[0], &mut elements, &mut marks) {
        Value::tuple(elements)
    } else {
        Value::unknown()
    };
    Ok(value.with_marks(marks))
}

/// Recursively appends the flattened elements of `value`, collecting the marks of the collections
/// it unpacks. Returns `false` if the number of elements is unknown.
fn flatten_into(value: &Value, elements: &mut Vec<Value>, marks: &mut Marks) -> bool {
    match &value.data {
        _ if value.is_uncertain_set() => {}
        _ if value.is_untyped_empty_sequence() => {
            *marks |= value.marks;
            return true;
        }
        ValueData::Unknown(ty) if ty.may_be_sequence() => {}
        _ if is_collection(value) => {
            *marks |= value.marks;
            return value
                .elements()
                .iter()
                .all(|element| flatten_into(element, elements, marks));
        }
        _ => {
            elements.push(value.clone());
            return true;
        }
    }
    *marks |= value.all_marks();
    false
}

fn length(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let length = match &args[0].data {
        _ if args[0].is_uncertain_set() => None,
        _ if args[0].is_untyped_empty_sequence() => Some(0),
        ValueData::Text(text) => {
            texts::graphemes(evaluator, text).map(|characters| characters.len())
        }
        ValueData::Unknown(Type::Bool | Type::Number) => return Err(EvalError),
        ValueData::Unknown(ty @ (Type::Tuple(_) | Type::Object(_))) => Some(ty.children().count()),
        ValueData::Unknown(_) => None,
        ValueData::Partial(partial) if !partial.all_keys_known() => None,
        ValueData::Null(_) | ValueData::Bool(_) | ValueData::Number(_) => return Err(EvalError),
        _ => Some(args[0].child_count()),
    };
    let length = length.map_or_else(Value::unknown, |length| Value::integer(length as i64));
    Ok(length.with_marks(args[0].marks))
}

fn range(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let args: Vec<Number> = args.iter().map(number).collect::<Result<_, _>>()?;
    let zero = Number::integer(0);
    let (start, end, step) = match args[..] {
        [end] => (zero, end, None),
        [start, end] => (start, end, None),
        [start, end, step] => (start, end, Some(step)),
        _ => return Err(EvalError),
    };
    let step = step.unwrap_or(Number::integer(if end < start { -1 } else { 1 }));
    let is_downwards = step < zero;
    if start != end && (end < start) != is_downwards {
        return Err(EvalError);
    }
    let mut numbers: Vec<Value> = Vec::new();
    let mut next = start;
    while next != end && (next > end) == is_downwards {
        if numbers.len() >= 1024 {
            return Err(EvalError);
        }
        numbers.push(next.into());
        match next.plus(step) {
            Some(number) if evaluator.spend_steps(1) => next = number,
            _ => return Ok(Value::unknown()),
        }
    }
    Ok(ValueData::List(Type::Number, numbers.into()).into())
}

fn reverse(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !is_collection(&args[0]) {
        return Err(EvalError);
    }
    if args[0].is_uncertain_set() {
        return Ok(Value::unknown());
    }
    let elements = args[0].elements().iter().rev().cloned();
    Ok(sequence_like(&args[0], elements.collect()))
}

fn slice(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !is_sequence(&args[0]) {
        return Err(EvalError);
    }
    let index = |value: &Value| usize::try_from(integer(value)?).map_err(|_| EvalError);
    let range = index(&args[1])?..index(&args[2])?;
    let elements = args[0].elements().get(range).ok_or(EvalError)?;
    Ok(sequence_like(&args[0], elements.to_vec()))
}

fn sort(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !args[0].is_wholly_known() {
        return Ok(Value::unknown());
    }
    let mut elements = args[0].elements().to_vec();
    if elements.iter().any(Value::is_null) {
        return Err(EvalError);
    }
    elements.sort_by(|a, b| a.as_text().cmp(&b.as_text()));
    Ok(sequence_like(&args[0], elements))
}

fn sum(_: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if !is_collection(&args[0]) || args[0].elements().is_empty() {
        return Err(EvalError);
    }
    let mut sum = Some(Number::integer(0));
    for element in args[0].elements() {
        sum = sum.zip(to_number(element)?).and_then(|(a, b)| a.plus(b));
    }
    Ok(sum.map_or_else(Value::unknown, Value::from))
}
