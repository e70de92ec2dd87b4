//! Tests that *overlaps* are found through modules, `for_each` and data sources, with and without a
//! plan. An overlap is a conflict between different resources over a shared setting (`same-slot`),
//! a list (`exclusive-list`) or a containing object (`destroys-parent`).
//!
//! `matrix/PROVIDER.txt` bundles the files of one workspace, in which the next apply of stack `b`
//! causes the overlaps. One of those files, `expected.txt`, lists the findings:
//!
//! ```text
//! a aws_route_table.list exclusive-list, only with a plan
//! b aws_cloudwatch_log_group.data destroys-parent
//! ```
//!
//! The states and the plan for `b` were recorded with Terraform and the real provider.

use std::collections::BTreeMap;
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::{packed, terraform};
use serde_json::Value as Json;

use super::read_configuration;
use crate::tools::provider::{check, text};

const PROVIDERS: [&str; 3] = ["aws", "azurerm", "google"];
const ONLY_OVERLAP_CHECKS: &str = "--only=same-slot,exclusive-list,destroys-parent";
const WITH_PLAN_FOR_B: &str = "--plan=b=plan.json";

/// The states and the plan that Terraform produced, keyed by path.
pub type Recording = BTreeMap<String, Json>;

#[test]
fn conflicts_over_a_shared_setting_list_or_parent_are_reported_without_a_plan() {
    for provider in PROVIDERS {
        let workspace = recorded_workspace(provider);
        assert_findings(&workspace, &[ONLY_OVERLAP_CHECKS]);
    }
}

#[test]
fn conflicts_over_a_shared_setting_list_or_parent_are_reported_from_a_plan_without_state() {
    for provider in PROVIDERS {
        let workspace = recorded_workspace(provider);
        workspace.remove("b/terraform.tfstate");
        assert_findings(&workspace, &[ONLY_OVERLAP_CHECKS, WITH_PLAN_FOR_B]);
    }
}

#[test]
fn plan_reveals_conflicts_between_stacks_even_in_modules_that_are_not_installed() {
    for provider in PROVIDERS {
        let workspace = recorded_workspace(provider);
        // Point every module call in `b` at a remote source that was never downloaded, so that only
        // the plan shows the resources in those modules.
        for file in fs::read_dir(workspace.path("b")).unwrap() {
            let path = file.unwrap().path();
            let configuration = fs::read_to_string(&path).unwrap();
            fs::write(
                path,
                configuration.replace("../modules/", "git::https://shop.example/"),
            )
            .unwrap();
        }
        assert_findings(&workspace, &[ONLY_OVERLAP_CHECKS, WITH_PLAN_FOR_B]);
    }
}

/// Writes the files in `matrix/{provider}.txt`, without any state or plan.
pub fn write_workspace(provider: &str) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    let files = read_configuration(&format!("matrix/{provider}.txt"));
    terraform::write_files(workspace.root(), &files);
    workspace
}

/// Builds the workspace as it was when `b` was planned, with the recorded states and `plan.json`.
/// If the fixture has both `b/before.tf` and its edited version `b/after.tf`, only the latter is
/// kept.
fn recorded_workspace(provider: &str) -> Example {
    let workspace = write_workspace(provider);
    _ = fs::remove_file(workspace.path("b/before.tf"));
    let recording: Recording = packed::read_recording(&format!("matrix_{provider}"));
    for (path, content) in recording {
        workspace.write(&path, content.to_string());
    }
    workspace
}

/// Asserts that `check` reports exactly the `STACK ADDRESS CODE` lines in `expected.txt`. A line
/// that ends in `, only with a plan` is only expected if `options` passes the plan.
#[track_caller]
fn assert_findings(workspace: &Example, options: &[&str]) {
    let describe = |finding: &Json| {
        ["stack", "address", "code"]
            .map(|it| text(&finding[it]))
            .join(" ")
    };
    let mut found: Vec<_> = check(workspace.root(), options)
        .iter()
        .map(describe)
        .collect();
    found.sort();
    let expected = workspace.read("expected.txt");
    let expected =
        expected
            .lines()
            .filter_map(|line| match line.strip_suffix(", only with a plan") {
                Some(finding) => options.contains(&WITH_PLAN_FOR_B).then_some(finding),
                None => Some(line),
            });
    assert_eq!(found, Vec::from_iter(expected));
}
