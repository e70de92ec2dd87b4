//! The pieces of a text that a template has joined.
//!
//! Terragrunt generates code from such texts. Its findings belong to the piece that a person wrote,
//! and one unknown piece leaves the others known.

use std::sync::Arc;

use super::text_pattern::{GAP, TextPattern};
use super::value::{Location, Value, ValueData};
use crate::syntax::{Template, TemplatePart};

/// Branches with more pieces are dropped. Nested conditions can double their number.
const MAX_BRANCH_PIECES: usize = 500;

/// The parts of a computed text.
#[derive(PartialEq, Debug)]
pub enum Composition {
    /// In order. Pieces of nested templates are part of this list.
    Pieces(Vec<TextPiece>),
    /// For an unknown text whose pieces need no locations.
    Pattern {
        pattern: TextPattern,
        /// Whether the parts that make its value sensitive are gaps too.
        omits_secrets: bool,
    },
}

impl Value {
    pub(super) fn pieces(&self) -> Option<&[TextPiece]> {
        match self.origin.as_ref()?.composition.as_deref()? {
            Composition::Pieces(pieces) => Some(pieces),
            Composition::Pattern { .. } => None,
        }
    }
}

/// A part of a text.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct TextPiece {
    /// The content.
    pub text: PieceText,
    /// The literal text in its template, or the expression in `${…}` or `%{…}`.
    pub location: Location,
    /// The texts that an unknown piece can stand for.
    pub(super) branches: Option<Arc<Branches>>,
}

/// The results of a condition that is unknown.
#[derive(PartialEq, Eq, Hash, Debug)]
pub(super) struct Branches {
    condition: Location,
    /// For `true` and for `false`. A loop has its body once, and nothing.
    texts: [Vec<TextPiece>; 2],
    /// The number of pieces, with those of nested branches.
    size: usize,
}

impl Branches {
    pub(super) fn new(condition: Location, values: [&Value; 2]) -> Option<Arc<Self>> {
        let texts = values.map(|value| TextPiece::split(value, &condition));
        let nested = |piece: &TextPiece| piece.branches.as_ref().map_or(0, |it| it.size);
        let size = texts.iter().flatten().map(|it| 1 + nested(it)).sum();
        (size <= MAX_BRANCH_PIECES).then(|| {
            Arc::new(Self {
                condition,
                texts,
                size,
            })
        })
    }
}

/// Whether a part of a text has [`Branches`].
pub(super) fn has_branches(value: &Value) -> bool {
    value
        .pieces()
        .is_some_and(|pieces| pieces.iter().any(|piece| piece.branches.is_some()))
}

/// The content of a [`TextPiece`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum PieceText {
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
        let text = match (&value.data, value.pieces()) {
            _ if value.is_sensitive() => PieceText::UnknownValue,
            (_, Some(pieces)) => return pieces.to_vec(),
            (ValueData::Text(text), None) => {
                PieceText::Value(text.clone(), origin.map(|it| it.location.clone()))
            }
            _ => PieceText::UnknownValue,
        };
        vec![Self::new(text, location.clone())]
    }

    pub(super) fn from_pattern(pattern: &TextPattern, location: &Location) -> Vec<Self> {
        let parts = pattern.as_str().split(GAP);
        let texts =
            parts.flat_map(|part| [PieceText::UnknownValue, PieceText::Literal(part.into())]);
        let pieces = texts.skip(1).map(|text| Self::new(text, location.clone()));
        pieces
            .filter(|piece| piece.known_text() != Some(""))
            .collect()
    }

    pub(super) fn new(text: PieceText, location: Location) -> Self {
        Self {
            text,
            location,
            branches: None,
        }
    }

    /// The condition of the piece at `position`, and the whole text if it is true or false. `None`
    /// if the piece has no branches.
    pub fn expand(pieces: &[Self], position: usize) -> Option<(&Location, [Vec<Self>; 2])> {
        let branches = pieces[position].branches.as_ref()?;
        let before = &pieces[..position];
        let after = &pieces[position + 1..];
        let texts = branches.texts.each_ref();
        let texts = texts.map(|text| [before, text, after].concat());
        Some((&branches.condition, texts))
    }

    /// The text. `None` if it is unknown.
    pub fn known_text(&self) -> Option<&str> {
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
