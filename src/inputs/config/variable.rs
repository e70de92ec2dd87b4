//! Computes the value of an input variable as Terraform does, by applying the `default`,
//! `nullable`, `type` and `sensitive` arguments of its `variable` block to the value that was
//! passed in. The helpers for `type` and `sensitive` also work on `output` blocks.

use gantrycd_language::eval::{Budget, Marks, TypeConstraint, Value, parse_type_constraint};
use gantrycd_language::syntax::ExpressionKind;

use super::{Argument, MergedBlock};

impl MergedBlock {
    /// Returns a `variable` block's value: its input, or else its default, converted to the
    /// declared type. The value is unknown if there is neither, or if the block is ephemeral or has
    /// a syntax error.
    pub fn variable_value(
        &self,
        input: impl FnOnce() -> Option<Value>,
        evaluate_default: impl FnOnce(Argument<'_>) -> Value,
        budget: &Budget,
    ) -> Value {
        // Ephemeral values are treated as unknown, because Terraform keeps them out of the state.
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

    /// Parses the `type` argument of a `variable` or `output` block.
    pub fn type_constraint(&self) -> Option<TypeConstraint> {
        let argument = self.attribute("type")?;
        Some(parse_type_constraint(&argument.value, &argument.file.path))
    }

    /// Returns the sensitive mark if a `variable` or `output` block sets `sensitive = true`, and no
    /// marks otherwise.
    pub fn sensitive_mark(&self) -> Marks {
        if self.literal_bool("sensitive") == Some(true) {
            Marks::SENSITIVE
        } else {
            Marks::default()
        }
    }

    /// Like [`Self::sensitive_mark`], but also treats the value as sensitive if the block is
    /// ephemeral or has a syntax error.
    pub fn secret_mark(&self) -> Marks {
        if self.literal_bool("ephemeral") == Some(true) || !self.is_complete() {
            Marks::SENSITIVE
        } else {
            self.sensitive_mark()
        }
    }

    /// Returns the value of argument `name` if it is a literal `true` or `false`, quoted or not.
    fn literal_bool(&self, name: &str) -> Option<bool> {
        let value = self.attribute(name)?.value;
        match value.kind {
            ExpressionKind::Bool(value) => Some(value),
            _ => value.literal()?.0.parse().ok(),
        }
    }
}
