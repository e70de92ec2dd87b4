//! Converts the strings in `TF_VAR_NAME` environment variables, such as those set by GitHub
//! workflows, into variable values.
//!
//! The result depends on the variable's declared type: `["a"]` is a list for a `list(string)`
//! variable, but a literal string for a `string` variable.

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{Type, Value, ValueData, ValueEntry, ValueOrigin, constant};
use gantrycd_language::syntax::parse_expression;

use crate::config::{MergedBlock, Module};
use crate::github::inputs::WorkflowInputs;

/// Parses the `TF_VAR_NAME` values that workflows pass to a stack, skipping variables that `root`
/// doesn't declare.
pub(super) fn entry_values(root: &Module, inputs: &WorkflowInputs) -> Vec<(Box<str>, Value)> {
    let values = inputs.entries.iter().filter_map(|(name, entry)| {
        let variable = root.variables.get(name)?;
        let value = entry
            .clone()
            .map(|(text, origin)| parse_input(variable, &text, origin));
        Some((name.clone(), value.unwrap_or_else(Value::unknown)))
    });
    values.collect()
}

/// Parses a variable's value from a string, as Terraform does. The string is taken literally if the
/// variable has a primitive type or no type. For other types, including `any`, it is parsed as an
/// expression.
pub(super) fn parse_input(variable: &MergedBlock, text: &str, mut origin: ValueOrigin) -> Value {
    let ty = variable.type_constraint().map(|it| it.ty());
    if matches!(ty, None | Some(Type::Text | Type::Number | Type::Bool)) {
        return Value::text(text).with_origin(origin);
    }
    let source = Source::new(text);
    let expression = parse_expression(&source, Span::new(0, source.text().len()));
    origin.is_computed = true;
    // The expression's spans are offsets into `text` rather than into a file, so replace every
    // location with `origin`.
    constant(&expression, &origin.location.path).map_all(&mut |mut value| {
        if let ValueData::Object(entries) | ValueData::Map(_, entries) = &mut value.data {
            let without_location =
                |entry: &ValueEntry| ValueEntry::new(&entry.key, entry.value.clone());
            *entries = entries.iter().map(without_location).collect();
        } else if let ValueData::Partial(_) = value.data {
            return Value::unknown();
        }
        value.with_origin(origin.clone())
    })
}
