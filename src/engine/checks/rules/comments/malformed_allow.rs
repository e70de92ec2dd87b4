//! A `gantrycd-ls: allow` comment has a missing or unknown check code, or names a loss without
//! its cause.
//!
//! An unknown code suppresses nothing, although the comment's other codes still apply.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! # gantrycd-ls: allow dependency-cylce -- the network is applied twice
//!                      ^^^^^^^^^^^^^^^^ malformed-allow: did you mean `dependency-cycle`?
//! data "aws_lb" "public" {}
//! ```
//!
//! # Fixed
//!
//! The syntax is `# gantrycd-ls: allow CODE[, CODE] [-- reason]`:
//!
//! ```hcl
//! #- main.tf
//! # gantrycd-ls: allow dependency-cycle -- the network is applied twice
//! data "aws_lb" "public" {}
//! ```

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::nearest::nearest;
use gantrycd_inputs::config::{ALLOW, AllowComment, ConfigFile};
use gantrycd_language::eval::Location;

use crate::model::{Check, CheckScope, Finding, Fix, Severity, no_fixes};
use crate::rules::CHECK_CODES;

pub(crate) const CHECK: Check = Check {
    code: "malformed-allow",
    page: include_str!("../../../../../docs/checks/malformed-allow.md"),
    severity: Severity::Warning,
    scope: CheckScope::File(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    file.allow_comments()
        .iter()
        .filter_map(|it| check_comment(file, it))
        .collect()
}

/// Reports a comment that names no check, or else its first unknown code. The words after that are
/// skipped because they may be a reason that is missing its `--`.
fn check_comment(file: &ConfigFile, comment: &AllowComment) -> Option<Finding> {
    let usage = format!("write `{ALLOW} CODE, CODE -- reason`");
    if comment.codes.is_empty() {
        let location = Location::new(&file.path, comment.keyword);
        let finding = CHECK.finding(location, super::NO_EFFECT);
        return Some(
            finding
                .with_label("it doesn't name a check to suppress")
                .with_help(usage),
        );
    }
    if let (Some(name), []) = (comment.names.last(), &comment.causes[..]) {
        let finding = CHECK.finding(Location::new(&file.path, *name), super::NO_EFFECT);
        return Some(
            finding
                .with_label("it doesn't say what causes the loss")
                .with_help("add `delete`, or the argument that forces replacement"),
        );
    }
    let source = file.source();
    let span = comment
        .codes
        .iter()
        .copied()
        .find(|span| Check::by_code(source.slice(*span)).is_none())?;
    let code = source.slice(span);
    let location = Location::new(&file.path, span);
    let finding = CHECK
        .finding(location.clone(), format!("Unknown check `{code}`"))
        .with_label("nothing is suppressed by this name");
    let Some(near) = nearest(code, CHECK_CODES.iter().copied()) else {
        return Some(finding.with_help(usage));
    };
    let title = format!("Change `{code}` to `{}`", near.word);
    let finding = finding.with_help(format!("did you mean `{}`?", near.word));
    Some(finding.with_fix(Fix::replacing(title, location, near.word)))
}
