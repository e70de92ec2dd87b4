//! Maps a span in the output of a Terragrunt `generate` block back to the source that the user
//! wrote.
//!
//! The generated file exists only in memory, so findings in it have to be shown elsewhere: in the
//! block's `contents` template, or where an interpolated value is defined. The generated text is a
//! sequence of *pieces* (literal text and interpolations), each of which remembers its location.

use std::path::Path;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{Location, PieceText, TextPiece};

use super::GeneratedFile;

/// Looks up a file's source text by its path.
type SourceLookup<'a> = &'a dyn Fn(&Path) -> Option<&'a Source>;

impl GeneratedFile {
    /// Returns the source location that produced `span` in the generated file. For a span within a
    /// single interpolated value, this is where the value originates, if known. Otherwise it is the
    /// corresponding part of the template.
    pub fn locate(&self, span: Span, sources: SourceLookup) -> Option<Location> {
        let first = self.piece_at(span.start)?;
        let last = self.last_piece(span)?;
        let within = |(piece, _): &(Span, TextPiece)| {
            let start = span.start.clamp(piece.start, piece.end) - piece.start;
            let end = span.end.clamp(piece.start, piece.end) - piece.start;
            Span::from(start..end)
        };
        if let (PieceText::Value(text, Some(origin)), true) = (&first.1.text, first == last) {
            return Some(locate_in(text, within(first), origin, sources));
        }
        let [start, end] = [first, last].map(|it| locate_in_template(&it.1, within(it), sources));
        let is_in_order = start.path == end.path && start.span.start <= end.span.end;
        let end = if is_in_order {
            end.span.end
        } else {
            start.span.end
        };
        Some(Location::new(
            &start.path,
            Span::from(start.span.start..end),
        ))
    }

    /// Returns the location of the template expression or literal text that produced the piece at
    /// `offset`.
    pub fn locate_piece(&self, offset: u32) -> Option<&Location> {
        self.piece_at(offset).map(|(_, piece)| &piece.location)
    }

    fn piece_at(&self, offset: u32) -> Option<&(Span, TextPiece)> {
        let position = self.pieces.partition_point(|(span, _)| span.end <= offset);
        self.pieces.get(position).or(self.pieces.last())
    }

    fn last_piece(&self, span: Span) -> Option<&(Span, TextPiece)> {
        self.piece_at(span.end.saturating_sub(1).max(span.start))
    }
}

/// Locates `part` of a piece in its template. For an interpolation, this returns the entire `${…}`.
fn locate_in_template(piece: &TextPiece, part: Span, sources: SourceLookup) -> Location {
    let location = &piece.location;
    if let PieceText::Literal(text) = &piece.text {
        return locate_in(text, part, location, sources);
    }
    let with_braces = sources(&location.path).and_then(|source| {
        let text = source.text();
        let range = location.span.range();
        let is_padding = |c: char| c.is_whitespace() || c == '~';
        let before = text.get(..range.start)?.trim_end_matches(is_padding);
        let after = text.get(range.end..)?.trim_start_matches(is_padding);
        let end = text.len() - after.strip_prefix('}')?.len();
        Some(Span::new(before.strip_suffix("${")?.len(), end))
    });
    Location::new(&location.path, with_braces.unwrap_or(location.span))
}

/// Locates `part` of the string `text` within its source at `written`. Falls back to all of
/// `written` if the string is computed there instead of spelled out.
fn locate_in(text: &str, part: Span, written: &Location, sources: SourceLookup) -> Location {
    let source = sources(&written.path).and_then(|it| it.text().get(written.span.range()));
    let aligned = source.and_then(|source| align(text, part, source));
    let span = aligned.map_or(written.span, |span| span.shifted(written.span.start));
    Location::new(&written.path, span)
}

/// Maps `part` of a decoded string to a span in its source form, `written`. The two may differ only
/// in stripped whitespace and escape sequences. Returns `None` if they can't be aligned.
fn align(text: &str, part: Span, written: &str) -> Option<Span> {
    let mut rest = written;
    let mut start = None;
    let mut end = 0;
    for (offset, wanted) in text.char_indices() {
        let length = loop {
            let mut next = rest.chars();
            match (next.next()?, next.next()) {
                ('\\', Some(escaped)) if is_escape(escaped, wanted, &text[offset..]) => break 2,
                (found, _) if found == wanted => break found.len_utf8(),
                (' ' | '\t' | '\r' | '\n' | '$' | '%', _) => rest = &rest[1..],
                _ => return None,
            }
        };
        let position = written.len() - rest.len();
        rest = &rest[length..];
        if offset == part.range().start {
            start = Some(position);
        }
        if offset < part.range().end {
            end = position + length;
        }
    }
    let start = start.unwrap_or(end);
    rest.trim()
        .is_empty()
        .then(|| Span::new(start, end.max(start)))
}

/// Whether a backslash followed by `escaped` decodes to `wanted`, the first character of `text`.
/// Heredocs don't process backslash escapes, so both characters may appear in `text` unchanged.
fn is_escape(escaped: char, wanted: char, text: &str) -> bool {
    match (escaped, wanted) {
        ('n', '\n') | ('r', '\r') | ('t', '\t') | ('"', '"') => true,
        ('\\', '\\') => !text.starts_with("\\\\"),
        _ => false,
    }
}
