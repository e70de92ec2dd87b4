//! Tracks the diagnostics that the test editor shows, and formats them for assertions.
//!
//! With `EditorBuilder::check_ranges`, it also asserts that each diagnostic points at the right
//! code in the document version that it was sent for, which catches stale ranges.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use serde_json::Value;

use super::documents::Document;
use super::positions::{Encoding, format_range, relative_path};
use super::{FileEvents, TestEditor};

/// The diagnostics most recently received for one file.
#[derive(Clone, Default, Debug)]
pub struct FileDiagnostics {
    /// The document version that they apply to, or `None` for the file on disk.
    pub version: Option<i64>,
    pub list: Vec<Value>,
    /// How many times the file's diagnostics have been updated.
    pub update_count: usize,
    root: PathBuf,
}

/// Writes one line per diagnostic, such as `error malformed-realm 21:44-21:58`, followed by an
/// indented line for each related location. Ranges are zero-based, as in LSP.
impl fmt::Display for FileDiagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for diagnostic in &self.list {
            let range = format_range(&diagnostic["range"]);
            writeln!(f, "  {} {range}", describe_kind(diagnostic))?;
            for related in diagnostic["relatedInformation"]
                .as_array()
                .into_iter()
                .flatten()
            {
                let location = &related["location"];
                let file = relative_path(&self.root, &location["uri"]);
                writeln!(f, "    {file} {}", format_range(&location["range"]))?;
            }
        }
        Ok(())
    }
}

impl TestEditor {
    /// Returns a file's diagnostics as `LINE SEVERITY CODE`, with lines counted from 1.
    pub fn problems(&mut self, file: &str) -> Vec<String> {
        self.diagnostics(file).list.iter().map(describe).collect()
    }

    /// Returns the diagnostics of all files as `FILE:LINE SEVERITY CODE: MESSAGE`.
    pub fn all_problems(&mut self) -> Vec<String> {
        let mut problems = Vec::new();
        for (file, diagnostics) in self.all_diagnostics() {
            for diagnostic in &diagnostics.list {
                let message = diagnostic["message"].as_str().unwrap();
                problems.push(format!("{file}:{}: {message}", describe(diagnostic)));
            }
        }
        problems
    }

    /// Returns a file's diagnostics. `file` is a path relative to the root, or a full URI for a
    /// file outside it.
    pub fn diagnostics(&mut self, file: &str) -> &FileDiagnostics {
        self.settle();
        self.diagnostics.entry(file.to_owned()).or_default()
    }

    /// Returns the diagnostics of every file that has any.
    pub fn all_diagnostics(&mut self) -> BTreeMap<&str, &FileDiagnostics> {
        self.settle();
        self.diagnostics
            .iter()
            .filter(|(_, diagnostics)| !diagnostics.list.is_empty())
            .map(|(file, diagnostics)| (&**file, diagnostics))
            .collect()
    }

    /// Lists every file that has diagnostics, each followed by its [`FileDiagnostics`].
    pub fn format_diagnostics(&mut self) -> String {
        let files = self.all_diagnostics().into_iter();
        files
            .map(|(file, list)| format!("{file}\n{list}"))
            .collect()
    }

    /// Asserts that [`Self::format_diagnostics`] returns `expected`. With the real file watcher,
    /// this waits until it does.
    #[track_caller]
    pub fn expect_diagnostics(&mut self, expected: &str) {
        if self.options.file_events == FileEvents::RealWatcher {
            let condition = format!("the diagnostics are:\n{expected}");
            self.wait_until(&condition, |editor| editor.format_diagnostics() == expected);
        } else {
            assert_eq!(self.format_diagnostics(), expected);
        }
    }

    /// Handles a `textDocument/publishDiagnostics` notification.
    pub(super) fn handle_diagnostics(&mut self, params: &Value) {
        assert!(
            !self.options.pulls_diagnostics,
            "the server pushed diagnostics to an editor that pulls them: {params}"
        );
        let file = relative_path(&self.root, &params["uri"]);
        self.store_diagnostics(&file, params["version"].as_i64(), &params["diagnostics"]);
    }

