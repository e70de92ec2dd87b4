//! Quick fixes that add or remove the ignore comment, which opts a resource out of having an
//! identity (the ID that matches it with resources in other stacks).
//!
//! ```hcl
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_s3_bucket" "logs" { bucket = "shop-logs" }
//! ```
//!
//! With the comment, this bucket is no longer reported as a duplicate of the one in another stack.
//! What Terraform does on apply stays the same, so the comment isn't offered where it would hide a
//! destructive change.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::Mode;
use gantrycd_identity::comment::IGNORE_TRUE;
use gantrycd_inputs::config::BlockRef;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::CommentPosition;

use super::download_calls::calls_downloaded_module;
use super::{can_add_identity_declaration, indent_before, opt_out};
use crate::model::{Finding, Fix};

/// Returns the fix, if there is one, that adds an ignore comment to the block containing `finding`.
pub(crate) fn ignore_fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let block = snapshot.block_at(&finding.location);
    block
        .and_then(|it| ignore_comment_fix(snapshot, &it))
        .into_iter()
        .collect()
}

/// Builds a fix that inserts an ignore comment above a block, before any comments already there.
///
/// Returns `None` if:
///
/// - the block is already ignored, or the comment would have no effect on it
/// - the file isn't editable, is an override file, or doesn't use native HCL syntax
/// - other code precedes the block on its first line
/// - the comment would hide a breaking change
pub fn ignore_comment_fix(snapshot: &Snapshot, block: &BlockRef) -> Option<Fix> {
    if !can_add_identity_declaration(block) || !opt_out::may_ignore(snapshot, block) {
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

/// Whether a fix does nothing but insert ignore comments.
pub(crate) fn is_ignore_fix(fix: &Fix) -> bool {
    let mut texts = fix.edits.iter().map(|edit| edit.new_text.trim());
    texts.all(|text| text.strip_prefix("# ") == Some(IGNORE_TRUE))
}

/// Returns the fix's title, or `None` if an ignore comment has no effect on this kind of block.
fn describe_ignore_fix(snapshot: &Snapshot, block: &BlockRef) -> Option<String> {
    if let Some((mode, resource_type, name)) = block.resource() {
        let data = if mode == Mode::Data { "data." } else { "" };
        return Some(format!(
            "Ignore {data}{resource_type}.{name} with a comment"
        ));
    }
    calls_downloaded_module(snapshot, block).then(|| {
        format!(
            "Ignore duplicates for all resources in {}",
            describe_call(block)
        )
    })
}

/// Names a module call in a message: `module.app` for a `module` block, or "this unit's module" for
/// a Terragrunt block.
pub(crate) fn describe_call(call: &BlockRef) -> String {
    let header = call.block();
    match header.label() {
        Some(name) if header.keyword == "module" => format!("module.{name}"),
        _ => "this unit's module".to_owned(),
    }
}

/// Builds a fix that removes an ignore directive. Any other text in the same comment is kept, and
/// the whole line is deleted if nothing else is left on it.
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
        // More text follows on this line, so keep the space before the removed part and drop the
        // space after it.
        span.end = line_end - after.trim_start_matches([' ', '\t']).len();
    } else if !before.trim().is_empty() {
        span.start = line_start + before.trim_end().len();
    }
    let removed = Location::new(&location.path, Span::new(span.start, span.end));
    let is_allow = source.slice(location.span).starts_with("gantrycd-ls");
    let name = if is_allow { "`allow`" } else { "ignore" };
    Some(Fix::replacing(
        format!("Remove the {name} comment"),
        removed,
        "",
    ))
}
