//! Compares the findings for two directories that write to the same state with what the real plan
//! destroys.

use std::path::Path;

use gantrycd_checks::{self as checks, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use indoc::indoc;
use serde_json::Value as Json;

use crate::tools::terraform::analyze;

/// The stack `audit`, which each test copies to `logs` without changing its state path.
const ORIGINAL: &str = indoc! {r#"

    #- audit/main.tf
    terraform {
      backend "local" { path = "../shared.tfstate" }
    }
    resource "terraform_data" "audit" { count = 2 }
    resource "terraform_data" "common" {}
"#};

/// Returns how many resources the real plan for `logs` destroys, and how many the `shared-state`
/// finding says it will.
fn count_destroyed(tool: Tool, root: &Path) -> [usize; 2] {
    let logs = root.join("logs");
    tool.run(&logs, &["plan", "-out=plan"], &[]);
    let plan = tool.run(&logs, &["show", "-json", "plan"], &[]);
    let plan: Json = serde_json::from_slice(&plan).unwrap();
    let changes = plan["resource_changes"].as_array().unwrap().iter();
    let deleted = changes.filter(|it| it["change"]["actions"][0] == "delete");

    let findings = checks::run(&analyze(root, "logs"), &Settings::default());
    let finding = findings
        .iter()
        .find(|it| it.code == "shared-state" && it.location.path.starts_with(&logs));
    let reported = finding.map_or(0, |finding| {
        assert_eq!(finding.severity, Severity::Error);
        finding
            .text
            .title
            .split(' ')
            .find_map(|word| word.parse().ok())
            .unwrap()
    });
    [deleted.count(), reported]
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn finding_counts_destroyed_instances_when_a_copy_differs_only_in_for_each_keys() {
    with_each_tool(|tool| {
        for names in [
            r#"yamldecode(file("names.yaml"))"#,
            r#"[basename(abspath(path.module)), "common"]"#,
        ] {
            let directory = tempfile::tempdir().unwrap();
            let root = directory.path();
            let original = ORIGINAL.replace("count = 2", &format!("for_each = toset({names})"))
                + "#- audit/names.yaml\n[audit, common]\n";
            let copy = original
                .replace("audit/", "logs/")
                .replace("[audit", "[logs");
            write_files(root, &(original + &copy));
            tool.run(&root.join("audit"), &["init"], &[]);
            tool.run(&root.join("audit"), &["apply", "-auto-approve"], &[]);
            tool.run(&root.join("logs"), &["init"], &[]);
            assert_eq!(count_destroyed(tool, root), [1, 1], "{names}");
        }
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn copied_stack_is_reported_as_destructive_until_it_has_its_own_state() {
    with_each_tool(|tool| {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        let (audit, logs) = (root.join("audit"), root.join("logs"));
        let copy = ORIGINAL.replace("audit", "logs");
        write_files(root, &format!("{ORIGINAL}{copy}"));
        tool.run(&audit, &["init"], &[]);
        tool.run(&audit, &["apply", "-auto-approve"], &[]);
        tool.run(&logs, &["init"], &[]);
        assert_eq!(count_destroyed(tool, root), [2, 2]);

        tool.run(&logs, &["workspace", "new", "blue"], &[]);
        assert_eq!(count_destroyed(tool, root), [0, 0]);
        tool.run(&logs, &["workspace", "select", "default"], &[]);
        assert_eq!(count_destroyed(tool, root), [2, 2]);

        write_files(root, &copy.replace("shared", "own"));
        tool.run(&logs, &["init", "-reconfigure"], &[]);
        assert_eq!(count_destroyed(tool, root), [0, 0]);
    });
}
