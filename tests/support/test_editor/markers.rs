//! Lets tests refer to a place in a file by quoting it, instead of by line and column.
//!
//! A *snippet* is a piece of the file's text, in which `$0` marks a position:
//!
//! | Snippet | Range |
//! |---|---|
//! | `name = "or$0ders"` | The empty range after `or` |
//! | `name = "$0orders$0"` | The word `orders` |
//! | `name = "orders"` | The whole snippet |
//!
//! Methods that need a cursor use the start of the range.

use std::fs;

use serde_json::Value;

use super::{TestEditor, range};

const MARKER: &str = "$0";

/// The empty range at the start of a file.
pub const FILE_START: [u32; 4] = [0, 0, 0, 0];

/// A range that covers all of a file, by ending far beyond its last line.
pub const WHOLE_FILE: [u32; 4] = [0, 0, 9999, 0];

impl TestEditor {
    /// Finds the first occurrence of a snippet in an open document, or else in the file on disk.
    /// Returns its range as `[line, character, end_line, end_character]`.
    #[track_caller]
    pub fn locate(&self, file: &str, snippet: &str) -> [u32; 4] {
        let text = match self.documents.get(file) {
            Some(document) => document.text.clone(),
            None => fs::read_to_string(self.root.join(file)).unwrap(),
        };
        // Split off the text before the first marker, and the text that the range covers.
        let (before, marked) = match snippet.split(MARKER).collect::<Vec<_>>()[..] {
            [marked] => ("", marked),
            [before, _after] => (before, ""),
            [before, marked, _after] => (before, marked),
            _ => panic!("{snippet:?} has more than two markers"),
        };
        let Some(found) = text.find(&snippet.replace(MARKER, "")) else {
            panic!("{file} does not contain {snippet:?}");
        };
        let start = found + before.len();
        let (line, character) = self.encoding().find_position(&text, start);
        let (end_line, end_character) = self.encoding().find_position(&text, start + marked.len());
        [line, character, end_line, end_character]
    }

    /// Returns the LSP range of a snippet, for comparison with a response.
    #[track_caller]
    pub fn range_at(&self, file: &str, snippet: &str) -> Value {
        range(self.locate(file, snippet))
    }

    /// Builds the `TextDocumentPositionParams` for a cursor at a snippet.
    #[track_caller]
    pub fn params_at(&self, file: &str, snippet: &str) -> Value {
        let [line, character, ..] = self.locate(file, snippet);
        self.position_params(file, line, character)
    }

    /// Requests the hover at a snippet, and returns its Markdown and its range.
    #[track_caller]
    pub fn hover_at(&mut self, file: &str, snippet: &str) -> Option<(String, Value)> {
        let [line, character, ..] = self.locate(file, snippet);
        self.hover(file, line, character)
    }

    /// Requests the completions at a snippet.
    #[track_caller]
    pub fn complete_at(&mut self, file: &str, snippet: &str) -> Value {
        let [line, character, ..] = self.locate(file, snippet);
        self.complete(file, line, character)
    }

    /// Requests code actions of all kinds for the range of a snippet.
    #[track_caller]
    pub fn code_actions_at(&mut self, file: &str, snippet: &str) -> Vec<Value> {
        self.code_actions(file, self.locate(file, snippet), None)
    }

    /// Replaces the range of a snippet in an open document, and returns the new version.
    #[track_caller]
    pub fn edit_at(&mut self, file: &str, snippet: &str, text: &str) -> i64 {
        self.edit(file, &[(self.locate(file, snippet), text)])
    }

    /// Inserts text at the start of an open document, and returns the new version.
    pub fn prepend(&mut self, file: &str, text: &str) -> i64 {
        self.edit(file, &[(FILE_START, text)])
    }
}
