//! Tests that the `shared-state` finding says how many resources the real plan destroys.
//!
//! Each test applies a stack `audit`, and copies it to `logs` without changing its state path.
//! Applying `logs` would then destroy the resources that only `audit` declares.

use std::path::Path;

use gantrycd_checks::{self as checks, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform::write_files;
use indoc::indoc;
use serde_json::Value as Json;

use crate::tools::terraform::analyze;

/// The files of stack `audit`, each introduced by a `#- path` line.
const ORIGINAL: &str = indoc! {r#"
    #- audit/main.tf
    terraform {
      backend "local" { path = "../shared.tfstate" }
    }
    resource "terraform_data" "audit" { count = 2 }
    resource "terraform_data" "common" {}
"#};

/// Asserts that the real plan for `logs` destroys `expected` resources, and that the `shared-state`
/// finding gives the same number. Having no finding is equivalent to reporting zero.
#[track_caller]
fn assert_destroys(tool: Tool, root: &Path, expected: usize) {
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
        // The count is the first number in the title.
        finding
            .text
            .title
            .split(' ')
            .find_map(|word| word.parse().ok())
            .unwrap()
    });
    assert_eq!(deleted.count(), expected, "the real plan");
    assert_eq!(reported, expected, "the finding");
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn shared_state_finding_counts_the_for_each_instances_that_a_copied_stack_would_destroy() {
    with_each_tool(|tool| {
        // The keys come from either a file or the directory's name. Both ways, they are `audit` and
        // `common` in the original, but `logs` and `common` in the copy, so only the instance with
        // the key `audit` is destroyed.
        for names in [
            r#"yamldecode(file("names.yaml"))"#,
            r#"[basename(abspath(path.module)), "common"]"#,
        ] {
            let directory = tempfile::tempdir().unwrap();
            let root = directory.path();
            let original = ORIGINAL.replace("count = 2", &format!("for_each = toset({names})"))
                + "#- audit/names.yaml\n[audit, common]\n";
            // The copy is in `logs`, and its `names.yaml` is `[logs, common]`. The resource keeps
            // its name, `audit`.
            let copy = original
                .replace("audit/", "logs/")
                .replace("[audit", "[logs");
            write_files(root, &(original + &copy));
            tool.run(&root.join("audit"), &["init"], &[]);
            tool.run(&root.join("audit"), &["apply", "-auto-approve"], &[]);
            tool.run(&root.join("logs"), &["init"], &[]);
            println!("keys: {names}");
            assert_destroys(tool, root, 1);
        }
    });
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn copied_stack_gets_a_shared_state_error_until_it_has_its_own_workspace_or_state_path() {
    with_each_tool(|tool| {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        let (audit, logs) = (root.join("audit"), root.join("logs"));
        // The copy is in `logs`, and its first resource is named `logs` too. Its plan therefore
        // destroys both instances of the resource `audit`.
        let copy = ORIGINAL.replace("audit", "logs");
        write_files(root, &format!("{ORIGINAL}{copy}"));
        tool.run(&audit, &["init"], &[]);
        tool.run(&audit, &["apply", "-auto-approve"], &[]);
        tool.run(&logs, &["init"], &[]);
        assert_destroys(tool, root, 2);

        // Another Terraform workspace has its own state.
        tool.run(&logs, &["workspace", "new", "blue"], &[]);
        assert_destroys(tool, root, 0);
        tool.run(&logs, &["workspace", "select", "default"], &[]);
        assert_destroys(tool, root, 2);

        // So does a backend with another path, here `../own.tfstate`.
        write_files(root, &copy.replace("shared", "own"));
        tool.run(&logs, &["init", "-reconfigure"], &[]);
        assert_destroys(tool, root, 0);
    });
}
