//! A file or directory can't be read.
//!
//! Any resources, stacks or values it defines are unknown, so findings may be missed. The message
//! explains the cause, such as missing permissions or a broken symlink.
//!
//! # Example
//!
//! ```hcl
//! #- network/subnets.tf
//! resource "aws_subnet" "private" {}
//! #- network/main.tf (UTF-16)
//! resource "aws_vpc" "main" {}
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unreadable-file: save it as UTF-8
//! ```
//!
//! # Fixed
//!
//! If an unreadable directory has no stacks, add it to `exclude` in `gantrycd.hcl`. Here, save
//! `main.tf` as UTF-8:
//!
//! ```hcl
//! #- network/main.tf
//! resource "aws_vpc" "main" {}
//! ```

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::project::UnreadContent;
use gantrycd_language::eval::Location;

use crate::model::{Check, CheckScope, Finding, Severity, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "unreadable-file",
    page: include_str!("../../../../../docs/checks/unreadable-file.md"),
    severity: Severity::Warning,
    scope: CheckScope::File(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    let Some(unread) = snapshot.unread_paths.get(path) else {
        return Vec::new();
    };
    let (noun, note) = match unread.content {
        UnreadContent::Stacks => ("directory", "the stacks and states in it are not checked"),
        UnreadContent::Resources => ("file", "the resources in it are not checked"),
        UnreadContent::Values => ("file", "nothing that depends on its values is checked"),
    };
    let title = format!("The {noun} `{}` cannot be read", snapshot.relative(path));
    let finding = CHECK
        .finding(Location::new(path, Span::empty_at(0)), title)
        .with_label(unread.reason.clone())
        .with_note(note);
    vec![finding]
}
