//! The server's copy of a document that is open in the editor, kept up to date by applying the
//! client's incremental edits.
//!
//! An open document normally takes precedence over the file on disk, so that unsaved edits are
//! analyzed. The exception is an *outdated* document: one without unsaved edits whose file has
//! since changed, for example after a branch switch.

use std::path::Path;

use gantrycd_base::files::{self, FileStamp};
use gantrycd_base::text::{Encoding, Position, Source};
use tower_lsp::ls_types::{self as lsp, TextDocumentContentChangeEvent, Uri};

use super::typing::is_key_press;

#[derive(Clone)]
pub(crate) struct Document {
    /// The URI as the client spells it.
    pub(crate) uri: Uri,
    /// The session's revision when the document was opened, which distinguishes one opening of a
    /// file from the next.
    pub(crate) opening_id: u64,
    pub(crate) version: i32,
    pub(crate) source: Source,
    /// The most recent text on which the document and the file on disk agreed.
    saved_source: Option<Source>,
    /// The file's metadata when it contained `saved_source`. This avoids rereading the file on
    /// every keystroke.
    saved_stamp: Option<FileStamp>,
    /// Whether the file was changed or deleted on disk while the document has no unsaved edits. The
    /// disk then takes precedence, because after a branch switch editors keep the old text of
    /// hidden and deleted files.
    pub(crate) is_outdated: bool,
    /// Whether all edits in the latest change looked like keystrokes.
    pub(super) is_typed: bool,
}

/// The error for an edit that can't be applied, which means that the client's text differs from the
/// server's.
pub(crate) struct Desynced;

impl Document {
    pub(crate) fn new(item: lsp::TextDocumentItem, opening_id: u64) -> Self {
        Self {
            uri: item.uri,
            opening_id,
            version: item.version,
            source: Source::new(&item.text),
            saved_source: None,
            saved_stamp: None,
            is_outdated: false,
            is_typed: false,
        }
    }

    /// Updates [`Self::is_outdated`] and returns whether it changed. This has to consult the disk,
    /// because LSP doesn't say whether a document has unsaved edits, and a revert looks like any
    /// other edit.
    pub(crate) fn compare_with_file(&mut self, path: &Path) -> bool {
        let was_outdated = self.is_outdated;
        let stamp = FileStamp::from_path(path);
        if stamp.is_some() && stamp == self.saved_stamp {
            self.is_outdated = false;
        } else if files::read_text(path).is_ok_and(|saved| self.source.is_saved_as(&saved)) {
            self.saved_stamp = stamp;
            self.saved_source = Some(self.source.clone());
            self.is_outdated = false;
        } else {
            self.is_outdated = self.saved_source.iter().any(|it| it.is_same(&self.source));
        }
        self.is_outdated != was_outdated
    }

    /// Returns the document with `edits` applied in order. Fails if `version` isn't newer or an
    /// edit's range doesn't fit the text.
    pub(crate) fn with_edits(
        &self,
        version: i32,
        edits: &[TextDocumentContentChangeEvent],
        encoding: Encoding,
    ) -> Result<Self, Desynced> {
        if version <= self.version {
            return Err(Desynced);
        }
        let mut source = self.source.clone();
        let mut is_typed = true;
        for edit in edits {
            let edited = match edit.range {
                None => Source::new(&edit.text),
                Some(range) => replace_range(&source, range, &edit.text, encoding)?,
            };
            is_typed = is_typed && is_key_press(edit, source.text(), edited.text());
            source = edited;
        }
        Ok(Self {
            version,
            is_typed,
            source,
            ..self.clone()
        })
    }

    /// Recovers an out-of-sync document by applying the last edit that replaces the full text, and
    /// any edits after it. Fails if there is no such edit.
    pub(crate) fn resync(
        &self,
        version: i32,
        edits: &[TextDocumentContentChangeEvent],
        encoding: Encoding,
    ) -> Result<Self, Desynced> {
        let last_full_text = edits.iter().rposition(|edit| edit.range.is_none());
        self.with_edits(version, &edits[last_full_text.ok_or(Desynced)?..], encoding)
    }

    /// Clears the text and version of a document that is out of sync, so that any later version is
    /// accepted.
    pub(crate) fn without_text(self) -> Self {
        Self {
            version: i32::MIN,
            source: Source::new(""),
            ..self
        }
    }
}

