//! Converts an argument from a saved Terraform plan into the evaluator's `Value`, so that provider
//! rules can treat it like an argument from the configuration.
//!
//! An argument that `terraform plan` shows as "(known after apply)" becomes unknown, and a missing
//! one becomes null.

use gantrycd_inputs::state::saved_plan::ChangedObject;
use gantrycd_language::eval::{Type, Value, json_to_value};

/// Returns a planned object's argument in the form that provider rules expect.
pub(crate) fn planned_argument(object: &ChangedObject, name: &str) -> Value {
    match object.arguments.get(name) {
        Some(Some(value)) => json_to_value(value),
        Some(None) => Value::unknown(),
        None => Value::null(Type::Any),
    }
}
