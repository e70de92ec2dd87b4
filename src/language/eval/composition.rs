//! Records which pieces a template's result was assembled from.
//!
//! Terragrunt generates Terraform code from templates. Keeping the pieces lets us report a finding
//! in that code at the place where someone wrote it.

use std::sync::Arc;

use super::value::{Location, Value, ValueData};
use crate::syntax::{Template, TemplatePart};

/// The maximum number of pieces in a [`Branches`], beyond which the alternatives are discarded.
/// Each nested condition can double the count.
const MAX_BRANCH_PIECES: usize = 500;

impl Value {
    pub(super) fn pieces(&self) -> Option<&[TextPiece]> {
        self.origin.as_ref()?.pieces.as_deref().map(Vec::as_slice)
    }
}

/// One piece of a string built by a template.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct TextPiece {
    pub text: PieceText,
    /// The location of the literal text in the template, or of the expression in `${…}` or `%{…}`.
    pub location: Location,
    /// The possible expansions of a piece that depends on an unknown condition.
    pub(super) branches: Option<Arc<Branches>>,
}

/// The two possible results of a condition whose value is unknown.
#[derive(PartialEq, Eq, Hash, Debug)]
pub(super) struct Branches {
    condition: Location,
    /// The pieces produced if the condition is `true` and if it is `false`. For a loop, these are
    /// one iteration of its body and nothing at all.
    texts: [Vec<TextPiece>; 2],
    /// The total number of pieces, including those in nested branches.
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

/// Whether any piece of a string has [`Branches`].
pub(super) fn has_branches(value: &Value) -> bool {
    value
        .pieces()
        .is_some_and(|pieces| pieces.iter().any(|piece| piece.branches.is_some()))
}

/// The content of a [`TextPiece`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum PieceText {
    /// Literal text from the template, after processing escapes and stripping indentation.
    Literal(Arc<str>),
    /// An interpolated value, and the location where it was written or computed.
    Value(Arc<str>, Option<Location>),
    /// An interpolation with an unknown or sensitive value.
    UnknownValue,
    /// An `%{ if }` or `%{ for }` directive with an unknown result.
    UnknownDirective,
}

impl TextPiece {
    /// Returns the pieces of a string value. A value without recorded pieces, or a sensitive one,
    /// becomes a single piece at `location`, the expression that produced it.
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

    pub(super) fn new(text: PieceText, location: Location) -> Self {
        Self {
            text,
            location,
            branches: None,
        }
    }

    /// Expands the piece at `position` into its two branches. Returns the location of the condition
    /// and the complete list of pieces for `true` and for `false`, or `None` if the piece has no
    /// branches.
    pub fn expand(pieces: &[Self], position: usize) -> Option<(&Location, [Vec<Self>; 2])> {
        let branches = pieces[position].branches.as_ref()?;
        let before = &pieces[..position];
        let after = &pieces[position + 1..];
        let texts = branches.texts.each_ref();
        let texts = texts.map(|text| [before, text, after].concat());
        Some((&branches.condition, texts))
    }

    /// Returns the piece's text, or `None` if it is unknown.
    pub fn known_text(&self) -> Option<&str> {
        match &self.text {
            PieceText::Literal(text) | PieceText::Value(text, _) => Some(text),
            PieceText::UnknownValue | PieceText::UnknownDirective => None,
        }
    }
}

/// Whether a template looks like it could produce code: it is a heredoc, or contains a newline,
/// quote or directive. Other templates are assumed to build a name, which is treated as a single
/// piece.
pub(super) fn may_be_code(template: &Template) -> bool {
    template.is_heredoc
        || template.parts.iter().any(|part| match part {
            TemplatePart::Literal(text, _) => text.contains(['\n', '"']),
            TemplatePart::Interpolation(_) => false,
            TemplatePart::If(..) | TemplatePart::For(_) => true,
        })
}
