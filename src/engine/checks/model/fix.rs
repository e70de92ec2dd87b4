//! Quick fixes and the text edits they consist of, such as adding a `removed` block or putting
//! quotes around `null`.
//!
//! A fix can edit several files. Before it is offered, `FixValidator` checks that it doesn't make
//! the next apply any more destructive.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::is_ignored_by_git;
use gantrycd_base::text::{Span, with_unix_line_ends};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_inputs::settings::SettingsFix;
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

/// A quick fix that the user can apply to resolve a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fix {
    /// Tells the user what the fix does.
    pub title: String,
    /// The edits to apply, which must not overlap.
    pub edits: Vec<Edit>,
    /// Whether the fix preserves the user's intent, and can therefore be applied without asking.
    pub is_safe: bool,
    pub kind: FixKind,
}

/// Determines how a fix is validated before it is offered.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub enum FixKind {
    /// The fix changes code, and must not introduce a destructive or breaking change.
    #[default]
    Code,
    /// The fix only adds a comment, so it needs no validation.
    Comment,
    /// Like `Code`, but the fix must also complete the move from the first stack to the second.
    Move([StackId; 2]),
}

impl Fix {
    /// Creates a fix that isn't marked as [safe](Self::is_safe).
    pub fn new(title: impl Into<String>, edits: Vec<Edit>) -> Self {
        Self {
            title: title.into(),
            edits,
            is_safe: false,
            kind: FixKind::Code,
        }
    }

    pub(crate) fn with_kind(self, kind: FixKind) -> Self {
        Self { kind, ..self }
    }

    /// Creates a fix that replaces the text at one location.
    pub(crate) fn replacing(title: impl Into<String>, location: Location, text: &str) -> Self {
        Self::new(title, vec![Edit::new(location, text)])
    }

    pub(crate) fn safe_if(self, is_safe: bool) -> Self {
        Self { is_safe, ..self }
    }

    /// Whether the fix's edits will persist: no tool overwrites the edited files, and any `moved`,
    /// `removed` or `import` block goes into a file that Git doesn't ignore.
    pub fn is_lasting(&self, snapshot: &Snapshot) -> bool {
        self.edits.iter().all(|edit| {
            let path = &edit.location.path;
            is_editable(path)
                && snapshot.generator(path).is_none()
                && !snapshot.is_generated_in_memory(path)
                // The fix may come from a cached finding that predates a change to `.gitignore`.
                && !(edit.adds_refactoring()
                    && is_ignored_by_git(snapshot.top_directory_of(path), path))
        })
    }

    /// Whether the fix writes or changes a `moved`, `removed` or `import` block.
    pub fn changes_state(&self) -> bool {
        (self.edits.iter()).any(|edit| edit.adds_refactoring() || edit.prevents_destruction())
    }

    pub(crate) fn in_settings(path: &Arc<Path>, fix: SettingsFix) -> Self {
        Self::replacing(fix.title, Location::new(path, fix.span), &fix.new_text)
            .safe_if(fix.is_safe)
    }

    /// Maps the fix onto the user's checkout when the analysis ran on the branch merged with its
    /// base. Returns `None` if the fix edits text that only exists on the base branch.
    pub fn to_checkout(&self, snapshot: &Snapshot) -> Option<Self> {
        let mut fix = self.clone();
        for edit in fix
            .edits
            .iter_mut()
            .filter(|it| snapshot.is_merged(&it.location.path))
        {
            edit.location.span = snapshot.span_in_checkout(&edit.location)?;
            let line_end = snapshot
                .checkout()
                .source(&edit.location.path)?
                .line_ending();
            edit.new_text = with_unix_line_ends(&edit.new_text).replace('\n', line_end);
        }
        Some(fix)
    }

    /// If several stacks use the first edited file, appends their number to the title.
    pub fn with_stack_count(mut self, snapshot: &Snapshot) -> Self {
        let edit = self.edits.first();
        let file = edit.and_then(|it| snapshot.file(&it.location.path));
        let stacks = file.map_or(0, |file| snapshot.stacks_of(file).len());
        match stacks {
            0 | 1 => {}
            2 => self.title += " in both stacks that use it",
            _ => self.title += &format!(" in all {stacks} stacks that use it"),
        }
        self
    }
}

/// A replacement of one range of text in a file.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Edit {
    /// The text to replace. An empty span makes the edit an insertion.
    pub location: Location,
    pub new_text: String,
}

impl Edit {
    /// Whether the edit adds a `removed` block with `destroy = false`, or sets that value in an
    /// existing one. The edited file should be saved first, because until then an apply would
    /// destroy the object.
    pub fn prevents_destruction(&self) -> bool {
        self.new_text.contains("destroy = false") || self.new_text == "false"
    }

    pub fn new(location: Location, new_text: impl Into<String>) -> Self {
        Self {
            location,
            new_text: new_text.into(),
        }
    }

    /// Applies `edits` to the contents of a single file. Returns `None` if they overlap or are out
    /// of range.
    pub fn apply_all(bytes: &[u8], mut edits: Vec<&Self>) -> Option<Vec<u8>> {
        edits.sort_by_key(|it| it.location.span);
        let mut out = Vec::with_capacity(bytes.len());
        let mut at = 0;
        for edit in edits {
            let range = edit.location.span.range();
            out.extend_from_slice(bytes.get(at..range.start)?);
            out.extend_from_slice(edit.new_text.as_bytes());
            at = range.end;
        }
        out.extend_from_slice(bytes.get(at..)?);
        Some(out)
    }

    fn adds_refactoring(&self) -> bool {
        self.new_text
            .lines()
            .any(|line| matches!(line, "moved {" | "removed {" | "import {"))
    }

    pub(crate) fn in_file(file: &ConfigFile, span: Span, new_text: impl Into<String>) -> Self {
        Self::new(Location::new(&file.path, span), new_text)
    }
}
