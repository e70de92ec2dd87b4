//! Decides whether Terraform refuses the value of an argument.
//!
//! ```hcl
//! # The output `subnet` changes from one id to a list of ids.
//! resource "aws_instance" "web" {
//!   subnet_id = data.terraform_remote_state.network.outputs.subnet
//! }
//! ```
//!
//! The expression still has a value, but `subnet_id` takes no list, so the plan fails.

use gantrycd_identity::naming::NamedObjects;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Type, Value, ValueData};

use super::tracer::{OutputTracer, TraceScope};

impl OutputTracer<'_> {
    /// Whether Terraform certainly refuses a value for the argument `name`. This covers the types
    /// of variables, `count`, `for_each`, conditions, and arguments whose name shows their type.
    pub(super) fn refuses(&self, name: &str, value: &Value, scope: &TraceScope) -> bool {
        let Some(header) = scope.block.map(|block| block.block()) else {
            return false;
        };
        let label = header.label().unwrap_or_default();
        match (header.keyword, scope.nested_keyword, name) {
            ("locals", ..) => false,
            (_, None, "count") => value.is_collection(),
            (_, None, "for_each") => is_invalid_for_each(value),
            (_, Some("dynamic"), "for_each") => value.is_primitive(),
            (_, Some("precondition" | "postcondition" | "validation"), "condition") => {
                value.as_bool() == Some(false)
            }
            ("module", None, _) => self
                .called_module(label, scope)
                .is_some_and(|it| is_refused(it.variables.get(name), value)),
            ("resource" | "data", ..) => {
                NamedObjects::find(label, name).is_some_and(|it| has_wrong_type(it, value))
            }
            _ => false,
        }
    }
}

/// Whether the type of a variable certainly refuses an input.
pub(super) fn is_refused(variable: Option<&MergedBlock>, input: &Value) -> bool {
    let variable = variable.filter(|variable| variable.is_complete());
    let constraint = variable.and_then(MergedBlock::type_constraint);
    constraint.is_some_and(|constraint| constraint.refuses(input))
}

/// Whether a value is certainly no text, or no list of texts.
fn has_wrong_type(expected: NamedObjects, value: &Value) -> bool {
    let is_sequence = |value: &Value| match &value.data {
        ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => true,
        ValueData::Unknown(ty) => value.is_collection() && ty.may_be_sequence(),
        _ => false,
    };
    match expected {
        NamedObjects::One => value.is_collection(),
        NamedObjects::Several if is_sequence(value) => value.children().any(is_sequence),
        NamedObjects::Several => value.is_primitive() || value.is_collection(),
    }
}

/// Whether `for_each` certainly refuses a value. Terraform needs a map or a set of texts. A list of
/// an unknown type may stand for a set.
fn is_invalid_for_each(value: &Value) -> bool {
    match &value.data {
        ValueData::Null(_) | ValueData::Tuple(_) => true,
        ValueData::List(ty, _) if *ty != Type::Unknown => true,
        ValueData::List(..) | ValueData::Set(..) => value.children().any(Value::is_collection),
        _ => value.is_primitive(),
    }
}
