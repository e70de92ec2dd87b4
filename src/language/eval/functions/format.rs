//! Terraform's printf-style functions, `format` and `formatlist`.
//!
//! We support the verbs `%s`, `%q`, `%v`, `%t`, `%d`, `%x` and `%f`, with the common width and
//! precision options. Anything else, such as an explicit argument index or a number that needs
//! rounding, produces an unknown string.
//!
//! See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/function/stdlib/format.go>.

use super::*;
use crate::eval::convert::{convert, to_number};

pub(super) const FUNCTIONS: &[Function] = &[
    variadic("format", &[TEXT], NULLABLE, TEXT, |evaluator, args| {
        format_text(evaluator, text(&args[0])?, &args[1..])
    }),
    variadic("formatlist", &[TEXT], NULLABLE, TEXTS, formatlist),
];

/// Substitutes `args` for the verbs in `template`, as `format` does. The result is unknown if an
/// argument is unknown or a verb is unsupported.
fn format_text(evaluator: &Evaluator<'_>, template: &str, args: &[Value]) -> EvalResult {
    let is_readable =
        |arg: &Value| evaluator.spend_steps_for(arg).is_some() && arg.is_wholly_known();
    if !evaluator.spend_steps(template.len() / 16) || !args.iter().all(is_readable) {
        return Ok(Value::unknown_of(Type::Text));
    }
    let mut result = String::with_capacity(template.len());
    let mut rest = template;
    let mut args = args.iter();
    while let Some((before, after)) = rest.split_once('%') {
        result.push_str(before);
        let end = after.find(|c: char| !"-.0123456789".contains(c));
        let Some((options, verb)) = end.map(|end| after.split_at(end)) else {
            return Err(EvalError);
        };
        rest = &verb[verb.chars().next().map_or(0, char::len_utf8)..];
        if after.starts_with('%') {
            result.push('%');
            continue;
        }
        if !verb.starts_with(['s', 'q', 'v', 't', 'd', 'x', 'f']) {
            return Ok(Value::unknown_of(Type::Text));
        }
        let value = args.next().ok_or(EvalError)?;
        match format_value(evaluator, value, &verb[..1], options)? {
            Some(text)
                if evaluator.allows_text(result.len() + text.len())
                    && evaluator.spend_steps(text.len() / 32) =>
            {
                result.push_str(&text)
            }
            _ => return Ok(Value::unknown_of(Type::Text)),
        }
    }
    if args.next().is_some() {
        return Err(EvalError);
    }
    Ok(Value::text(&(result + rest)))
}

/// Formats one value for a verb such as `s` with options such as `-5.2`. Returns `None` if the
/// combination is unsupported.
fn format_value(
    evaluator: &Evaluator<'_>,
    value: &Value,
    verb: &str,
    options: &str,
) -> Result<Option<String>, EvalError> {
    let (width, precision) = match options.split_once('.') {
        Some((width, precision)) => (width, precision.parse::<usize>().ok()),
        None => (options, None),
    };
    if value.is_null() || options.contains('.') && precision.is_none() {
        return Ok(None);
    }
    let text = match (verb, precision) {
        ("t", None) if width.is_empty() => {
            Some(text(&convert(&convert(value, &Type::Bool)?, &Type::Text)?)?.to_owned())
        }
        ("d" | "x" | "f", _) => match to_number(value)? {
            Some(number) => format_number(number, verb, precision)?,
            None => None,
        },
        ("v", None) => match &value.data {
            ValueData::Text(text) => Some(text.to_string()),
            // Terraform may print larger or fractional numbers with an exponent.
            ValueData::Number(number) => match number.as_integer() {
                Some(number @ -999_999..=999_999) => Some(number.to_string()),
                _ => None,
            },
            _ => json::encode(value),
        },
        ("s" | "q", precision) => {
            let value = convert(value, &Type::Text)?;
            let text = match (text(&value)?, precision) {
                (text, None | Some(0)) => Some(text.to_owned()),
                (text, Some(length)) => texts::graphemes(evaluator, text)
                    .map(|characters| characters.into_iter().take(length).collect()),
            };
            text.map(|text| {
                if verb == "s" {
                    text
                } else {
                    json::quote(&text)
                }
            })
        }
        _ => None,
    };
    Ok(text.and_then(|text| pad(evaluator, text, width)))
}

fn format_number(
    number: Number,
    verb: &str,
    precision: Option<usize>,
) -> Result<Option<String>, EvalError> {
    if verb == "f" {
        let number = number.to_string();
        let (whole, decimals) = number.split_once('.').unwrap_or((&number, ""));
        return Ok(match precision.unwrap_or(6) {
            0 if decimals.is_empty() => Some(number),
            precision @ 1..=64 if decimals.len() <= precision => {
                Some(format!("{whole}.{decimals:0<precision$}"))
            }
            _ => None,
        });
    }
    let whole = number.as_integer().ok_or(EvalError)?;
    Ok(match verb {
        _ if precision.is_some() => None,
        "d" => Some(whole.to_string()),
        _ => (whole >= 0).then(|| format!("{whole:x}")),
    })
}

/// Pads `text` with spaces or zeros to a width such as `5`, `-5` or `05`. Returns `None` if the
/// width or text is unsupported.
fn pad(evaluator: &Evaluator<'_>, text: String, width: &str) -> Option<String> {
    if width.is_empty() {
        return Some(text);
    }
    let length: usize = width.trim_start_matches('-').parse().ok()?;
    let missing = length.saturating_sub(texts::graphemes(evaluator, &text)?.len());
    match width.as_bytes() {
        _ if length > 4096 => None,
        [b'-', b'1'..=b'9', ..] => Some(text + &" ".repeat(missing)),
        [b'1'..=b'9', ..] => Some(" ".repeat(missing) + &text),
        [b'0', ..] if !text.starts_with('-') => Some("0".repeat(missing) + &text),
        _ => None,
    }
}

fn formatlist(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let template = text(&args[0])?;
    let args = &args[1..];
    let is_unknown = |arg: &Value| match &arg.data {
        ValueData::Unknown(ty) => !ty.is_primitive(),
        _ => arg.is_uncertain_set(),
    };
    if args.iter().any(is_unknown) {
        return Ok(Value::unknown());
    }
    let lengths = args.iter().filter(|arg| is_collection(arg));
    let mut lengths = lengths.map(|arg| arg.elements().len());
    let length = lengths.next();
    if lengths.any(|other| Some(other) != length) {
        return Err(EvalError);
    }
    let mut texts = Vec::new();
    for index in 0..length.unwrap_or(1) {
        if !evaluator.spend_steps(1 + args.len()) {
            return Ok(Value::unknown());
        }
        let args = args.iter().map(|arg| match arg.elements().get(index) {
            Some(element) if is_collection(arg) => element.clone(),
            _ => arg.clone(),
        });
        texts.push(format_text(evaluator, template, &args.collect::<Vec<_>>())?);
    }
    Ok(ValueData::List(Type::Text, texts.into()).into())
}
