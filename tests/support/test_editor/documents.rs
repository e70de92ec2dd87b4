//! Opens, edits, saves and closes documents in the test editor, without waiting for the server.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;

use serde_json::{Value, json};

use super::TestEditor;
use super::positions::{Encoding, range};

/// A file that is open in the editor.
pub(super) struct Document {
    pub version: i64,
    pub text: String,
    pub encoding: Encoding,
    /// The text that the document was opened with, followed by each text written to its file since.
    pub saved_texts: Vec<String>,
    /// The texts of the older versions for which the server may still send diagnostics.
    pub older_texts: BTreeMap<i64, String>,
}

impl TestEditor {
    /// Opens a file with its saved text, as version 1.
    pub fn open(&mut self, file: &str) {
        self.open_with(file, &fs::read_to_string(self.root.join(file)).unwrap());
    }

    /// Opens a file with this text, as version 1.
    pub fn open_with(&mut self, file: &str, text: &str) {
        self.open_version(file, 1, text);
    }

    pub fn open_version(&mut self, file: &str, version: i64, text: &str) {
        let document = Document {
            version,
            text: text.to_owned(),
            encoding: self.encoding(),
            saved_texts: vec![text.to_owned()],
            older_texts: BTreeMap::new(),
        };
        self.documents.insert(file.to_owned(), document);
        // Version numbers start over, so the one from an earlier session no longer applies.
        if let Some(diagnostics) = self.diagnostics.get_mut(file) {
            diagnostics.version = None;
        }
        self.send_open(&self.uri(file), version, text);
        self.pull_file(file);
    }

    /// Returns the position encoding that the server chose during initialization.
    pub(super) fn encoding(&self) -> Encoding {
        match self.server_capabilities["positionEncoding"].as_str() {
            Some("utf-8") => Encoding::Utf8,
            _ => Encoding::Utf16,
        }
    }

    /// Sends `didOpen` for an arbitrary URI, without tracking the document in the editor.
    pub fn send_open(&mut self, uri: &str, version: i64, text: &str) {
        let item =
            json!({ "uri": uri, "languageId": "terraform", "version": version, "text": text });
        self.notify("textDocument/didOpen", json!({ "textDocument": item }));
    }

    pub fn close(&mut self, file: &str) {
        self.documents.remove(file);
        self.notify("textDocument/didClose", self.document_params(file));
        // Closing discards unsaved edits, which can affect other files. The server doesn't ask for
        // a diagnostic refresh after changes that the editor made itself, so pull them now.
        self.pull_workspace();
    }

    /// Writes an open document's text to disk, and sends `didSave`.
    pub fn save(&mut self, file: &str) {
        let path = self.root.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, self.text(file)).unwrap();
        self.notify("textDocument/didSave", self.document_params(file));
    }

    /// Returns the path, version and text of each open document.
    pub fn documents(&self) -> impl Iterator<Item = (&str, i64, &str)> {
        let documents = self.documents.iter();
        documents.map(|(file, document)| (&**file, document.version, &*document.text))
    }

    /// Returns an open document's current text, including unsaved edits.
    pub fn text(&self, file: &str) -> &str {
        &self.documents[file].text
    }

    /// Replaces the first occurrence of `old` in a file, opening the file if necessary.
    #[track_caller]
    pub fn replace(&mut self, file: &str, old: &str, new: &str) {
        if !self.documents.contains_key(file) {
            self.open(file);
        }
        let Some(start) = self.text(file).find(old) else {
            panic!("{file} does not contain {old:?}");
        };
        self.replace_bytes(file, start..start + old.len(), new);
    }

    /// Replaces the whole text of an open document.
    pub fn set_text(&mut self, file: &str, text: &str) {
        self.replace_bytes(file, 0..self.text(file).len(), text);
    }

    /// Replaces a byte range in an open document, and returns the new version.
    pub fn replace_bytes(&mut self, file: &str, bytes: Range<usize>, text: &str) -> i64 {
        let (line, character) = self.find_position(file, bytes.start);
        let (end_line, end_character) = self.find_position(file, bytes.end);
        self.edit(file, &[([line, character, end_line, end_character], text)])
    }

    /// Applies several edits in one `didChange` notification, and returns the new version. Each
    /// range is `[line, character, end_line, end_character]`.
    pub fn edit(&mut self, file: &str, edits: &[([u32; 4], &str)]) -> i64 {
        let document = self
            .documents
            .get_mut(file)
            .expect("the file should be open");
        document
            .older_texts
            .insert(document.version, document.text.clone());
        document.version += 1;
        let version = document.version;
        let mut changes = Vec::new();
        for (at, text) in edits {
            let range = range(*at);
            let find_byte = |side| {
                let byte = document.encoding.find_byte(&document.text, &range[side]);
                // As LSP specifies, a position past the end of a line is clamped to it.
                byte.unwrap_or_else(|nearest| nearest)
            };
            let bytes = find_byte("start")..find_byte("end");
            document.text.replace_range(bytes, text);
            changes.push(json!({ "range": range, "text": text }));
        }
        self.send_changes(&self.uri(file), version, changes.into());
        self.pull_file(file);
        version
    }

    /// Sends an edit that may be invalid. The editor's own text and version do not change.
    pub fn send_edit(&mut self, file: &str, version: i64, at: [u32; 4], text: &str) {
        let changes = json!([{ "range": range(at), "text": text }]);
        self.send_changes(&self.uri(file), version, changes);
    }

    /// Like [`Self::send_edit`], but for an arbitrary URI and raw `contentChanges`.
    pub fn send_changes(&mut self, uri: &str, version: i64, changes: Value) {
        let document = json!({ "uri": uri, "version": version });
        let params = json!({ "textDocument": document, "contentChanges": changes });
        self.notify("textDocument/didChange", params);
    }

    /// Converts a byte offset in an open document to a line and character.
    pub fn find_position(&self, file: &str, byte: usize) -> (u32, u32) {
        let document = &self.documents[file];
        document.encoding.find_position(&document.text, byte)
    }

    /// Builds the parameters for a message that only identifies a document.
    pub fn document_params(&self, file: &str) -> Value {
        json!({ "textDocument": { "uri": self.uri(file) } })
    }
}
