//! A file or a directory cannot be read.
//!
//! Its resources, stacks or values are unknown, so findings may be missing. The message names the
//! cause, such as a denied permission, a broken link or UTF-16. If a directory has no stacks, add
//! it to `exclude` in `gantrycd.hcl`.
//!
//! # Example
//!
//! ```hcl
//! #- network/main.tf (UTF-16)
//! resource "aws_vpc" "main" {}
//! ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ unreadable-file: save it as UTF-8
//! ```
//!
//! # Fixed
//!
//! Save it as UTF-8.
//!
//! ```hcl
//! #- network/main.tf
//! resource "aws_vpc" "main" {}
//! ```

use std::path::Path;
use std::sync::Arc;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::{Check, CheckScope, Finding, Severity, no_fixes};
use crate::inputs::project::UnreadContent;
use crate::language::eval::Location;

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
    let title = format!("The {noun} {} cannot be read", snapshot.relative(path));
    let finding = CHECK
        .finding(Location::new(path, Span::empty_at(0)), title)
        .with_label(unread.reason.clone())
        .with_note(note);
    vec![finding]
}

#[cfg(test)]
mod tests {
    use crate::engine::analysis::Analyzer;
    use crate::engine::checks::Findings;
    use crate::fixture::Fixture;
    use crate::inputs::settings::Settings;

    #[test]
    fn the_finding_comes_and_goes_with_the_problem() {
        let fixture = Fixture::new(
            "#- a/terraform.tfstate\naws_vpc.v id=x\n#- a/main.tf\nresource \"aws_vpc\" \"v\" {}\n#- a/more.tf\nlocals {}\n",
        );
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let settings = Settings::default();
        let mut findings = Findings::new(&analyzer.update(&mut workspace).0, &settings);
        for (file, content, expected) in [
            ("a/more.tf", &b"\xff\xfe#\0\n\0"[..], 1),
            // Terraform accepts such a comment.
            ("a/more.tf", b"# \xe9\n", 0),
            // Nothing shows that a stack gets this file.
            ("a/prod.tfvars", b"\xff\xfe#\0\n\0", 0),
            (
                "gantrycd.hcl",
                b"stack \"a\" { var_files = [\"prod.tfvars\"] }\n",
                1,
            ),
            ("a/terraform.tfvars", b"\xff\xfe#\0\n\0", 2),
            ("a/prod.tfvars", b"", 1),
        ] {
            std::fs::write(fixture.path(file), content).unwrap();
            workspace.reload();
            let (snapshot, diff) = analyzer.update(&mut workspace);
            findings.update_single_stack(&snapshot, &diff, &settings);
            let codes: Vec<_> = findings.by_file().all().map(|it| it.code).collect();
            assert_eq!(codes, vec!["unreadable-file"; expected], "{file}");
        }
    }
}
