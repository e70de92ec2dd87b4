//! Each relation is found through modules, `for_each` and data sources, with and without a plan.
//!
//! A file in `matrix` is a workspace of one cloud. `expected.txt` in it lists the findings. The plan
//! of the stack `b` is recorded with Terraform and the real provider.

use std::collections::BTreeMap;
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::{packed, terraform};
use serde_json::Value as Json;

use super::offline_plan::plan_offline;
use super::read_configuration;
use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::{check, read_state, text};

const PROVIDERS: [&str; 3] = ["aws", "azurerm", "google"];
const CHECKS: &str = "--only=same-slot,exclusive-list,destroys-parent";
const PLAN: &str = "--plan=b=plan.json";

/// The files that the real programs have written, by path.
type Recording = BTreeMap<String, Json>;

#[test]
fn the_prediction_finds_each_overlap() {
    for provider in PROVIDERS {
        let workspace = recorded_workspace(provider);
        assert_findings(&workspace, &[CHECKS]);
    }
}

#[test]
fn a_real_plan_finds_each_overlap() {
    for provider in PROVIDERS {
        let workspace = recorded_workspace(provider);
        workspace.remove("b/terraform.tfstate");
        assert_findings(&workspace, &[CHECKS, PLAN]);
    }
}

#[test]
fn a_real_plan_needs_no_installed_modules() {
    for provider in PROVIDERS {
        let workspace = recorded_workspace(provider);
        for file in fs::read_dir(workspace.path("b")).unwrap() {
            let path = file.unwrap().path();
            let local = fs::read_to_string(&path).unwrap();
            fs::write(
                path,
                local.replace("../modules/", "git::https://shop.example/"),
            )
            .unwrap();
        }
        assert_findings(&workspace, &[CHECKS, PLAN]);
    }
}

#[test]
#[ignore = "takes two minutes"]
fn record_the_plan_for_aws() {
    let (cloud, workspace) = (Cloud::start(Tool::Terraform), write_workspace("aws"));
    let edit = workspace.read("b/after.tf");
    workspace.remove("b/after.tf");
    let mut recording = Recording::new();
    for stack in ["a", "b", "c"] {
        cloud.apply(&workspace.path(stack));
        recording.insert(
            format!("{stack}/terraform.tfstate"),
            read_state(&workspace, stack),
        );
    }
    workspace.remove("b/before.tf");
    workspace.write("b/after.tf", edit);
    cloud.run(&workspace.path("b"), &["get"]);
    recording.insert("plan.json".into(), cloud.plan(&workspace.path("b"), &[]));
    record("aws", recording);
}

#[test]
#[ignore = "needs the providers of .ci/provider-versions"]
fn record_the_plans_for_azure_and_google() {
    for provider in ["azurerm", "google"] {
        let plan = plan_offline(&write_workspace(provider).path("b"), provider);
        record(provider, [("plan.json".into(), plan)].into());
    }
}

fn record(provider: &str, recording: Recording) {
    assert_eq!(recording["plan.json"]["errored"], false);
    packed::write_recording(&format!("matrix_{provider}"), &recording);
}

fn write_workspace(provider: &str) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    let files = read_configuration(&format!("matrix/{provider}.txt"));
    terraform::write_files(workspace.root(), &files);
    workspace
}

fn recorded_workspace(provider: &str) -> Example {
    let workspace = write_workspace(provider);
    _ = fs::remove_file(workspace.path("b/before.tf"));
    let recording: Recording = packed::read_recording(&format!("matrix_{provider}"));
    for (path, content) in recording {
        workspace.write(&path, content.to_string());
    }
    workspace
}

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
                Some(finding) => options.contains(&PLAN).then_some(finding),
                None => Some(line),
            });
    assert_eq!(found, Vec::from_iter(expected));
}
