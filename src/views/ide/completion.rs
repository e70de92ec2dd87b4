//! The entry point for completion, which picks the completers that apply to a file.
//!
//! In Terraform and Terragrunt files, it completes gantrycd's own tags and comments, and the output
//! names of other stacks. General Terraform completion is left to other language servers. It also
//! covers `gantrycd.hcl`, the GitHub settings file and workflows.

mod allow_comment;
mod ignore_comment;
mod outputs;
mod tags;

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{WORKSPACE_FILE, is_editable};
use gantrycd_language::syntax::CursorContext;

use super::settings;

/// A completion item.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Completion {
    /// The label shown in the list, which the editor also filters on.
    pub name: String,
    /// Determines the item's icon.
    pub kind: CompletionKind,
    /// A short description shown after the name.
    pub detail: Option<String>,
    /// The item's documentation, in Markdown.
    pub documentation: String,
    /// The byte range to replace, which lies within one line.
    pub span: Span,
    /// The text to insert.
    pub new_text: String,
    /// An alternative to `new_text` with tab stops (`$1`), for editors that support snippets.
    pub snippet: Option<String>,
}

impl Completion {
    /// Creates an item that replaces `span` with `name`.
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
    /// A block type.
    Block,
    /// The name of a setting, tag or output.
    Key,
    /// A value, for example of a setting or a tag.
    Value,
    /// The name of a stack.
    Stack,
    /// A comment directive, such as `gantrycd-ls: allow`.
    Comment,
}

/// Returns the completions at byte `offset` of a file, best first.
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

/// Whether [`completion`] at `offset` may depend on stacks other than those that use the file. The
/// server can answer other completion requests while the workspace is still loading.
pub fn completes_from_other_stacks(snapshot: &Snapshot, path: &Path, offset: u32) -> bool {
    snapshot.file(snapshot.used_path(path)).is_none_or(|file| {
        path.ends_with(WORKSPACE_FILE)
            // The directory may turn out to be a stack once its state has been loaded.
            || snapshot.stacks_affected_by(path).is_empty()
            || tags::follows_realm_key(snapshot, file, offset)
            || outputs::find_states(snapshot, file, offset).is_some()
    })
}

/// Returns the span of the identifier that touches `offset`, which may be empty.
pub(super) fn name_at(text: &str, offset: u32) -> Option<Span> {
    let is_letter = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '-');
    let (before, after) = text.split_at_checked(offset as usize)?;
    let end = text.len() - after.trim_start_matches(is_letter).len();
    Some(Span::new(before.trim_end_matches(is_letter).len(), end))
}

/// If the comment at the cursor consists of a prefix of `directive`, returns the prefix's span.
fn find_typed_directive(file: &ConfigFile, offset: u32, directive: &str) -> Option<Span> {
    let source = file.source();
    let line = source.slice(source.line_start(offset)..offset);
    let typed = line.rsplit_once(['#', '/'])?.1.trim_start();
    if typed.is_empty() || !directive.starts_with(typed) {
        return None;
    }
    let comments = file.syntax()?.comments();
    let comment = comments.iter().find(|it| it.span.touches(offset))?;
    let is_last = source.slice(offset..comment.span.end).trim().is_empty();
    is_last.then(|| Span::new(offset as usize - typed.len(), offset as usize))
}

/// Returns the delimiters that would close the brackets open at the cursor, innermost first.
fn closers(cursor: &CursorContext) -> impl Iterator<Item = &'static str> {
    let brackets = cursor.open_brackets.iter().rev();
    brackets.map(|open| match open.bracket {
        b'(' => ")",
        b'[' => "]",
        _ => "\n}",
    })
}
