//! Parses the code from a Terragrunt `generate` block when it contains *holes*: interpolations or
//! directives whose text is unknown, such as `region = "${get_env("REGION")}"`.
//!
//! We first parse the code with a placeholder in each hole to see where it falls, and then
//! substitute text that makes the surrounding construct unknown. That construct is the string or
//! expression if the hole is in a string or is a whole expression, and otherwise the top-level
//! block. Substitutions are padded to the same length, so all spans stay valid.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{PieceText, TextPiece};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, TemplatePart};

use crate::config::ConfigFile;

/// The placeholder for a hole during the first parse. It is valid both as an identifier and inside
/// a string.
const PROBE: &str = "terragrunt___";
/// A reference that doesn't resolve in any module, and so evaluates to an unknown value.
const UNKNOWN_REFERENCE: &str = "terragrunt";
const UNKNOWN_INTERPOLATION: &str = "${terragrunt}";
/// The replacement for a block body whose contents are unknown. It is deliberately a syntax error.
const UNKNOWN_BODY: &str = "?";

/// Generated code, parsed after filling in its holes.
pub(super) struct ParsedPieces {
    pub(super) file: Arc<ConfigFile>,
    /// The span of each piece in `file`.
    pub(super) spans: Vec<Span>,
    /// Whether a hole may add blocks, top-level arguments or a backend.
    pub(super) may_have_more: bool,
    /// The index of the first piece that is a hole outside any block body.
    pub(super) outer_hole: Option<usize>,
}

pub(super) fn parse(path: &Arc<Path>, pieces: &[TextPiece]) -> ParsedPieces {
    let mut text = String::new();
    let mut spans = Vec::with_capacity(pieces.len());
    for piece in pieces {
        let start = text.len();
        // `Source` would strip a byte order mark, which would shift all spans.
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
    // Any two spans are either disjoint or nested. Apply the shorter ones first, so that an outer
    // replacement overwrites the inner ones.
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

/// Returns the span to replace and its new text, for a hole inside one of the body's expressions.
/// Returns `None` if the hole can't be confined to an expression.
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
    let is_broken_by_hole = |part: &Expression| {
        matches!(part.kind, ExpressionKind::Unreadable) && part.span.contains(hole) && !is_directive
    };
    match &expression.kind {
        ExpressionKind::Variable(_) if is_hole(expression) => Some((hole, UNKNOWN_REFERENCE)),
        // The hole may expand to any number of elements, so the whole list is unknown.
        ExpressionKind::Tuple(elements) if elements.iter().any(is_hole) => {
            Some((expression.span, UNKNOWN_REFERENCE))
        }
        ExpressionKind::Template(template) if has_literal_around(&template.parts, hole) => {
            let mut literals = template.parts.iter();
            // After a `$`, our interpolation would turn into the escape sequence `$${`.
            let follows_dollar = literals.any(|part| {
                matches!(
                    part,
                    TemplatePart::Literal(text, _) if text.contains(&format!("${PROBE}"))
                )
            });
            (!follows_dollar).then_some((hole, UNKNOWN_INTERPOLATION))
        }
        // The placeholder doesn't parse as an entry, so the hole may expand to any number of them.
        ExpressionKind::Object(_) if expression.children().into_iter().any(is_broken_by_hole) => {
            Some((expression.span, UNKNOWN_REFERENCE))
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
