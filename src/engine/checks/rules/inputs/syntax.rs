//! A file has a syntax error.
//!
//! gantrycd-ls still analyzes the rest of the file, but values that depend on the broken code are
//! unknown, so findings may be missed.
//!
//! # Example
//!
//! ```hcl
//! #- main.tf
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16
//!                ^^^^^^^^^^^^ syntax: This quote is not closed
//! }
//! ```
//!
//! # Fixed
//!
//! ```hcl
//! #- main.tf
//! resource "aws_vpc" "main" {
//!   cidr_block = "10.0.0.0/16"
//! }
//! ```

use gantrycd_inputs::project::{LikelyRole, WORKSPACE_FILE};
use std::cell::LazyCell;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::capitalize;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::paths::is_settings_file;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::SyntaxError;

use crate::model::{Check, CheckScope, Finding, Severity, codes, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: codes::SYNTAX,
    page: include_str!("../../../../../docs/checks/syntax.md"),
    severity: Severity::Warning,
    scope: CheckScope::File(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, path: &Arc<Path>) -> Vec<Finding> {
    // Syntax errors in settings and provider files are reported by `workspace-file` and
    // `github-settings` instead.
    let file = snapshot
        .file(path)
        .filter(|_| !is_settings_file(path) && snapshot.provider_files().all(|it| it.path != *path))
        .filter(|_| snapshot.settings_file(path).is_none());
    let errors = file.into_iter().flat_map(|it| it.main_syntax_errors());
    let is_old = LazyCell::new(|| file.is_some_and(|file| has_old_syntax(snapshot, file)));
    let findings = errors.map(|(error, span)| {
        let mut finding = CHECK
            .finding(Location::new(path, span), capitalize(&error.to_string()))
            .with_note(if matches!(error, SyntaxError::InvalidYaml(_)) {
                "gantrycd-ls reads this file for the values that it passes to Terraform, and \
                 treats them as unknown. If the file works for you, there is nothing to fix"
            } else {
                "values that depend on this code are unknown"
            });
        if file.is_some_and(|it| it.is_template()) {
            finding = finding.with_help(format!(
                "if this is a template, add its directory to `exclude` in {WORKSPACE_FILE}"
            ));
        }
        if error.limit().is_some() || matches!(error, SyntaxError::InvalidYaml(_)) {
            // The file may be fine: Terraform allows deeper nesting than our parser, and GitHub
            // accepts some invalid YAML.
            finding.severity = Severity::Hint;
        } else if *is_old {
            finding = finding.with_severity(Severity::Hint).with_note(
                "this may be valid in Terraform 0.11, but gantrycd-ls only reads the syntax of \
                 0.12 and later",
            );
        } else if is_unused(snapshot, path) {
            // A module that no stack calls is often a template, and can't break an apply.
            finding.severity = Severity::Information;
        }
        finding
    });
    findings.collect()
}

/// Whether every stack that uses a file requires Terraform 0.11 or older. A file that no stack uses
/// could be meant for any of them, so one old stack in the workspace is enough.
fn has_old_syntax(snapshot: &Snapshot, file: &ConfigFile) -> bool {
    if file.syntax().is_none() || snapshot.is_terragrunt_file(&file.path) {
        return false;
    }
    let users = snapshot.stacks_affected_by(&file.path);
    if users.is_empty() {
        return snapshot.stacks.iter_lazy().any(|it| it.uses_old_syntax());
    }
    users
        .iter()
        .all(|it| snapshot.stacks.lazy(*it).uses_old_syntax())
}

fn is_unused(snapshot: &Snapshot, path: &Path) -> bool {
    snapshot
        .unused_directories
        .iter()
        .any(|it| it.role() == LikelyRole::Module && path.parent() == Some(&it.module.directory))
}
