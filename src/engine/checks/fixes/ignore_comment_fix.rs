//! Writes or removes the comment that opts a block out of its identity.
//!
//! ```hcl
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "logs" { bucket = "shop-logs" }
//! ```
//!
//! The block is then no duplicate of the bucket in another stack. Its apply does not change.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::Mode;
use gantrycd_identity::comment::IGNORE_TRUE;
use gantrycd_inputs::config::BlockRef;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::CommentPosition;

use super::download_calls::calls_download;
use super::{indent_before, opt_out, takes_declarations};
use crate::model::{Finding, Fix};

/// Adds an ignore comment to the block with the finding.
pub(crate) fn ignore_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let block = snapshot.block_at(&finding.location);
    block
        .and_then(|it| ignore_comment_fix(snapshot, &it))
        .into_iter()
        .collect()
}

/// Adds an ignore comment above a block and above its other comments. `None` if the block is
/// already ignored, if the file is not editable or is an override file, if the block does not
/// start its line, or if the comment would hide harm.
pub fn ignore_comment_fix(snapshot: &Snapshot, block: &BlockRef) -> Option<Fix> {
    if !takes_declarations(block) || !opt_out::may_ignore(snapshot, block) {
        return None;
    }
    let title = describe_ignore_fix(snapshot, block)?;
    let file = &block.file;
    let block = block.block();
    let syntax = file.syntax()?;
    let source = file.source();
    let indent = indent_before(source, block.span.start)?;
    let first_line = syntax
        .comments_near(block.span.start)
        .into_iter()
        .filter(|comment| comment.position == CommentPosition::Above(block.id))
        .map(|comment| comment.span.start)
        .chain([block.span.start])
        .map(|offset| source.line_start(offset))
        .min()?;
    let insert_at = Location::new(&file.path, Span::empty_at(first_line as usize));
    let comment = format!("{indent}# {IGNORE_TRUE}{}", source.line_ending());
    Some(Fix::replacing(title, insert_at, &comment))
}

/// The title of the fix. `None` for a block at which an ignore comment has no effect.
fn describe_ignore_fix(snapshot: &Snapshot, block: &BlockRef) -> Option<String> {
    if let Some((mode, resource_type, name)) = block.resource() {
        let data = if mode == Mode::Data { "data." } else { "" };
        return Some(format!(
            "Ignore {data}{resource_type}.{name} with a comment"
        ));
    }
    calls_download(snapshot, block).then(|| {
        format!(
            "Ignore duplicates for all resources in {}",
            describe_call(block)
        )
    })
}

/// Names a call: `module.app`, or the words for the source of a unit.
pub(crate) fn describe_call(call: &BlockRef) -> String {
    let header = call.block();
    match header.label() {
        Some(name) if header.keyword == "module" => format!("module.{name}"),
        _ => "this unit's module".to_owned(),
    }
}

/// Removes an ignore comment. Other text in the same comment stays. A line that becomes empty is
/// removed, too.
pub(crate) fn remove_comment_fix(snapshot: &Snapshot, location: &Location) -> Option<Fix> {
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
    let before = &text[line_start..span.start];
    let after = &text[span.end..line_end];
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
