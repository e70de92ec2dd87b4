//! Terraform's `jsondecode` and `jsonencode` functions, and conversions between our values and
//! `serde_json`'s.
//!
//! Encoding reproduces Go's output, including its extra escapes. When decoding, input that
//! `serde_json` rejects but Terraform might accept produces an unknown value instead of an error.

use gantrycd_base::limits::Limit;
use serde_json::Value as Json;

use super::*;
use crate::eval::value::ValueEntry;
use crate::syntax::JsonSize;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("jsondecode", &[TEXT], ANY, |evaluator, args| {
        let text = text(&args[0])?;
        let size = JsonSize::measure(text, Limit::DecodedJsonNesting.maximum());
        if size.too_deep_at.is_some() {
            evaluator.budget.refuse(Limit::DecodedJsonNesting);
            return Ok(Value::unknown());
        }
        if !evaluator.reserve_values(size.values) || !evaluator.spend_steps(text.len() / 32) {
            return Ok(Value::unknown());
        }
        match serde_json::from_str(text) {
            Ok(json) => Ok(json_to_value(&json)),
            Err(_) if !may_start_json(text.trim_start()) => Err(EvalError),
            // Unlike `serde_json`, Terraform accepts unpaired surrogates, huge numbers and a stray
            // closing bracket after the value.
            Err(_) if text.contains(|c: char| r"\]}0123456789".contains(c)) => Ok(Value::unknown()),
            Err(_) => Err(EvalError),
        }
    }),
    fixed("jsonencode", &[NULLABLE], TEXT, |evaluator, args| {
        let json = encode(&args[0]).filter(|json| evaluator.spend_steps(json.len() / 32));
        Ok(json.map_or_else(Value::unknown, |json| Value::text(&json)))
    }),
];

/// Evaluates `jsondecode(jsonencode(value))`, a common idiom for erasing collection types, as a
/// single function. This preserves the known parts of a partly unknown value.
pub(in crate::eval) const ROUND_TRIP: Function = fixed(
    "jsondecode",
    &[NULLABLE.allow(UNKNOWN_CONTENT)],
    ANY,
    |_, args| Ok(args[0].map_all(&mut to_json_type)),
);

fn may_start_json(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_digit() || r#"{["-"#.contains(first))
        || ["true", "false", "null"]
            .iter()
            .any(|word| text.starts_with(word))
}

fn to_json_type(value: Value) -> Value {
    match value.data {
        // The order of a set can't be determined while some of its elements are unknown.
        ValueData::Set(..) if !value.is_wholly_known() => Value::unknown(),
        ValueData::List(_, elements) | ValueData::Set(_, elements) => {
            ValueData::Tuple(elements).into()
        }
        ValueData::Map(_, entries) => ValueData::Object(entries).into(),
        ValueData::Null(_) => Value::null(Type::Any),
        ValueData::Unknown(ref ty) if !ty.is_primitive() => Value::unknown(),
        // A partly known object's entries may still change type, or may only have hashed keys.
        ValueData::Partial(_) => Value::unknown(),
        data => data.into(),
    }
}

/// Converts JSON to a value with no origins. Numbers that aren't stored as an `i64` become unknown,
/// because `serde_json` may have rounded them.
pub fn json_to_value(json: &Json) -> Value {
    match json {
        Json::Null => Value::null(Type::Any),
        Json::Bool(value) => Value::bool(*value),
        Json::Number(number) => match number.as_i64() {
            Some(number) => Value::integer(number),
            None => Value::unknown_of(Type::Number),
        },
        Json::String(text) => Value::text(text),
        Json::Array(elements) => {
            Value::tuple(elements.iter().map(json_to_value).collect::<Vec<_>>())
        }
        Json::Object(entries) => {
            let entries = entries
                .iter()
                .map(|(key, json)| ValueEntry::new(key, json_to_value(json)));
            Value::object(entries.collect())
        }
    }
}

/// Converts a value to JSON. Returns `None` if any part of it is unknown.
pub fn value_to_json(value: &Value) -> Option<Json> {
    serde_json::from_str(&encode(value)?).ok()
}

/// Serializes a value as `jsonencode` does. Returns `None` if any part of it is unknown.
pub fn encode(value: &Value) -> Option<String> {
    Some(match &value.data {
        ValueData::Null(_) => "null".into(),
        ValueData::Bool(value) => value.to_string(),
        ValueData::Number(number) => number.to_string(),
        ValueData::Text(text) => quote(text),
        ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => {
            let elements = value.elements().iter().map(encode);
            format!("[{}]", elements.collect::<Option<Vec<_>>>()?.join(","))
        }
        ValueData::Map(..) | ValueData::Object(_) => {
            let entries = value
                .entries()
                .iter()
                .map(|entry| Some(format!("{}:{}", quote(&entry.key), encode(&entry.value)?)));
            format!("{{{}}}", entries.collect::<Option<Vec<_>>>()?.join(","))
        }
        ValueData::Partial(_) | ValueData::Unknown(_) => return None,
    })
}

/// Quotes `text` as a JSON string. Like Go, this also escapes characters that are special in HTML
/// or JavaScript.
pub(in crate::eval) fn quote(text: &str) -> String {
    let mut quoted = Json::from(text).to_string();
    for c in ['<', '>', '&', '\u{2028}', '\u{2029}'] {
        if quoted.contains(c) {
            quoted = quoted.replace(c, &format!("\\u{:04x}", c as u32));
        }
    }
    quoted
}
