//! Translates locations between the user's checkout and the in-memory merge that we analyze when
//! their branch is behind its base.
//!
//! If the tip of the base branch adds ten lines above a resource, a finding on line 30 of the
//! merged file belongs on line 20 in the editor. Without a merge, the two texts are the same and
//! locations are unchanged.

use std::path::Path;

use gantrycd_base::text::{Encoding, Position, Source, Span};
use gantrycd_base::versions::Versions;
use gantrycd_language::eval::Location;

use crate::snapshot::Snapshot;
use crate::snapshot::line_diff::find_changed_lines;

/// A span that has been translated to another version of its file.
struct MovedSpan {
    span: Span,
    /// Whether the same text exists in that version. If not, `span` only approximates its position.
    is_exact: bool,
}

impl Snapshot {
    /// Returns the snapshot of the user's own files, without the merge.
    pub fn checkout(&self) -> &Self {
        self.merge.as_ref().map_or(self, |merge| &merge.checkout)
    }

    /// Whether the merge changes a file, because the tip of the base branch has edited it.
    pub fn is_merged(&self, path: &Path) -> bool {
        self.merge
            .as_ref()
            .is_some_and(|it| it.files.contains_key(path))
    }

    /// Translates a location in the merge to the user's checkout. Returns `None` if the text only
    /// exists on the base branch.
    pub fn span_in_checkout(&self, location: &Location) -> Option<Span> {
        let moved = self.move_span(self, self.checkout(), location)?;
        moved.is_exact.then_some(moved.span)
    }

    /// Translates a location in the merge to the user's checkout, falling back on the nearest line.
    /// Returns `None` if the file only exists on the base branch.
    pub fn nearest_span_in_checkout(&self, location: &Location) -> Option<Span> {
        Some(self.move_span(self, self.checkout(), location)?.span)
    }

    /// Translates a location in the user's checkout to the merge. Returns `None` if the text
    /// doesn't exist in the merge.
    pub fn span_in_merge(&self, location: &Location) -> Option<Span> {
        let moved = self.move_span(self.checkout(), self, location)?;
        moved.is_exact.then_some(moved.span)
    }

    /// Converts a location to its start and end positions in the user's checkout. If the file's
    /// text isn't loaded, as with a state file, both are the start of the file.
    pub fn positions(&self, location: &Location, encoding: Encoding) -> [Position; 2] {
        let (snapshot, span) = match self.nearest_span_in_checkout(location) {
            Some(span) => (self.checkout(), span),
            None => (self, location.span),
        };
        // The merged configuration may read a data file that the checkout doesn't.
        let source = snapshot
            .source(&location.path)
            .or_else(|| self.source(&location.path));
        [span.start, span.end].map(|at| source.map_or_default(|it| it.position(at, encoding)))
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
        // Different blocks often contain identical lines, so check that the diff hasn't matched a
        // line in another block.
        moved.is_exact &=
            from.header_around(path, span.start) == to.header_around(path, moved.span.start);
        Some(moved)
    }

    /// Returns the path that a file in the checkout has in the merge.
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
    // A span that covers whole lines ends at the start of the following line.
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
        // Neither Neovim nor code hosts such as GitHub show a line after the final newline.
        Span::empty_at(offset(line.min(new_lines.len().saturating_sub(1)), 0) as usize)
    };
    MovedSpan { span, is_exact }
}
