//! An ignore comment has a typo.
//!
//! The comment has no effect, so the resource is still compared with other stacks.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! # gantrycd.resource-identity: ignore=true
//!   ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-ignore: the key must be `gantrycd:resource-identity`
//! resource "aws_autoscaling_group" "web" {
//!   min_size = 1
//! }
//! ```
//!
//! # Fixed
//!
//! Write the comment like this:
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
use gantrycd_identity::comment::{IGNORE_FALSE, IGNORE_TRUE, IgnoreDirective, parse_directives};
use gantrycd_inputs::config::BlockRef;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::CommentPosition;

use crate::fixes::opt_out::{may_opt_out, may_opt_out_at};
use crate::model::{Check, CheckScope, Finding, Fix, Severity};

pub(crate) const CHECK: Check = Check {
    code: "malformed-ignore",
    page: include_str!("../../../../../docs/checks/malformed-ignore.md"),
    severity: Severity::Warning,
    scope: CheckScope::File(check),
    fixes: |snapshot, finding| fix(snapshot, finding).into_iter().collect::<Vec<_>>(),
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    let comments = snapshot.file(path).into_iter().flat_map(|it| &it.comments);
    let findings = comments.filter_map(|comment| {
        let IgnoreDirective::NearMiss { error, .. } = &comment.directive else {
            return None;
        };
        let finding = CHECK.finding(Location::new(path, comment.span), super::NO_EFFECT);
        let help = format!("write `{IGNORE_TRUE}`");
        Some(finding.with_label(error).with_help(help))
    });
    findings.collect()
}

/// Builds the fix that corrects the comment. Returns `None` if the intended value is unclear, if
/// ignoring the resource would hide something worse than overwritten settings, or if the rest of
/// the line would make the new comment invalid too.
fn fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    let location = &finding.location;
    let file = snapshot.file(&location.path)?;
    let comment = file
        .comments
        .iter()
        .find(|comment| comment.span == location.span)?;
    let IgnoreDirective::NearMiss { intended, .. } = comment.directive else {
        return None;
    };
    let may_ignore = || match comment.placement {
        CommentPosition::Above(block) => may_opt_out(snapshot, &BlockRef::new(file, block)),
        _ => may_opt_out_at(snapshot, location),
    };
    let intended = intended.filter(|ignores| !ignores || may_ignore())?;
    let new_text = if intended { IGNORE_TRUE } else { IGNORE_FALSE };
    let following = file.source().text().get(location.span.end as usize..)?;
    let line = following.lines().next().unwrap_or_default();
    let parsed = parse_directives(&format!("{new_text}{line}"));
    let is_valid = matches!(
        parsed.into_iter().next(),
        Some(IgnoreDirective::Ignore { ignore, .. }) if ignore == intended
    );
    let title = format!("Write `{new_text}`");
    is_valid.then(|| Fix::replacing(title, location.clone(), new_text).safe_if(true))
}
