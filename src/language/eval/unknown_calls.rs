//! Attaches extra information to the unknown result of a function call.
//!
//! If an argument is unknown, parts of the result may still be known: `format("app-%s", var.env)`
//! starts with `app-`. If all arguments are known, the call itself is the reason. That reason is
//! recorded during an inspection, which is an evaluation whose values are shown to the user.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::{Composition, TextPiece};
use super::evaluate::Evaluator;
use super::known_parts::find_call_pattern;
use super::value::{Value, ValueOrigin};

impl Evaluator<'_> {
    /// Annotates an unknown `result` with the known parts of its string or, during an inspection,
    /// with a mark that names this call as the cause. Known results are returned unchanged.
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
            // All arguments are known, so the cause must be a limit or the function itself.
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
