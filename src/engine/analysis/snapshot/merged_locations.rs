//! Translates between the merged text of a file and the text that the user has.
//!
//! If the tip of the base branch adds ten lines above a resource, its finding at line 30 of the
//! merge belongs at line 20 in the editor. Without a merge, both texts are the same.

use std::path::Path;

use gantrycd_base::text::{Encoding, Position, Source, Span};
use gantrycd_base::versions::Versions;
use gantrycd_language::eval::Location;

use crate::snapshot::Snapshot;
use crate::snapshot::line_diff::find_changed_lines;

/// A span in another version of its file.
struct MovedSpan {
    span: Span,
    /// Whether that version has the text. Otherwise the span is on the nearest line.
    is_exact: bool,
}

impl Snapshot {
    /// The snapshot with the files as the user has them.
    pub fn checkout(&self) -> &Self {
        self.merge.as_ref().map_or(self, |merge| &merge.checkout)
    }

    /// Whether a file has edits of the tip.
    pub fn is_merged(&self, path: &Path) -> bool {
        self.merge
            .as_ref()
            .is_some_and(|it| it.files.contains_key(path))
    }

    /// Translates a location in the merge to the user's text. Returns `None` if only the tip has
    /// this text.
    pub fn span_in_checkout(&self, location: &Location) -> Option<Span> {
        let moved = self.move_span(self, self.checkout(), location)?;
        moved.is_exact.then_some(moved.span)
    }

    /// Translates a location in the merge to the user's text, or else to its nearest line. Returns
    /// `None` if only the tip has the file.
    pub fn nearest_span_in_checkout(&self, location: &Location) -> Option<Span> {
        Some(self.move_span(self, self.checkout(), location)?.span)
    }

    /// Translates a location in the user's text to the merge. Returns `None` if the merge lacks
    /// this text.
    pub fn span_in_merge(&self, location: &Location) -> Option<Span> {
        let moved = self.move_span(self.checkout(), self, location)?;
        moved.is_exact.then_some(moved.span)
    }

    /// The start and the end of a location in the user's text. Without a text, as in a state, both
    /// are the start of the file.
    pub fn positions(&self, location: &Location, encoding: Encoding) -> [Position; 2] {
        let (snapshot, span) = match self.nearest_span_in_checkout(location) {
            Some(span) => (self.checkout(), span),
            None => (self, location.span),
        };
        // The merge can read a data file that the checkout does not.
        let source = snapshot
            .source(&location.path)
            .or_else(|| self.source(&location.path));
        [span.start, span.end].map(|at| {
            source
                .map(|it| it.position(at, encoding))
                .unwrap_or_default()
        })
    }

    fn move_span(
        &self,
        from: &Self,
        to: &Self,
        Location { path, span }: &Location,
    ) -> Option<MovedSpan> {
        if !self.is_merged(path) {
            return Some(MovedSpan {
                span: *span,
                is_exact: true,
            });
        }
        let old = from.source(from.follow_rename(path))?;
        let new = to.source(to.follow_rename(path))?;
        let mut moved = move_with_lines(old, new, *span);
        // Blocks have many equal lines, so a diff can pair those of two different ones.
        moved.is_exact &=
            from.header_around(path, span.start) == to.header_around(path, moved.span.start);
        Some(moved)
    }

    /// The path that a file of the checkout has in the merge.
    pub fn follow_rename<'a>(&'a self, path: &'a Path) -> &'a Path {
        let renamed = self.merge.as_ref().and_then(|it| it.renamed.get(path));
        renamed.map_or(path, |it| it)
    }

    fn header_around(&self, path: &Path, offset: u32) -> Option<&str> {
        let file = self.file(self.follow_rename(path))?;
        let block = file.block_at(offset).filter(|it| it.span.start < offset)?;
        Some(file.source().slice(block.header))
    }
}

fn move_with_lines(old: &Source, new: &Source, span: Span) -> MovedSpan {
    let [old_lines, new_lines] =
        [old, new].map(|it| it.text().lines().map(String::from).collect::<Vec<_>>());
    let changes = find_changed_lines(&old_lines, &new_lines);
    let start = old.position(span.start, Encoding::Utf32);
    let end = old.position(span.end, Encoding::Utf32);
    let first = start.line as usize;
    // A span of whole lines ends at the start of the next one.
    let last = end.line as usize - usize::from(end.character == 0 && end.line > start.line);
    let nearest = changes.iter().rfind(|lines| lines.old.start <= last);
    let (line, is_exact) = match nearest {
        None => (first, true),
        Some(Versions { old, new }) if old.end <= first => (first - old.end + new.end, true),
        Some(Versions { old, new }) => (
            (first.min(old.start) + new.start).saturating_sub(old.start),
            false,
        ),
    };
    let offset = |line: usize, character| {
        new.offset(
            Position {
                line: line as u32,
                character,
            },
            Encoding::Utf32,
        )
    };
    let span = if is_exact {
        (offset(line, start.character)..offset(line + end.line as usize - first, end.character))
            .into()
    } else {
        // Neither Neovim nor a forge has a line after the last line end.
        Span::empty_at(offset(line.min(new_lines.len().saturating_sub(1)), 0) as usize)
    };
    MovedSpan { span, is_exact }
}
