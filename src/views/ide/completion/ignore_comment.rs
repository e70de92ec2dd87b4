//! Completes the ignore comment, which opts a resource out of having an identity and thereby out of
//! duplicate and dependency detection.
//!
//! The comment only takes effect in certain positions. To decide whether to offer it, we insert it
//! into a copy of the file, reparse the copy and check whether a block was opted out.

use std::sync::Arc;

use gantrycd_analysis::{Snapshot, supports_block};
use gantrycd_base::text::{Source, Span};
use gantrycd_identity::comment::IGNORE_TRUE;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::{CursorContext, WordKind};

use super::{Completion, CompletionKind, find_typed_directive};

/// Offers the ignore comment at byte `offset`, if it would take effect there. Returns `None` for
/// JSON files.
pub(super) fn complete(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Option<Completion> {
    let syntax = file.syntax()?;
    let (span, new_text) = match syntax.cursor_context(offset) {
        Some(cursor) => (
            span_on_own_line(file.source(), &cursor, offset)?,
            format!("# {IGNORE_TRUE}"),
        ),
        None => (
            find_typed_directive(file, offset, IGNORE_TRUE)?,
            IGNORE_TRUE.to_owned(),
        ),
    };
    let about = "Opts this resource out of having an identity, so gantrycd ignores its instances \
                 when looking for duplicates and dependencies. Works even if the resource \
                 type doesn't support tags.";
    would_opt_out(snapshot, file, span, &new_text).then(|| Completion {
        detail: Some("gantrycd: opt out".to_owned()),
        ..Completion::new(&new_text, CompletionKind::Comment, about, span)
    })
}

/// Returns the span to replace when the cursor isn't in a comment yet. The word at the cursor must
/// be a prefix of the ignore comment, alone on its line, at a position where a block or argument
/// could start.
fn span_on_own_line(source: &Source, cursor: &CursorContext, offset: u32) -> Option<Span> {
    let is_item = cursor.words_before.is_empty() && cursor.open_brackets.len() <= 1;
    let span = cursor.word.span;
    let typed = source.slice(span.start..offset);
    let line: Span = (source.line_start(offset)..span.start).into();
    let text = source.text();
    let rest = text
        .get(span.range().end..)?
        .lines()
        .next()
        .unwrap_or_default();
    let is_alone = source.slice(line).trim().is_empty() && rest.trim().is_empty();
    (is_item && is_alone && cursor.word.kind == WordKind::Name && IGNORE_TRUE.starts_with(typed))
        .then_some(span)
}

/// Whether replacing `span` with `new_text` would opt out a block whose provider has identity rules
/// and that isn't already opted out by another comment. The block may still be missing its closing
/// brace.
fn would_opt_out(snapshot: &Snapshot, file: &ConfigFile, span: Span, new_text: &str) -> bool {
    ["", "\n}"]
        .iter()
        .any(|closer| opts_out_block(snapshot, file, (span, new_text, closer)) == Some(true))
}

fn opts_out_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    (span, new_text, closer): (Span, &str, &str),
) -> Option<bool> {
    let text = file.source().text();
    let before = &text[..span.range().start];
    let behind = &text[span.range().end..];
    let changed = [before, new_text, closer, behind].concat();
    let edited_file = Arc::new(ConfigFile::parse(file.path.clone(), Source::new(&changed)));
    let at = Span::new(span.range().start, span.range().start + new_text.len());
    let comments = edited_file.comments.iter();
    let mut at_cursor = comments.clone().filter(|it| at.contains(it.span));
    let block = at_cursor.find_map(|comment| comment.opted_out_block())?;
    let mut others = comments.filter(|it| !at.contains(it.span));
    let is_alone = !others.any(|comment| comment.opted_out_block() == Some(block));
    Some(is_alone && supports_block(snapshot, &edited_file, &edited_file.find_block(block)?))
}
