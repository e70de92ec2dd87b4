//! Implements Terraform's automatic type conversions, such as `"1"` to a number or a tuple to a
//! list.
//!
//! Converted values keep their origin (the place where they were written), so findings can still
//! point there. Unlike Terraform, we may not know the target type, for example when one branch of a
//! conditional comes from a data source. In that case, only the parts of a value that no conversion
//! would change remain known.

use super::number::Number;
use super::set;
use super::types::{Type, is_convertible};
use super::unconverted::Unconverted;
use super::unify::unify;
use super::value::{PartialObject, Value, ValueData, ValueEntry};

/// The result of evaluating an expression or operation.
pub type EvalResult = Result<Value, EvalError>;

/// Indicates that Terraform would report an error for the expression.
#[derive(Debug)]
pub struct EvalError;

/// Converts `value` to the type `to`.
///
/// See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/convert/public.go#L49>.
pub(super) fn convert(value: &Value, to: &Type) -> EvalResult {
    let data = match (&value.data, to) {
        (_, Type::Any)
        | (ValueData::Text(_), Type::Text)
        | (ValueData::Number(_), Type::Number)
        | (ValueData::Bool(_), Type::Bool) => return Ok(value.clone()),
        (ValueData::Number(number), Type::Text) => ValueData::Text(number.to_string().into()),
        (ValueData::Bool(value), Type::Text) => ValueData::Text(value.to_string().into()),
        (ValueData::Text(text), Type::Number) => match Number::parse(text)? {
            Some(number) => ValueData::Number(number),
            None => ValueData::Unknown(Type::Number),
        },
        (ValueData::Text(text), Type::Bool) => match &**text {
            "true" | "1" => ValueData::Bool(true),
            "false" | "0" => ValueData::Bool(false),
            _ => return Err(EvalError),
        },
        _ => return convert_compound(value, to),
    };
    Ok(value.with_data(data))
}

fn convert_compound(value: &Value, to: &Type) -> EvalResult {
    if let ValueData::Partial(partial) = &value.data {
        return Ok(value.with_data(convert_partial(value, partial, to)?));
    }
    if let Some(unconverted) = value.to_unconverted()
        && !to.is_dynamic()
        && let Ok(converted) = convert(&unconverted, to)
    {
        return Ok(converted);
    }
    let from = value.ty();
    if from == *to {
        return Ok(value.clone());
    }
    if !is_convertible(&from, to) {
        return Err(EvalError);
    }
    if to.contains_unknown() {
        return Ok(with_unknown_type(value));
    }
    let data = match (&value.data, to) {
        (ValueData::Null(_), _) => ValueData::Null(converted_type(to)),
        (ValueData::Unknown(_), _) => ValueData::Unknown(converted_type(to)),
        (
            ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..),
            Type::List(element) | Type::Set(element),
        ) => {
            let is_set = matches!(to, Type::Set(_));
            let marks = if is_set {
                value.all_marks()
            } else {
                value.marks
            };
            let data = convert_elements(value, element, is_set)?;
            return Ok(value.with_data(data).with_marks(marks));
        }
        (ValueData::Object(_) | ValueData::Map(..), Type::Map(element)) => {
            convert_map(value, element)?
        }
        (ValueData::Tuple(elements), Type::Tuple(types)) => {
            let elements = elements.iter().zip(&**types);
            let elements: Result<_, _> = elements.map(|(it, to)| convert(it, to)).collect();
            ValueData::Tuple(elements?)
        }
        (ValueData::Object(entries) | ValueData::Map(_, entries), Type::Object(types)) => {
            let entry = |(key, to): &(_, Type)| {
                let index = entries.binary_search_by(|entry| entry.key.cmp(key));
                let entry = &entries[index.map_err(|_| EvalError)?];
                Ok(entry.with_value(convert(&entry.value, to)?))
            };
            ValueData::Object(types.iter().map(entry).collect::<Result<_, _>>()?)
        }
        _ => ValueData::Unknown(to.clone()),
    };
    Ok(value.with_data(data))
}

/// Returns the type of an unknown or null value after it is converted to `to`.
fn converted_type(to: &Type) -> Type {
    match to {
        to if !to.is_dynamic() => to.clone(),
        Type::List(_) => Type::list(Type::Unknown),
        Type::Set(_) => Type::set(Type::Unknown),
        Type::Map(_) => Type::map(Type::Unknown),
        _ => Type::Unknown,
    }
}

/// Converts a tuple, list or set to a list, or to a set if `is_set`, with elements of type
/// `wanted`.
fn convert_elements(value: &Value, wanted: &Type, is_set: bool) -> Result<ValueData, EvalError> {
    if !is_set && value.is_uncertain_set() {
        return Ok(ValueData::Unknown(Type::list(Type::Unknown)));
    }
    let ty = common_type(value, wanted)?;
    if ty == Type::Unknown {
        let ty = if is_set {
            Type::set(ty)
        } else {
            Type::list(ty)
        };
        return Ok(ValueData::Unknown(ty));
    }
    let elements = value.elements().iter().map(|element| convert(element, &ty));
    let elements: Vec<Value> = elements.collect::<Result<_, _>>()?;
    let ty = element_type(&ty, elements.iter())?;
    Ok(if is_set {
        set::build_set(ty, elements)
    } else {
        ValueData::List(ty, elements.into())
    })
}

