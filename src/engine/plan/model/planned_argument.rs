//! Turns an argument of a real plan into a value.
//!
//! An argument that `terraform plan` shows as "(known after apply)" becomes unknown, and a missing
//! one becomes null.

use gantrycd_inputs::state::saved_plan::ChangedObject;
use gantrycd_language::eval::{Type, Value, json_to_value};

/// An argument as the hooks of providers take it.
pub(crate) fn planned_argument(object: &ChangedObject, name: &str) -> Value {
    match object.arguments.get(name) {
        Some(Some(value)) => json_to_value(value),
        Some(None) => Value::unknown(),
        None => Value::null(Type::Any),
    }
}
