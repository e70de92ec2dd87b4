//! Converts the texts that workflows pass into values of variables.

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{Type, Value, ValueData, ValueEntry, ValueOrigin, constant};
use gantrycd_language::syntax::parse_expression;

use crate::config::{MergedBlock, Module};
use crate::github::inputs::WorkflowInputs;

/// The values that the `TF_VAR_NAME` of workflows give to the variables of a stack.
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

/// Reads a text as Terraform does. It is the value itself if the variable has no type or a primitive
/// one. For other types, including `any`, it is an expression.
pub(super) fn parse_input(variable: &MergedBlock, text: &str, mut origin: ValueOrigin) -> Value {
    let ty = variable.type_constraint().map(|it| it.ty());
    if matches!(ty, None | Some(Type::Text | Type::Number | Type::Bool)) {
        return Value::text(text).with_origin(origin);
    }
    let source = Source::new(text);
    let expression = parse_expression(&source, Span::new(0, source.text().len()));
    origin.is_computed = true;
    // the spans of the expression are not those of a file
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
