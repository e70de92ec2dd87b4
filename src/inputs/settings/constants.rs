//! Evaluates the expressions in a settings file.
//!
//! Settings use HCL syntax, but there are no variables or resources to refer to, so every value
//! must be constant. This module extracts strings as the user wrote them, and locates the
//! non-constant part of a value so that an error can point to it.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span, with_unix_line_ends};
use gantrycd_language::eval::constant;
use gantrycd_language::syntax::{Expression, ExpressionKind, UnaryOperator, parse_expression};

use crate::config::ConfigFile;

/// Returns a constant's value as a string. Number and boolean literals keep their spelling, and
/// Unicode is not normalized.
pub(crate) fn constant_text(value: &Expression, file: &ConfigFile) -> Option<String> {
    // The YAML parser has already normalized the line endings.
    let (Cow::Owned(text), None) = (
        with_unix_line_ends(file.source().slice(value.span)),
        file.yaml(),
    ) else {
        return text_as_written(value, file.source(), &file.path);
    };
    // Parse the value again with Unix line endings, so that a heredoc has the same value in a
    // Windows checkout. An escaped `\r` is preserved.
    let source = Source::new(&format!("{}\n", text.trim_end_matches('\r')));
    let value = parse_expression(&source, Span::new(0, source.text().len()));
    text_as_written(&value, &source, &file.path)
}

fn text_as_written(value: &Expression, source: &Source, path: &Arc<Path>) -> Option<String> {
    let written = |value: &Expression| source.slice(value.span);
    match (&value.kind, value.literal()) {
        (_, Some((text, _))) => Some(text.to_owned()),
        (ExpressionKind::Number(_) | ExpressionKind::Bool(_), _) => Some(written(value).to_owned()),
        (ExpressionKind::Unary(UnaryOperator::Minus, number), _)
            if matches!(number.kind, ExpressionKind::Number(_)) =>
        {
            Some(format!("-{}", written(number)))
        }
        _ => constant(value, path).as_text().map(str::to_owned),
    }
}

/// Returns the span of the first non-constant part of a value, narrowed down through templates,
/// lists and objects. Returns `None` if the whole value is constant.
pub(super) fn find_unknown(value: &Expression, file: &ConfigFile) -> Option<Span> {
    if constant(value, &file.path).is_wholly_known() {
        return None;
    }
    let parts = match &value.kind {
        ExpressionKind::Template(_)
        | ExpressionKind::Tuple(_)
        | ExpressionKind::Object(_)
        | ExpressionKind::Parenthesis(_) => value.children(),
        _ => Vec::new(),
    };
    let part = parts.into_iter().find_map(|part| find_unknown(part, file));
    Some(part.unwrap_or(value.span))
}
