//! Parses generated code with holes: pieces whose text is unknown.
//!
//! A hole in a string makes the string unknown, and a hole that is a whole expression makes that
//! unknown. Any other hole makes its top-level block unknown. No replacement changes a length, so all
//! spans stay valid.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{PieceText, TextPiece};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, TemplatePart};

use crate::config::ConfigFile;

/// Stands for a hole until its position is known. It parses as a name and as literal text.
const PROBE: &str = "terragrunt___";
/// A reference that no module resolves.
const UNKNOWN_REFERENCE: &str = "terragrunt";
const UNKNOWN_INTERPOLATION: &str = "${terragrunt}";
/// The body of a block whose content is unknown. It must not parse.
const UNKNOWN_BODY: &str = "?";

/// Code with its holes filled.
pub(super) struct ParsedPieces {
    pub(super) file: Arc<ConfigFile>,
    /// The span of each piece.
    pub(super) spans: Vec<Span>,
    /// Whether a hole may add blocks, top-level arguments or a backend.
    pub(super) may_have_more: bool,
    /// The position of the first piece that is a hole outside of all blocks' bodies.
    pub(super) outer_hole: Option<usize>,
}

pub(super) fn parse(path: &Arc<Path>, pieces: &[TextPiece]) -> ParsedPieces {
    let mut text = String::new();
    let mut spans = Vec::with_capacity(pieces.len());
    for piece in pieces {
        let start = text.len();
        // A `Source` would drop a byte order mark, and so move all spans.
        let known = piece
            .known_text()
            .map(|it| it.trim_start_matches('\u{feff}'));
        text.push_str(known.unwrap_or(PROBE));
        spans.push(Span::new(start, text.len()));
    }
    let parse = |text: &str| Arc::new(ConfigFile::parse(path.clone(), Source::new(text)));
    let probed = parse(&text);
    let holes = pieces
        .iter()
        .zip(&spans)
        .enumerate()
        .filter(|(_, (it, _))| it.known_text().is_none());
    let mut replacements = Vec::new();
    let mut may_have_more = false;
    let mut outer_hole = None;
    for (position, (piece, hole)) in holes {
        let is_directive = piece.text == PieceText::UnknownDirective;
        let block = probed.block_at(hole.start);
        let body = block
            .as_ref()
            .map_or_else(|| probed.top_level(), |it| probed.body(it.id));
        let syntax = probed.syntax();
        if let Some(replacement) = syntax.and_then(|_| fill_in_body(&body, *hole, is_directive)) {
            replacements.push(replacement);
        } else if is_directive || !is_in_comment(&probed, *hole) {
            let inner = syntax
                .zip(block.as_ref())
                .and_then(|(it, block)| it.block(block.id).body);
            let inner = inner.filter(|inner| inner.contains(*hole));
            outer_hole = outer_hole.or(inner.is_none().then_some(position));
            may_have_more |=
                inner.is_none() || block.as_ref().is_some_and(|it| it.keyword == "terraform");
            replacements.push(match (inner, block) {
                (Some(inner), _) => (inner, UNKNOWN_BODY),
                (None, Some(block)) if syntax.is_some() => (block.span, ""),
                (None, _) if syntax.is_some() => (*hole, ""),
                (None, _) => (Span::new(0, text.len()), "{}"),
            });
        }
    }
    if replacements.is_empty() {
        return ParsedPieces {
            file: probed,
            spans,
            may_have_more,
            outer_hole,
        };
    }
    // Two spans are apart, or one contains the other. The outer one must come last.
    replacements.sort_by_key(|(span, _)| (span.len(), *span));
    replacements.dedup();
    for (span, new_text) in replacements {
        let padding = " ".repeat(span.len() - new_text.len());
        text.replace_range(span.range(), &[new_text, &padding].concat());
    }
    ParsedPieces {
        file: parse(&text),
        spans,
        may_have_more,
        outer_hole,
    }
}

fn is_in_comment(file: &ConfigFile, hole: Span) -> bool {
    let mut comments = file
        .syntax()
        .into_iter()
        .flat_map(|it| it.comments_near(hole.start));
    comments.any(|comment| comment.span.contains(hole))
}

/// The replacement for a hole in an expression of a body.
fn fill_in_body(body: &Body, hole: Span, is_directive: bool) -> Option<(Span, &'static str)> {
    let mut attributes = body.attributes.iter();
    let mut blocks = body.blocks.iter();
    attributes
        .find_map(|attribute| fill(&attribute.value, hole, is_directive))
        .or_else(|| blocks.find_map(|block| fill_in_body(&block.body, hole, is_directive)))
}

fn fill(expression: &Expression, hole: Span, is_directive: bool) -> Option<(Span, &'static str)> {
    if !expression.span.contains(hole) {
        return None;
    }
    let is_hole = |part: &Expression| part.span == hole && !is_directive;
    match &expression.kind {
        ExpressionKind::Variable(_) if is_hole(expression) => Some((hole, UNKNOWN_REFERENCE)),
        // The hole may be any number of elements.
        ExpressionKind::Tuple(elements) if elements.iter().any(is_hole) => {
            Some((expression.span, UNKNOWN_REFERENCE))
        }
        ExpressionKind::Template(template) if has_literal_around(&template.parts, hole) => {
            let mut literals = template.parts.iter();
            // `$${` would be an escape.
            let follows_dollar = literals.any(|part| {
                matches!(
                    part,
                    TemplatePart::Literal(text, _) if text.contains(&format!("${PROBE}"))
                )
            });
            (!follows_dollar).then_some((hole, UNKNOWN_INTERPOLATION))
        }
        _ => expression
            .children()
            .into_iter()
            .find_map(|child| fill(child, hole, is_directive)),
    }
}

fn has_literal_around(parts: &[TemplatePart], hole: Span) -> bool {
    parts
        .iter()
        .any(|part| matches!(part, TemplatePart::Literal(_, span) if span.contains(hole)))
}
