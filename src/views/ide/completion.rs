//! Completion: settings in `gantrycd.hcl`, gantrycd tags, comments and outputs elsewhere.

mod allow_comment;
mod heredoc;
mod ignore_comment;
mod outputs;
mod tags;

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::project::{WORKSPACE_FILE, is_editable};
use gantrycd_language::syntax::CursorContext;

use super::settings;

/// A completion item.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Completion {
    /// The text in the list, also used as filter.
    pub name: String,
    /// Its kind, which decides the icon.
    pub kind: CompletionKind,
    /// A few words behind the name.
    pub detail: Option<String>,
    /// Its documentation, in Markdown.
    pub documentation: String,
    /// The text that it replaces, on one line, in bytes of the file.
    pub span: Span,
    /// The new text.
    pub new_text: String,
    /// The new text with cursor stops (`$1`), for editors that support snippets.
    pub snippet: Option<String>,
}

impl Completion {
    /// An item that inserts its name.
    pub(super) fn new(name: &str, kind: CompletionKind, documentation: &str, span: Span) -> Self {
        Self {
            name: name.to_owned(),
            kind,
            detail: None,
            documentation: documentation.to_owned(),
            span,
            new_text: name.to_owned(),
            snippet: None,
        }
    }
}

/// The kind of a [`Completion`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CompletionKind {
    /// A block.
    Block,
    /// A setting or a tag.
    Key,
    /// The value of a setting or a tag.
    Value,
    /// The name of a stack.
    Stack,
    /// A comment.
    Comment,
}

/// The completions at byte `offset` of a file, the best first.
pub fn completion(snapshot: &Snapshot, path: &Path, offset: u32) -> Vec<Completion> {
    if let Some(file) = snapshot.settings_file(path) {
        return settings::complete(snapshot, file, offset);
    }
    if !is_editable(path) {
        return Vec::new();
    }
    let Some(file) = snapshot.file(snapshot.used_path(path)) else {
        return Vec::new();
    };
    if let Some(repository) = snapshot.github().of_file(path) {
        return super::github::complete(repository, file, offset);
    }
    let mut completions = tags::complete(snapshot, file, offset).unwrap_or_default();
    completions.extend(ignore_comment::complete(snapshot, file, offset));
    completions.extend(allow_comment::complete(file, offset));
    completions.extend(outputs::complete(snapshot, file, offset));
    completions
}

/// Whether [`completion`] needs more than the inputs of the stacks that use the file.
pub fn completes_from_other_stacks(snapshot: &Snapshot, path: &Path, offset: u32) -> bool {
    snapshot.file(snapshot.used_path(path)).is_none_or(|file| {
        path.ends_with(WORKSPACE_FILE)
            // A state that is not loaded yet can make a directory a stack.
            || snapshot.stacks_affected_by(path).is_empty()
            || tags::follows_realm_key(snapshot, file, offset)
            || outputs::find_states(snapshot, file, offset).is_some()
    })
}

/// The name that a cursor touches. It can be empty.
pub(super) fn name_at(text: &str, offset: u32) -> Option<Span> {
    let is_letter = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '-');
    let (before, after) = text.split_at_checked(offset as usize)?;
    let end = text.len() - after.trim_start_matches(is_letter).len();
    Some(Span::new(before.trim_end_matches(is_letter).len(), end))
}

/// The texts that close the open brackets around a cursor, the innermost first.
fn closers(cursor: &CursorContext) -> impl Iterator<Item = &'static str> {
    let brackets = cursor.open_brackets.iter().rev();
    brackets.map(|open| match open.bracket {
        b'(' => ")",
        b'[' => "]",
        _ => "\n}",
    })
}
