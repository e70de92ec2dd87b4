//! Terraform's `yamldecode` function, built on our own YAML parser so that decoded values can point
//! to their location in the file.
//!
//! Terraform has its own rules for unquoted scalars:
//! <https://github.com/zclconf/go-cty-yaml/blob/v1.1.0/resolve.go>. We treat timestamps with a time
//! of day, unusual number formats and documents with YAML tags as unknown.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use regex::Regex;

use super::*;
use crate::eval::budget::YAML_BYTES_PER_STEP;
use crate::eval::convert::convert;
use crate::eval::decoded_texts::shared_source;
use crate::eval::value::{Location, ValueEntry, ValueOrigin};
use crate::syntax::{
    EntryExpression, Expression, ExpressionKind, SyntaxError, find_ignored_yaml,
    parse_yaml_without_merging,
};

pub(super) const FUNCTIONS: &[Function] =
    &[fixed("yamldecode", &[TEXT], ANY, |evaluator, args| {
        Ok(decode(evaluator, &Source::new(text(&args[0])?), None))
    })];

/// Evaluates `yamldecode(file(PATH))` as a single function, so that the decoded values have
/// locations in the YAML file.
pub(in crate::eval) const DECODE_FILE: Function =
    fixed("yamldecode", &[TEXT], ANY, |evaluator, args| {
        let Some(bytes) = files::read_file(evaluator, &args[0])? else {
            return Ok(evaluator.unsupported());
        };
        let source = shared_source(str::from_utf8(&bytes).map_err(|_| EvalError)?);
        let path = evaluator.scope.add_data_file(text(&args[0])?, &source);
        let start = path
            .as_ref()
            .map(|path| Location::new(path, Span::empty_at(0)));
        evaluator.decode_once(("yamldecode", start), &source, || {
            Ok(decode(evaluator, &source, path))
        })
    });

/// The number of budget steps charged for parsing and converting one value.
const STEPS_PER_VALUE: usize = 3;

/// Matches scalars that Terraform might interpret as a number or a date.
static NUMBER_OR_DATE: LazyLock<Regex> = LazyLock::new(|| {
    let number = r"[-+]?([0-9_]*\.?[0-9_]*(e[-+]?[0-9]+)?|0[box][0-9a-f_]+|\.inf|\.nan)$";
    Regex::new(&format!("(?i)^({number}|[0-9]{{4}}-[0-9])")).expect("the pattern is valid")
});

/// Matches valid `YYYY-MM-DD` dates other than February 29. Terraform converts dates to timestamps.
static DATE: LazyLock<Regex> = LazyLock::new(|| {
    let days =
        "(0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31";
    Regex::new(&format!("^[1-9][0-9]{{3}}-({days})$")).expect("the pattern is valid")
});

fn decode(evaluator: &Evaluator<'_>, source: &Source, path: Option<Arc<Path>>) -> Value {
    if !evaluator.spend_steps(source.text().len() / YAML_BYTES_PER_STEP)
        || find_ignored_yaml(source).is_some()
    {
        return evaluator.unsupported();
    }
    let (root, error) = parse_yaml_without_merging(source);
    if let Some(limit) = error.and_then(SyntaxError::limit) {
        evaluator.budget.refuse(limit);
        // Charge for the work done before hitting the limit, since aliases can make even a short
        // document expensive.
        evaluator.spend_steps(Limit::ValueSize.maximum());
    }
    // Terraform reports an error for input that contains no document.
    if error.is_some() || matches!(root.kind, ExpressionKind::Null) {
        return evaluator.unsupported();
    }
    YamlDecoder {
        evaluator,
        source,
        path,
    }
    .value(&root)
}

struct YamlDecoder<'a> {
    evaluator: &'a Evaluator<'a>,
    source: &'a Source,
    /// The file being decoded, or `None` if the YAML didn't come directly from a file.
    path: Option<Arc<Path>>,
}

impl YamlDecoder<'_> {
    fn value(&self, expression: &Expression) -> Value {
        if !self.evaluator.spend_steps(STEPS_PER_VALUE) {
            return self.evaluator.unsupported();
        }
        let value = match &expression.kind {
            ExpressionKind::Tuple(elements) => Some(Value::tuple(
                elements.iter().map(|it| self.value(it)).collect::<Vec<_>>(),
            )),
            ExpressionKind::Object(entries) => self.object(entries),
            _ => self.scalar(expression),
        };
        value.unwrap_or_else(|| self.evaluator.unsupported())
    }

    fn scalar(&self, expression: &Expression) -> Option<Value> {
        let (text, span) = expression.literal().unwrap_or(("", expression.span));
        let value = match &expression.kind {
            ExpressionKind::Null => Value::null(Type::Any),
            ExpressionKind::Bool(value) => Value::bool(*value),
            ExpressionKind::Number(number) => unquoted_scalar(number)?,
            // Terraform also interprets block scalars, turning `yes` into the string `true`, so
            // give up on any that doesn't look like a plain string.
            ExpressionKind::Template(template) if template.is_heredoc => {
                unquoted_scalar(text.trim_end())?.as_text()?;
                // If the block ends the file without a newline, our parser adds one but Terraform
                // doesn't.
                let is_cut = !self.source.text().get(span.range().end..)?.contains('\n')
                    && !self.source.text().ends_with('\n');
                (!is_cut).then(|| Value::text(text))?
            }
            ExpressionKind::Template(template) if template.inner == expression.span => {
                unquoted_scalar(text)?
            }
            ExpressionKind::Template(_) => Value::text(text),
            _ => return None,
        };
        let origin = self.location(span).map(ValueOrigin::literal);
        Some(Value { origin, ..value })
    }

    /// Converts a YAML mapping to an object, expanding `<<` merge keys. Returns `None` if a key is
    /// unknown or a merged value isn't an object.
    fn object(&self, entries: &[EntryExpression]) -> Option<Value> {
        let mut found = Vec::new();
        for entry in entries {
            let (key, span) = entry.key.literal()?;
            let value = self.value(&entry.value);
            if key == "<<" {
                let ValueData::Object(merged) = value.data else {
                    return None;
                };
                found.extend_from_slice(&merged);
                continue;
            }
            let is_quoted = self.source.slice(0..span.start).ends_with(['"', '\'']);
            let key = if is_quoted {
                Value::text(key)
            } else {
                unquoted_scalar(key)?
            };
            found.push(ValueEntry {
                key: convert(&key, &Type::Text).ok()?.as_text()?.into(),
                key_location: self.location(span),
                value,
            });
        }
        Some(Value::object(found))
    }

    fn location(&self, span: Span) -> Option<Location> {
        Some(Location::new(self.path.as_ref()?, span))
    }
}

/// Interprets an unquoted scalar as `yamldecode` does, so that `yes` becomes `true`, for example.
/// Returns `None` if we can't tell what the value would be.
fn unquoted_scalar(text: &str) -> Option<Value> {
    Some(match text {
        "y" | "Y" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" | "true" | "True" | "TRUE" => {
            Value::bool(true)
        }
        "n" | "N" | "no" | "No" | "NO" | "off" | "Off" | "OFF" | "false" | "False" | "FALSE" => {
            Value::bool(false)
        }
        "~" | "null" | "Null" | "NULL" => Value::null(Type::Any),
        _ if DATE.is_match(text) => Value::text(&format!("{text}T00:00:00Z")),
        _ if NUMBER_OR_DATE.is_match(text) => Number::parse(text).ok()??.into(),
        _ => Value::text(text),
    })
}
