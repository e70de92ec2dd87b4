//! The value that a `variable` block makes of its input.

use gantrycd_language::eval::{Budget, Marks, TypeConstraint, Value, parse_type_constraint};
use gantrycd_language::syntax::ExpressionKind;

use super::{Argument, MergedBlock};

impl MergedBlock {
    /// For a variable: its input or else its default, converted to its type.
    pub fn variable_value(
        &self,
        input: impl FnOnce() -> Option<Value>,
        evaluate_default: impl FnOnce(Argument<'_>) -> Value,
        budget: &Budget,
    ) -> Value {
        // Terraform keeps ephemeral values out of the state.
        if !self.is_complete() || self.literal_bool("ephemeral") == Some(true) {
            return Value::unknown();
        }
        let is_nullable = self.literal_bool("nullable") != Some(false);
        let input = input().filter(|value| is_nullable || !value.is_null());
        let value = input.or_else(|| self.attribute("default").map(evaluate_default));
        let constraint = self.type_constraint().unwrap_or_else(TypeConstraint::any);
        let value = match value {
            Some(value) => constraint.apply(&value, budget),
            None => Value::unknown_of(constraint.ty()),
        };
        value.with_marks(self.sensitive_mark())
    }

    /// The `type` of a variable or an output.
    pub fn type_constraint(&self) -> Option<TypeConstraint> {
        let argument = self.attribute("type")?;
        Some(parse_type_constraint(&argument.value, &argument.file.path))
    }

    /// The mark for the value of a variable or an output.
    pub fn sensitive_mark(&self) -> Marks {
        if self.literal_bool("sensitive") == Some(true) {
            Marks::SENSITIVE
        } else {
            Marks::default()
        }
    }

    /// Like [`Self::sensitive_mark`]. It also marks an ephemeral value, and a block with a syntax error.
    pub fn secret_mark(&self) -> Marks {
        if self.literal_bool("ephemeral") == Some(true) || !self.is_complete() {
            Marks::SENSITIVE
        } else {
            self.sensitive_mark()
        }
    }

    /// The value of an argument that is `true` or `false`, with or without quotes.
    fn literal_bool(&self, name: &str) -> Option<bool> {
        let value = self.attribute(name)?.value;
        match value.kind {
            ExpressionKind::Bool(value) => Some(value),
            _ => value.literal()?.0.parse().ok(),
        }
    }
}