fn replace_range(
    source: &Source,
    range: lsp::Range,
    new_text: &str,
    encoding: Encoding,
) -> Result<Source, Desynced> {
    let text = source.text();
    let offset_at = |lsp::Position { line, character }| {
        let position = Position { line, character };
        source
            .has_line(line)
            .then(|| source.offset(position, encoding) as usize)
    };
    let start = offset_at(range.start).ok_or(Desynced)?;
    // Clients may express the end of the text as the start of a line that doesn't exist.
    let end = offset_at(range.end).unwrap_or(text.len());
    match (text.get(..start), text.get(end..)) {
        (Some(before), Some(after)) if start <= end => {
            Ok(Source::new(&[before, new_text, after].concat()))
        }
        _ => Err(Desynced),
    }
}

#[cfg(test)]
mod tests {
    use tower_lsp::ls_types::{Position, Range};

    use super::*;

    fn document(text: &str) -> Document {
        Document {
            uri: "file:///a.tf".parse().unwrap(),
            opening_id: 0,
            version: 1,
            source: Source::new(text),
            saved_source: None,
            saved_stamp: None,
            is_outdated: false,
            is_typed: false,
        }
    }

    fn change(start: (u32, u32), end: (u32, u32), text: &str) -> TextDocumentContentChangeEvent {
        TextDocumentContentChangeEvent {
            range: Some(Range::new(
                Position::new(start.0, start.1),
                Position::new(end.0, end.1),
            )),
            range_length: None,
            text: text.into(),
        }
    }

    #[test]
    fn applies_edits_in_order() {
        let edits = [
            change((0, 0), (0, 0), "x\n"),
            change((1, 1), (1, 2), ""),
            change((2, 0), (2, 0), "end"),
        ];
        let edited = document("a😀b\n").with_edits(2, &edits[..1], Encoding::Utf16);
        assert_eq!(edited.ok().unwrap().source.text(), "x\na😀b\n");
        let edited = document("aéb\n").with_edits(2, &edits, Encoding::Utf16);
        assert_eq!(edited.ok().unwrap().source.text(), "x\nab\nend");
    }

    #[test]
    fn uses_the_client_encoding() {
        let edit = |column| [change((0, column), (0, column), "|")];
        for (encoding, column) in [
            (Encoding::Utf8, 5),
            (Encoding::Utf16, 3),
            (Encoding::Utf32, 2),
        ] {
            let edited = document("a😀b").with_edits(2, &edit(column), encoding);
            assert_eq!(edited.ok().unwrap().source.text(), "a😀|b");
        }
    }

    #[test]
    fn rejects_edits_that_do_not_fit() {
        let text = document("a\n");
        let late = text.with_edits(1, &[change((0, 0), (0, 0), "x")], Encoding::Utf16);
        assert!(late.is_err(), "an old version");
        let far = text.with_edits(2, &[change((7, 0), (7, 0), "x")], Encoding::Utf16);
        assert!(far.is_err(), "a line that does not exist");
        let reversed = text.with_edits(2, &[change((1, 0), (0, 0), "x")], Encoding::Utf16);
        assert!(reversed.is_err(), "the end is before the start");
        let to_the_end = text.with_edits(2, &[change((0, 1), (2, 0), "")], Encoding::Utf16);
        assert_eq!(to_the_end.ok().unwrap().source.text(), "a");
    }

    #[test]
    fn resyncs_from_a_full_text() {
        let desynced = document("a\n").without_text();
        let edit = change((0, 0), (0, 0), "x");
        let whole = TextDocumentContentChangeEvent {
            range: None,
            ..change((0, 0), (0, 0), "b\n")
        };
        let edited = |changes: &[_]| desynced.resync(1, changes, Encoding::Utf16).ok();
        assert!(edited(&[]).is_none());
        assert!(edited(std::slice::from_ref(&edit)).is_none());
        let far = change((7, 0), (7, 0), "x");
        let found = edited(&[far.clone(), whole.clone(), edit.clone()]).unwrap();
        assert_eq!((found.version, found.source.text()), (1, "xb\n"));
        assert!(edited(&[whole, far]).is_none());
    }
}