    /// Replaces a file's diagnostics, whether they were pushed or pulled.
    pub(super) fn store_diagnostics(&mut self, file: &str, version: Option<i64>, list: &Value) {
        let list = list.as_array().expect("diagnostics are a list");
        let stored = self.diagnostics.entry(file.to_owned()).or_default();
        if self.options.checks_ranges
            && let Some(document) = self.documents.get_mut(file)
        {
            // Versions must never go backward, or be ahead of the document.
            assert!(
                version >= stored.version && version <= Some(document.version),
                "{file}: got version {version:?} after {:?}, with the document at version {}",
                stored.version,
                document.version
            );
            if let Some(version) = version {
                document.older_texts.retain(|older, _| *older >= version);
                assert!(
                    matches_version(list, document, version),
                    "{file}@{version}: {list:?} doesn't match the text"
                );
            }
        }
        *stored = FileDiagnostics {
            version,
            list: list.clone(),
            update_count: stored.update_count + 1,
            root: self.root.clone(),
        };
    }
}

/// Formats a diagnostic as `LINE SEVERITY CODE`.
fn describe(diagnostic: &Value) -> String {
    let line = diagnostic["range"]["start"]["line"].as_u64().unwrap() + 1;
    format!("{line} {}", describe_kind(diagnostic))
}

/// Formats a diagnostic as `SEVERITY CODE`. LSP numbers the severities from 1.
fn describe_kind(diagnostic: &Value) -> String {
    let severities = ["error", "warning", "information", "hint"];
    let severity = severities[diagnostic["severity"].as_u64().unwrap() as usize - 1];
    format!("{severity} {}", diagnostic["code"].as_str().unwrap())
}

/// Whether all diagnostics match the text of a document version. If that version had no unsaved
/// changes, they may instead match any text that was written to disk later, because the server then
/// analyzes the file on disk.
fn matches_version(list: &[Value], document: &Document, version: i64) -> bool {
    let text = if version == document.version {
        &document.text
    } else {
        &document.older_texts[&version]
    };
    let all_match = |text: &String| {
        list.iter()
            .all(|it| matches_text(it, text, document.encoding))
    };
    let saved = document.saved_texts.iter();
    let mut saved_since = saved.skip_while(|it| it.lines().ne(text.lines()));
    all_match(text) || saved_since.any(all_match)
}

/// Whether a diagnostic was plausibly computed from this text: its range must exist, and must
/// cover the kind of HCL that the message is about.
fn matches_text(diagnostic: &Value, text: &str, encoding: Encoding) -> bool {
    let range = &diagnostic["range"];
    let start = encoding.find_byte(text, &range["start"]);
    let end = encoding.find_byte(text, &range["end"]);
    let (Ok(start), Ok(end)) = (start, end) else {
        return false;
    };
    let Some(covered) = text.get(start..end) else {
        return false;
    };
    let message = diagnostic["message"].as_str().unwrap_or_default();
    match diagnostic["code"].as_str() {
        Some("malformed-realm") => {
            // The message quotes the realm, so the range must cover the same string. That can only
            // be compared if the source has no escapes or template syntax.
            let is_literal =
                message.starts_with("The realm \"") && !covered.contains(['\\', '$', '%']);
            // The range of an empty realm includes the quotes.
            !is_literal || covered == "\"\"" || message.contains(&format!("{covered:?}"))
        }
        Some("duplicate-identity" | "duplicate-in-stack" | "declaration-does-not-reach") => {
            // These are normally reported at a block header.
            let blocks = ["resource", "module", "removed", "import"];
            // A breaking change (which has a `headline`) or a new problem is reported at the edit
            // that causes it, which can be anywhere.
            let is_at_edit = diagnostic["data"]["headline"].is_string()
                || diagnostic
                    .to_string()
                    .contains("the edit causes the problem");
            // A finding about a deleted block is reported at the backend, on the first line, or
            // where the block used to be.
            let is_deleted = ["is no longer in the configuration", "no longer exists"]
                .iter()
                .any(|words| message.contains(words));
            let is_at_deletion =
                is_deleted && (range["start"]["character"] == 0 || covered.starts_with("backend"));
            is_at_edit || is_at_deletion || blocks.iter().any(|it| covered.starts_with(it))
        }
        // For other codes, it is enough that the range exists.
        _ => true,
    }
}
