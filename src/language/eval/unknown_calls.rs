//! Explains the unknown result of a function to a user who reads it.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::{Composition, TextPiece};
use super::evaluate::Evaluator;
use super::known_parts::find_call_pattern;
use super::value::{Value, ValueOrigin};

impl Evaluator<'_> {
    /// Adds the function as the cause, or the known parts of its text.
    pub(super) fn explain_call(
        &self,
        name: &str,
        arguments: &[Value],
        span: Span,
        result: Value,
    ) -> Value {
        if result.is_known() {
            return result;
        }
        if arguments.iter().all(Value::is_wholly_known) {
            // Only a limit or the function itself makes such a result unknown.
            if self.scope.is_inspection() {
                return result.with_marks(self.scope.mark_unknown_call(name, span));
            }
            return result;
        }
        match find_call_pattern(name, arguments) {
            Some(pattern) if self.scope.is_inspection() && name != "jsonencode" => {
                let location = self.location(span);
                let pieces = TextPiece::from_pattern(&pattern, &location);
                result.with_origin(ValueOrigin {
                    composition: Some(Arc::new(Composition::Pieces(pieces))),
                    ..ValueOrigin::computed(location)
                })
            }
            Some(pattern) => {
                let omits_secrets = arguments.iter().any(|it| it.all_marks().is_sensitive());
                self.add_pattern(result, pattern, omits_secrets, span)
            }
            None => result,
        }
    }
}