fn convert_map(value: &Value, wanted: &Type) -> Result<ValueData, EvalError> {
    let ty = common_type(value, wanted)?;
    if ty == Type::Unknown {
        return Ok(with_unknown_type(value).data);
    }
    let entries = convert_entries(value.entries(), &ty)?;
    let ty = element_type(&ty, entries.iter().map(|entry| &entry.value))?;
    Ok(ValueData::Map(ty, entries.into()))
}

fn convert_entries(entries: &[ValueEntry], ty: &Type) -> Result<Vec<ValueEntry>, EvalError> {
    entries
        .iter()
        .map(|entry| Ok(entry.with_value(convert(&entry.value, ty)?)))
        .collect()
}

/// Returns the type to convert a collection's children to. This is `wanted`, unless that is `any`,
/// in which case the children's types are unified.
fn common_type(value: &Value, wanted: &Type) -> Result<Type, EvalError> {
    match &value.data {
        _ if *wanted != Type::Any => Ok(wanted.clone()),
        ValueData::List(own, _) | ValueData::Set(own, _) | ValueData::Map(own, _) => {
            Ok(own.clone())
        }
        _ if value.children().next().is_none() => Ok(Type::Any),
        _ => unify(&value.children().map(Value::ty).collect::<Vec<_>>()).ok_or(EvalError),
    }
}

/// Returns the actual type of `elements` that were converted to `ty`, which may contain `any` or an
/// unknown type. In that case, it is an error for their types to differ.
pub(super) fn element_type<'a>(
    ty: &Type,
    elements: impl Iterator<Item = &'a Value>,
) -> Result<Type, EvalError> {
    if !ty.is_dynamic() {
        return Ok(ty.clone());
    }
    let mut types = elements.map(Value::ty).filter(|ty| *ty != Type::Any);
    let Some(first) = types.next() else {
        return Ok(ty.clone());
    };
    if types.all(|ty| ty == first) {
        Ok(first)
    } else {
        Err(EvalError)
    }
}

fn convert_partial(
    value: &Value,
    partial: &PartialObject,
    to: &Type,
) -> Result<ValueData, EvalError> {
    match to {
        Type::Unknown => Ok(with_unknown_type(value).data),
        Type::Map(element) if **element == Type::Any => Ok(with_unknown_type(value).data),
        Type::Map(element) => {
            let to_element = |it: &Value| convert(it, element).unwrap_or_else(|_| Value::unknown());
            if let Some(converted) = value.map_hashed_values(to_element) {
                return Ok(converted);
            }
            let entries = convert_entries(&partial.entries, element)?;
            Ok(partial.with_entries(entries.into()))
        }
        Type::Object(_) => Ok(ValueData::Unknown(to.clone())),
        _ => Err(EvalError),
    }
}

/// Converts a value to an unknown type, keeping the parts that no conversion would change: strings,
/// nulls and object keys. Everything else becomes unknown, although simple values are remembered in
/// their origin as an [`Unconverted`].
pub(super) fn with_unknown_type(value: &Value) -> Value {
    let data = match &value.data {
        ValueData::Text(_) | ValueData::Null(Type::Any) => return value.clone(),
        ValueData::Null(_) => ValueData::Null(Type::Unknown),
        ValueData::Partial(_) => value
            .map_hashed_values(with_unknown_type)
            .unwrap_or_else(|| value.map_children(&mut with_unknown_type)),
        ValueData::Object(entries) | ValueData::Map(_, entries) => {
            let entries = entries
                .iter()
                .map(|entry| entry.with_value(with_unknown_type(&entry.value)));
            Value::partial(entries.collect(), false).data
        }
        _ => {
            let mut unknown = value.with_data(ValueData::Unknown(Type::Unknown));
            if let Some(origin) = &mut unknown.origin {
                origin.unconverted = Unconverted::new(value);
            }
            return unknown;
        }
    };
    value.with_data(data)
}

/// Converts a value to a number, or to `None` if it is unknown. Null is an error.
pub(super) fn to_number(value: &Value) -> Result<Option<Number>, EvalError> {
    match convert(value, &Type::Number)?.data {
        ValueData::Number(number) => Ok(Some(number)),
        ValueData::Null(_) => Err(EvalError),
        _ => Ok(None),
    }
}

/// Converts a value to a Boolean, or to `None` if it is unknown. Null is an error.
pub(super) fn to_bool(value: &Value) -> Result<Option<bool>, EvalError> {
    match convert(value, &Type::Bool)?.data {
        ValueData::Bool(value) => Ok(Some(value)),
        ValueData::Null(_) => Err(EvalError),
        _ => Ok(None),
    }
}
