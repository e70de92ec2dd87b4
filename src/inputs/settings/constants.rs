//! Evaluates the values of settings, which must be constant.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span, with_unix_line_ends};
use gantrycd_language::eval::constant;
use gantrycd_language::syntax::{Expression, ExpressionKind, UnaryOperator, parse_expression};

use crate::config::ConfigFile;

/// The text of a constant. Numbers and booleans count as written, and Unicode is not normalized.
pub(crate) fn constant_text(value: &Expression, file: &ConfigFile) -> Option<String> {
    // The parser of YAML has already replaced the line ends.
    let (Cow::Owned(text), None) = (
        with_unix_line_ends(file.source().slice(value.span)),
        file.yaml(),
    ) else {
        return text_as_written(value, file.source(), &file.path);
    };
    // A heredoc must have the same value in a checkout on Windows. An escaped `\r` stays.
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

/// The innermost part of a value that is unknown.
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
