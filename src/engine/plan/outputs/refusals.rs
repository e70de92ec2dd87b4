//! Decides whether Terraform would reject an argument's value. A changed output can break a
//! downstream stack this way even though the expression still evaluates.
//!
//! ```hcl
//! # The output `subnet` changes from a single ID to a list of IDs.
//! resource "aws_instance" "web" {
//!   subnet_id = data.terraform_remote_state.network.outputs.subnet
//! }
//! ```
//!
//! Here `subnet_id` doesn't accept a list, so the plan fails.

use gantrycd_identity::naming::NamedObjects;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Type, Value, ValueData};

use super::tracer::{OutputTracer, TraceScope};

impl OutputTracer<'_> {
    /// Whether Terraform is certain to reject `value` for the argument `name`. This covers variable
    /// type constraints, `count`, `for_each`, conditions, and arguments whose name implies their
    /// type.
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

/// Whether a variable's type constraint is certain to reject `input`.
pub(super) fn is_refused(variable: Option<&MergedBlock>, input: &Value) -> bool {
    let variable = variable.filter(|variable| variable.is_complete());
    let constraint = variable.and_then(MergedBlock::type_constraint);
    constraint.is_some_and(|constraint| constraint.refuses(input))
}

/// Whether `value` is certainly not the string or list of strings that `expected` calls for.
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

/// Whether `for_each` is certain to reject `value`. Terraform requires a map or a set of strings,
/// but a list with an unknown element type may really be a set.
fn is_invalid_for_each(value: &Value) -> bool {
    match &value.data {
        ValueData::Null(_) | ValueData::Tuple(_) => true,
        ValueData::List(ty, _) if *ty != Type::Unknown => true,
        ValueData::List(..) | ValueData::Set(..) => value.children().any(Value::is_collection),
        _ => value.is_primitive(),
    }
}
