//! Which edit resolves a finding, and does its trial show no new harm?

mod aligned_edits;
pub(crate) mod allow_fix;
pub(crate) mod download_calls;
pub(crate) mod forget_fix;
pub(super) mod forget_obstacle;
pub(crate) mod generated_code;
pub(super) mod ignore_fix;
pub(crate) mod keep_fix;
pub(super) mod key_uses;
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
pub(crate) mod tag_reach;
pub(crate) mod trial;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Source, Span};
use gantrycd_identity::Mode;
use gantrycd_identity::comment::IGNORE_TRUE;
use gantrycd_inputs::config::{BlockRef, is_override};
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::CommentPosition;

use crate::model::{Edit, Finding, Fix, FixKind};
use allow_fix::allow_fix;
use download_calls::calls_download;

pub use aligned_edits::align_edits;

pub use state_doubts::{UnsoundState, describe_old_state};

/// The indentation before an offset. `None` if other text stands before it on its line.
pub(super) fn indent_before(source: &Source, offset: u32) -> Option<&str> {
    let indent = source.slice(source.line_start(offset)..offset);
    indent.trim().is_empty().then_some(indent)
}

/// Whether a new ignore comment or gantrycd tag in a block can have an effect.
fn takes_declarations(block: &BlockRef) -> bool {
    let path = &block.file.path;
    let name = path.file_name().and_then(|it| it.to_str());
    !block.is_opted_out() && is_editable(path) && name.is_some_and(|it| !is_override(it))
}

/// The fixes of a conflict, besides the one that its check attaches to the finding.
pub(super) fn conflict_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let cause = finding.conflict.as_ref().and_then(|it| it.causing_row());
    let restore = cause.and_then(|row| restore_fix::restore_fix(snapshot, row));
    restore
        .into_iter()
        .chain(allow_fix(snapshot, finding, &finding.location))
        .collect()
}

/// The comment that hides a conflict for one caller of a module.
pub(crate) fn call_fix(snapshot: &Snapshot, finding: &Finding, call: &Location) -> Option<Fix> {
    if finding.object().is_none() {
        return allow_fix(snapshot, finding, call);
    }
    if opt_out::has_correct_caller(snapshot, call) {
        return None;
    }
    ignore_comment_fix(snapshot, &snapshot.block_at(call)?)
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
    if !takes_declarations(block) || !opt_out::may_ignore(snapshot, block) {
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
