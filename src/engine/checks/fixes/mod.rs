//! Quick fixes: edits that resolve a finding.

mod aligned_edits;
pub(crate) mod forget_fix;
pub(super) mod forget_obstacle;
pub(super) mod ignore_fix;
pub(crate) mod keep_fix;
pub(super) mod key_uses;
mod lister;
pub(super) mod move_fix;
pub(super) mod object_editor;
pub(super) mod opt_out;
mod outdated_blocks;
pub(super) mod output_fix;
pub(super) mod read_fix;
pub(super) mod realm_fix;
pub(super) mod restore_fix;
pub mod scope_fix;
mod state_doubts;
pub(crate) mod tag_fix;
pub(crate) mod trial;

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::is_ignored_by_git;
use gantrycd_base::text::{Source, Span};
use gantrycd_claims::RowRef;
use gantrycd_identity::Mode;
use gantrycd_identity::comment::IGNORE_TRUE;
use gantrycd_inputs::config::{BlockRef, ConfigFile, is_override};
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_inputs::settings::SettingsFix;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::CommentPosition;
use serde::{Deserialize, Serialize};

use super::Finding;
use super::allow::allow_fix;
use super::calls_download;

pub use aligned_edits::align_edits;
pub use lister::{FixLister, list_fixes};
pub use state_doubts::{UnsoundState, describe_old_state};

/// A change that a user can apply.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Fix {
    /// What the fix does.
    pub title: String,
    /// The edits. They do not overlap.
    pub edits: Vec<Edit>,
    /// Whether the fix keeps the meaning that the user intended, so that it can be applied without
    /// asking.
    pub is_safe: bool,
    pub kind: FixKind,
}

/// Decides what the trial of a fix must show.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub enum FixKind {
    /// It must do no new harm.
    #[default]
    Code,
    /// It only adds a comment, so it needs no trial.
    Comment,
    /// It must also finish the move from one stack to another.
    Move([StackId; 2]),
    /// It must also keep the object of a row.
    Restore(RowRef),
}

impl Fix {
    /// A fix that is not [safe](Self::is_safe).
    pub fn new(title: impl Into<String>, edits: Vec<Edit>) -> Self {
        Self {
            title: title.into(),
            edits,
            is_safe: false,
            kind: FixKind::Code,
        }
    }

    pub(super) fn with_kind(self, kind: FixKind) -> Self {
        Self { kind, ..self }
    }

    /// Like [`Self::new`], with a single edit.
    pub(super) fn replacing(title: impl Into<String>, location: Location, text: &str) -> Self {
        Self::new(title, vec![Edit::new(location, text)])
    }

    pub(super) fn safe_if(self, is_safe: bool) -> Self {
        Self { is_safe, ..self }
    }

    /// Whether the fix edits only files that no tool overwrites, and a commit gets its blocks.
    pub fn is_lasting(&self, snapshot: &Snapshot) -> bool {
        self.edits.iter().all(|edit| {
            let path = &edit.location.path;
            is_editable(path)
                && snapshot.generator(path).is_none()
                && !snapshot.is_generated_in_memory(path)
                // A cached finding can have a fix from before an edit of `.gitignore`.
                && !(edit.adds_refactoring() && is_ignored_by_git(snapshot.top_of(path), path))
        })
    }

    pub(super) fn in_settings(path: &Arc<Path>, fix: SettingsFix) -> Self {
        Self::replacing(fix.title, Location::new(path, fix.span), &fix.new_text)
            .safe_if(fix.is_safe)
    }

    /// Adds to the title how many stacks use the edited file, if there are several.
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

/// Replaces one piece of text.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Edit {
    /// The old text. An empty span inserts.
    pub location: Location,
    /// The new text.
    pub new_text: String,
}

impl Edit {
    pub fn new(location: Location, new_text: impl Into<String>) -> Self {
        Self {
            location,
            new_text: new_text.into(),
        }
    }

    /// Applies the edits of one file. `None` if they overlap or are out of range.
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
        let mut lines = self.new_text.lines();
        lines.any(|line| matches!(line, "moved {" | "removed {" | "import {"))
    }

    fn in_file(file: &ConfigFile, span: Span, new_text: impl Into<String>) -> Self {
        Self::new(Location::new(&file.path, span), new_text)
    }
}

/// The indentation before an offset. `None` if other text stands before it on its line.
pub(super) fn indent_before(source: &Source, offset: u32) -> Option<&str> {
    let indent = source.slice(source.line_start(offset)..offset);
    indent.trim().is_empty().then_some(indent)
}

