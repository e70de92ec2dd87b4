//! You have edited a variable file that no stack is known to use, so the edit isn't checked.
//!
//! Terraform only reads such a file if you pass it with `-var-file`. This note only appears in the
//! editor, and not for a file that is
//! [checked for data loss](../guide/reports.md#several-environments). `check --since` counts the
//! edit as [not checked](../guide/reports.md#what-was-not-checked) instead.
//!
//! # Example
//!
//! Changing this value replaces the role, but no warning can tell you who depends on it.
//!
//! ```hcl
//! #- store/main.tf
//! provider "aws" {}
//! variable "role" {}
//! resource "aws_iam_role" "shop" { name = var.role }
//! #- store/prod.tfvars
//! role = "shop-live"
//! ```
//!
//! # Fixed
//!
//! Run `gantrycd-ls init`, or list the file in [`var_files`](../reference/settings.md) yourself:
//!
//! ```hcl
//! #- gantrycd.hcl
//! stack "store" {
//!   var_files = ["prod.tfvars"]
//! }
//! ```

use gantrycd_analysis::{Snapshot, is_environment_file};
use gantrycd_base::files::file_name;
use gantrycd_inputs::config::is_variables_file;

use crate::model::{Check, CheckScope, Finding, Severity, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "unused-var-file",
    page: include_str!("../../../../../docs/checks/unused-var-file.md"),
    severity: Severity::Information,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let unused = snapshot.files_edited_in_editor().filter(|file| {
        is_variables_file(file_name(&file.path))
            && !snapshot
                .stacks
                .iter_lazy()
                .any(|it| it.takes_values_from(&file.path))
            && !(snapshot.has_base() && is_environment_file(snapshot, &file.path))
    });
    let edits = unused.filter_map(|file| snapshot.first_edited_line(&file.path));
    let findings = edits.map(|location| {
        CHECK
            .finding(
                location,
                "This edit isn't checked, because no stack is known to use this file",
            )
            .with_help(
                "run `gantrycd-ls init`, or list the file in `var_files` or `backend_files` in \
                 `gantrycd.hcl`",
            )
    });
    findings.collect()
}
