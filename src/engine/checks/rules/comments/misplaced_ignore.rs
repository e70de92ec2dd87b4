//! An ignore comment is placed where it has no effect.
//!
//! The comment isn't attached to a `resource` or `data` block, so the resource is still compared
//! with other stacks. On a `module` block, it only works for
//! [downloaded modules](../reference/identity.md#downloaded-modules).
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! # gantrycd:resource-identity: ignore=true
//!   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ misplaced-ignore: it isn't attached to a `resource` or `data` block
//!
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//! }
//! ```
//!
//! # Fixed
//!
//! Put the comment immediately above the resource, at the end of its first line, or directly in its
//! body:
//!
//! ```hcl
//! #- main.tf
//! # gantrycd:resource-identity: ignore=true
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//! }
//! ```

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_identity::comment::IgnoreDirective;
use gantrycd_inputs::config::{BlockRef, ConfigFile, IgnoreComment, is_override};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::CommentPosition;

use crate::fixes;
use crate::fixes::download_calls::calls_downloaded_module;
use crate::model::{Check, CheckScope, Finding, Fix, Severity};

pub(crate) const CHECK: Check = Check {
    code: "misplaced-ignore",
    page: include_str!("../../../../../docs/checks/misplaced-ignore.md"),
    severity: Severity::Warning,
    scope: CheckScope::File(check),
    fixes,
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let findings = file.comments.iter().filter_map(|comment| {
        let reason = misplaced_reason(snapshot, file, comment)?;
        let finding = CHECK.finding(Location::new(path, comment.span), super::NO_EFFECT);
        Some(finding.with_label(reason).with_help(
            "put it directly above a `resource` or `data` block, at the end of its first line, or \
             directly in its body",
        ))
    });
    findings.collect()
}

/// Explains why a well-formed ignore comment has no effect where it is. Returns `None` if the
/// comment is placed correctly or is malformed.
fn misplaced_reason(
    snapshot: &Snapshot,
    file: &Arc<ConfigFile>,
    comment: &IgnoreComment,
) -> Option<String> {
    if !matches!(comment.directive, IgnoreDirective::Ignore { .. }) {
        return None;
    }
    let id = match comment.placement {
        CommentPosition::Above(id)
        | CommentPosition::HeaderLine(id)
        | CommentPosition::Body(id) => id,
        CommentPosition::Nested(_) => return Some("it is in a nested block or value".to_owned()),
        CommentPosition::Elsewhere => {
            return Some("it isn't attached to a `resource` or `data` block".to_owned());
        }
    };
    let block = file.find_block(id)?;
    let name = file.path.file_name().and_then(|it| it.to_str());
    match block.keyword {
        _ if block.resource().is_some()
            || calls_downloaded_module(snapshot, &BlockRef::new(file, id)) =>
        {
            name.is_some_and(is_override)
                .then(|| "it is in an override file".to_owned())
        }
        "module" => Some(
            "on a module call, it only works for downloaded modules, and you can edit this \
             module's resources directly"
                .to_owned(),
        ),
        keyword => Some(format!("it doesn't apply to `{keyword}` blocks")),
    }
}

fn fixes(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    let mut fixes: Vec<_> = move_comment_fix(snapshot, finding).into_iter().collect();
    fixes.extend(fixes::remove_comment_fix(snapshot, &finding.location));
    fixes
}

/// Builds the fix that moves a nested comment above its top-level block. A detached comment is
/// moved directly above the next block, provided that only blank lines and comments are in between.
fn move_comment_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let file = snapshot.file(&finding.location.path)?;
    let comment = file
        .comments
        .iter()
        .find(|comment| comment.span == finding.location.span)?;
    let IgnoreDirective::Ignore { ignore: true, .. } = comment.directive else {
        return None;
    };
    let target = match comment.placement {
        CommentPosition::Nested(id) => id,
        CommentPosition::Elsewhere => file.syntax()?.block_after_space(comment.span.start)?,
        _ => return None,
    };
    let target = BlockRef::new(file, target);
    let ignore_fix = fixes::ignore_comment_fix(snapshot, &target)?;
    let mut edits = fixes::remove_comment_fix(snapshot, &finding.location)?.edits;
    edits.extend(ignore_fix.edits);
    let name = match target.resource() {
        Some((_, resource_type, name)) => format!("{resource_type}.{name}"),
        None => fixes::describe_call(&target),
    };
    let title = format!("Move the ignore comment above {name}");
    Some(Fix::new(title, edits))
}
