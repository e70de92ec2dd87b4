//! Explains the unknown result of a function to a user who reads it.

use std::sync::Arc;

use gantrycd_base::text::Span;

use super::composition::{Composition, PieceText, TextPiece};
use super::evaluate::Evaluator;
use super::value::{Location, Value, ValueOrigin};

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
        if !self.scope.is_inspection() {
            return self.outline_call(name, arguments, span, result);
        }
        if arguments.iter().all(Value::is_wholly_known) {
            return result.with_marks(self.scope.mark_unknown_call(name, span));
        }
        let location = self.location(span);
        if name == "format"
            && let Some(pieces) = split_format(arguments, &location)
        {
            return result.with_origin(ValueOrigin {
                composition: Some(Arc::new(Composition::Pieces(pieces))),
                ..ValueOrigin::computed(location)
            });
        }
        result
    }
}

/// `None` if a verb has options, which can change its text or select another argument.
pub(super) fn split_format(arguments: &[Value], location: &Location) -> Option<Vec<TextPiece>> {
    let mut arguments = arguments.iter();
    let mut rest = arguments.next()?.as_text()?;
    let piece = |text| TextPiece::new(text, location.clone());
    let mut pieces = Vec::new();
    while let Some((before, after)) = rest.split_once('%') {
        pieces.push(piece(PieceText::Literal(before.into())));
        match after.get(..1)? {
            "%" => pieces.push(piece(PieceText::Literal("%".into()))),
            "s" | "v" => pieces.extend(TextPiece::split(arguments.next()?, location)),
            "d" => pieces.push(piece(match arguments.next()?.as_integer() {
                Some(number) => PieceText::Literal(number.to_string().into()),
                None => PieceText::UnknownValue,
            })),
            _ => return None,
        }
        rest = &after[1..];
    }
    pieces.push(piece(PieceText::Literal(rest.into())));
    pieces.retain(|piece| piece.known_text() != Some(""));
    Some(pieces)
}
