//! A state file cannot be read.
//!
//! The state's resources can't be checked for duplicates or dependencies. Editors fall back to the
//! last state they could read.
//!
//! # Example
//!
//! ```hcl
//! #- network/main.tf
//! terraform {
//!   backend "local" {}
//!   ^^^^^^^^^^^^^^^ unreadable-state: state format 3
//! }
//! #- network/terraform.tfstate
//! {"version": 3, "serial": 7, "lineage": "network", "modules": []}
//! ```
//!
//! # Fixed
//!
//! - If the file is truncated or just a Git LFS pointer, download it again.
//! - If OpenTofu encrypted the state, run `tofu show -json | gantrycd-ls import-state STACK -` in
//!   the stack's directory, which leaves no unencrypted copy on disk.
//! - If git-crypt encrypted the file, run `git-crypt unlock` first.
//! - If you wrote the file yourself, check it against
//!   [the format](../contributing/formats.md#inventories).
//! - If the state is in a remote backend, run `gantrycd-ls refresh STACK`.
//!
//! Here, `terraform apply -refresh-only` upgrades the state to format 4:
//!
//! ```hcl
//! #- network/terraform.tfstate
//! {"version": 4, "serial": 8, "lineage": "network", "resources": []}
//! ```

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;

use crate::model::{Check, CheckScope, Severity, StackFindings, no_fixes};

pub(crate) const CHECK: Check = Check {
    code: "unreadable-state",
    page: include_str!("../../../../../docs/checks/unreadable-state.md"),
    severity: Severity::Warning,
    scope: CheckScope::Stack(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot, stack: StackId, findings: &mut StackFindings) {
    let stack = snapshot.stacks.plan(stack);
    for unreadable in &stack.unreadable {
        let consequence = match &stack.state {
            _ if unreadable.is_partly_read => "only the readable resources are checked".to_owned(),
            Some(state) if state.path == unreadable.path => {
                "the last state that could be read is used instead".to_owned()
            }
            Some(state) => format!("`{}` is used instead", snapshot.relative(&state.path)),
            None => format!(
                "the resources in {} are unknown, so they aren't checked for duplicates",
                stack.id
            ),
        };
        let path = snapshot.relative(&unreadable.path);
        let subject = if unreadable.is_partly_read {
            "Part of the"
        } else {
            "The"
        };
        let title = format!(
            "{subject} state file `{path}` for {} cannot be read",
            stack.id
        );
        let state = Location::new(&unreadable.path, Span::empty_at(0));
        let location = stack.backend_location().unwrap_or_else(|| state.clone());
        let finding = CHECK
            .finding(location, title)
            .with_label(unreadable.problem.to_string())
            .with_note(consequence);
        findings.report_about(finding, Some(state));
    }
}