/// Whether a new ignore comment or gantrycd tag in a block can have an effect, and hides no harm.
fn takes_declarations(snapshot: &Snapshot, block: &BlockRef) -> bool {
    let path = &block.file.path;
    let name = path.file_name().and_then(|it| it.to_str());
    !block.is_opted_out()
        && is_editable(path)
        && name.is_some_and(|it| !is_override(it))
        && opt_out::may_opt_out(snapshot, block)
}

/// The fixes of a conflict, besides the one that its check attaches to the finding.
pub(super) fn conflict_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let cause = finding.conflict.as_ref().and_then(|it| it.causing_row());
    let restore = cause.and_then(|row| restore_fix::restore_fix(snapshot, row));
    restore
        .into_iter()
        .chain(allow_fix(snapshot, finding))
        .collect()
}

/// Adds an ignore comment to the block with the finding.
pub(super) fn ignore_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let block = snapshot.block_at(&finding.location);
    Vec::from_iter(block.and_then(|it| ignore_comment_fix(snapshot, &it)))
}

/// Adds an ignore comment above a block and above its other comments. `None` if the block is
/// already ignored, if the file is not editable or is an override file, if the block does not
/// start its line, or if the comment would hide harm.
pub fn ignore_comment_fix(snapshot: &Snapshot, block: &BlockRef) -> Option<Fix> {
    if !takes_declarations(snapshot, block) {
        return None;
    }
    let title = describe_ignore_fix(snapshot, block)?;
    let (file, block) = (&block.file, block.block());
    let syntax = file.syntax()?;
    let source = file.source();
    let indent = indent_before(source, block.span.start)?;
    let comments = syntax.comments_near(block.span.start).into_iter();
    let first_line = comments
        .filter(|comment| comment.position == CommentPosition::Above(block.id))
        .map(|comment| comment.span.start)
        .chain([block.span.start])
        .map(|offset| source.line_start(offset))
        .min()?;
    let insert_at = Location::new(&file.path, Span::empty_at(first_line as usize));
    let comment = format!("{indent}# {IGNORE_TRUE}{}", source.line_ending());
    Some(Fix::replacing(title, insert_at, &comment))
}

/// `None` for a block at which an ignore comment has no effect.
fn describe_ignore_fix(snapshot: &Snapshot, block: &BlockRef) -> Option<String> {
    if let Some((mode, resource_type, name)) = block.resource() {
        let data = if mode == Mode::Data { "data." } else { "" };
        return Some(format!(
            "Ignore {data}{resource_type}.{name} with a comment"
        ));
    }
    calls_download(snapshot, block).then(|| {
        format!(
            "Ignore the duplicates of all resources in {}",
            describe_call(block)
        )
    })
}

/// `module.app`, or the words for the source of a unit.
pub(super) fn describe_call(call: &BlockRef) -> String {
    let header = call.block();
    match header.label().filter(|_| header.keyword == "module") {
        Some(name) => format!("module.{name}"),
        None => "the module of this unit".to_owned(),
    }
}

/// Removes an ignore comment. Other text in the same comment stays. A line that becomes empty is
/// removed, too.
pub(super) fn remove_comment_fix(snapshot: &Snapshot, location: &Location) -> Option<Fix> {
    let file = snapshot.file(&location.path)?;
    let comments = file.syntax()?.comments_near(location.span.start);
    let comment = comments.iter().find(|it| it.span.contains(location.span))?;
    let comment = comment.span.range();
    let source = file.source();
    let text = source.text();
    let mut span = location.span.range();
    let is_only_markers = |text: &str| text.trim().trim_matches(['#', '/', '*']).trim().is_empty();
    if is_only_markers(&text[comment.start..span.start])
        && is_only_markers(&text[span.end..comment.end])
    {
        span = comment;
    }
    let line_start = source.line_start(span.start as u32) as usize;
    let rest_of_line = text[span.end..].split_inclusive('\n').next();
    let line_end = span.end + rest_of_line.map_or(0, str::len);
    let (before, after) = (&text[line_start..span.start], &text[span.end..line_end]);
    if is_only_markers(before) && after.trim().is_empty() && !before.contains("/*") {
        span = line_start..line_end;
    } else if !after.trim().is_empty() {
        // Code follows: keep the space before the comment, and remove the one after it.
        span.end = line_end - after.trim_start_matches([' ', '\t']).len();
    } else if !before.trim().is_empty() {
        span.start = line_start + before.trim_end().len();
    }
    let removed = Location::new(&location.path, Span::new(span.start, span.end));
    Some(Fix::replacing("Remove the ignore comment", removed, ""))
}
