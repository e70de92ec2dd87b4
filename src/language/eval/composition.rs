//! The pieces of a text that a template has joined.
//!
//! Terragrunt generates code from such texts. Its findings belong to the piece that a person wrote,
//! and one unknown piece leaves the others known.

use std::sync::Arc;

use super::value::{Location, Value, ValueData};
use crate::language::syntax::{Template, TemplatePart};

/// The pieces of a text, in order.
#[derive(PartialEq, Debug)]
pub(crate) struct Composition {
    /// Pieces of nested templates are part of this list.
    pub pieces: Vec<TextPiece>,
}

/// A part of a text.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct TextPiece {
    /// The content.
    pub text: PieceText,
    /// The literal text in its template, or the expression in `${…}` or `%{…}`.
    pub location: Location,
}

/// The content of a [`TextPiece`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum PieceText {
    /// Text of the template itself, after escapes and indents were removed.
    Literal(Arc<str>),
    /// The value of an interpolation, and where that value was written or computed.
    Value(Arc<str>, Option<Location>),
    /// An interpolation with an unknown or sensitive value.
    UnknownValue,
    /// An `if` or a `for` with an unknown result.
    UnknownDirective,
}

impl TextPiece {
    /// The pieces of a text. `location` is the expression that gives it.
    pub fn split(value: &Value, location: &Location) -> Vec<Self> {
        let origin = value.origin.as_ref();
        let text = match (&value.data, origin.and_then(|it| it.composition.as_ref())) {
            _ if value.is_sensitive() => PieceText::UnknownValue,
            (_, Some(composition)) => return composition.pieces.clone(),
            (ValueData::Text(text), None) => {
                PieceText::Value(text.clone(), origin.map(|it| it.location.clone()))
            }
            _ => PieceText::UnknownValue,
        };
        let location = location.clone();
        vec![Self { text, location }]
    }

    /// The text. `None` if it is unknown.
    pub(crate) fn known_text(&self) -> Option<&str> {
        match &self.text {
            PieceText::Literal(text) | PieceText::Value(text, _) => Some(text),
            PieceText::UnknownValue | PieceText::UnknownDirective => None,
        }
    }
}

/// Whether a template may give code. Others give a name, which counts as one piece.
pub(super) fn may_be_code(template: &Template) -> bool {
    template.is_heredoc
        || template.parts.iter().any(|part| match part {
            TemplatePart::Literal(text, _) => text.contains(['\n', '"']),
            TemplatePart::Interpolation(_) => false,
            TemplatePart::If(..) | TemplatePart::For(_) => true,
        })
}
