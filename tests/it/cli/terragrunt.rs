//! Tests that `affected`, `check`, `status`, `export` and `graph` understand Terragrunt units:
//! which files a unit reads, what it depends on, and what couldn't be read. Each unit is a stack.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use crate::cli::{json, run};

/// Creates the units `dev/q` and `prod/q`, which share a local module, and `prod/vpc`, whose
/// registry module isn't downloaded. All three include `root.hcl`, which reads the nearest
/// `env.hcl`, and `prod/q` depends on `prod/vpc`. The directory `more` contains a Terragrunt stack
/// file whose remote source can't be read.
fn workspace() -> Example {
    let workspace = Example::empty();
    let unit = |source: &str, rest: &str| {
        formatdoc! {r#"
            include {{
              path = find_in_parent_folders("root.hcl")
            }}
            terraform {{
              source = "{source}"
            }}
            {rest}"#}
    };
    let stack = indoc! {r#"
        stack "s" {
          source = "git::https://git.example.com/s.git"
          path = "s"
        }
    "#};
    for (path, text) in [
        ("gantrycd.hcl", ""),
        (
            "root.hcl",
            indoc! {r#"
                locals {
                  env = read_terragrunt_config(find_in_parent_folders("env.hcl"))
                }
            "#},
        ),
        ("dev/env.hcl", ""),
        ("prod/env.hcl", ""),
        (
            "modules/q/main.tf",
            indoc! {r#"
                locals {
                  policy = file("policy.json")
                }
            "#},
        ),
        ("dev/q/terragrunt.hcl", &unit("../../modules/q", "")),
        (
            "prod/q/terragrunt.hcl",
            &unit(
                "../../modules/q",
                indoc! {r#"
                    dependencies {
                      paths = ["../vpc"]
                    }
                "#},
            ),
        ),
        (
            "prod/vpc/terragrunt.hcl",
            &unit("tfr:///shop/vpc/aws?version=1.0.0", ""),
        ),
        ("more/terragrunt.stack.hcl", stack),
    ] {
        workspace.write(path, text);
    }
    workspace
}

#[test]
fn affected_lists_the_units_that_read_or_copy_a_file() {
    let workspace = workspace();
    for (file, expected) in [
        ("root.hcl", "dev/q prod/q prod/vpc"),
        ("prod/env.hcl", "prod/q prod/vpc"),
        ("dev/q/terragrunt.hcl", "dev/q"),
        // This file doesn't exist, as after a deletion, but Terraform would have loaded it.
        ("dev/q/deleted.tf", "dev/q"),
        // Terragrunt copies the module's directory into each unit that uses it.
        ("modules/q/main.tf", "dev/q prod/q"),
        ("modules/q/deleted.auto.tfvars", "dev/q prod/q"),
        ("modules/q/policy.json", "dev/q prod/q"),
        ("dev/q/src/handler.py", "dev/q"),
        // No unit reads this file.
        ("dev/other.hcl", ""),
    ] {
        let listed = run(workspace.root(), &["affected", file]);
        assert_eq!(
            Vec::from_iter(listed.out.lines()).join(" "),
            expected,
            "{file}"
        );
        // An HCL file that nothing reads is worth a remark, but a README isn't.
        let is_unused_hcl = file == "dev/other.hcl";
        assert_eq!(
            listed.err.contains("no stack is known"),
            is_unused_hcl,
            "{file}"
        );
    }
}

#[test]
fn check_and_status_report_undownloaded_modules_and_unread_stack_files() {
    let workspace = workspace();
    let text = run(workspace.root(), &["check", "--details"]).out;
    assert!(
        text.contains("Module not downloaded (stack `prod/vpc`)")
            && text.contains("Next step: run `gantrycd-ls refresh --modules`"),
        "{text}"
    );
    assert!(
        text.contains("Terragrunt stack file not fully read (more/"),
        "{text}"
    );
    let summary = &json(&run(workspace.root(), &["check", "--format", "json"]))["summary"];
    assert_eq!(summary["stacks"], 3);
    // The next apply of `prod/vpc` can't be predicted without its module.
    assert_eq!(summary["units_not_predicted"], 1);
    assert_eq!(summary["unread_stack_files"], 1);
    let status = run(workspace.root(), &["status"]).out;
    // Only the last of the four lines, which is about `prod/vpc`, suggests the download.
    let suggests_download = |line: &str| line.contains("`gantrycd-ls refresh --modules`");
    assert_eq!(
        Vec::from_iter(status.lines().map(suggests_download)),
        [false, false, false, true],
        "{status}"
    );
}

#[test]
fn dependencies_block_appears_in_the_export_and_the_graph() {
    let workspace = workspace();
    let export = json(&run(workspace.root(), &["export", "--format", "json"]));
    // `declared` is the kind of dependency that a `dependencies` block creates, and `reader` is the
    // downstream unit.
    let dependency = &export["dependencies"][0];
    assert_eq!(
        [&dependency["kind"], &dependency["reader"]["stack"]],
        ["declared", "prod/q"]
    );
    // The block links whole units, so neither end has a resource address.
    assert!(dependency["reader"]["address"].is_null() && dependency["owner"]["address"].is_null());
    let graph = run(workspace.root(), &["graph", "--format", "json"]);
    assert!(graph.out.contains("declared"));
}

#[test]
fn an_invalid_plan_for_a_unit_suggests_the_terragrunt_command() {
    // `root.hcl` stands in for any file that isn't a plan.
    let refused = run(workspace().root(), &["check", "--plan", "dev/q=root.hcl"]);
    assert_eq!(refused.code, Some(2));
    assert!(
        refused
            .err
            .contains("terragrunt --working-dir=dev/q show -json"),
        "{}",
        refused.err
    );
}

#[test]
fn status_names_the_environment_variables_that_a_unit_needs() {
    let workspace = workspace();
    let unit = indoc! {r#"
        terraform {
          source = "../../modules/${get_env("MODULE")}"
        }
    "#};
    workspace.write("dev/q/terragrunt.hcl", unit);
    let advice = r#"`environment = { MODULE = "VALUE" }`"#;
    assert!(run(workspace.root(), &["status"]).err.contains(advice));
    workspace.write("gantrycd.hcl", "environment = { MODULE = \"q\" }\n");
    assert!(!run(workspace.root(), &["status"]).err.contains(advice));
}

#[test]
fn graph_says_why_a_dependency_is_unresolved() {
    let workspace = workspace();
    let text = indoc! {r#"
        terraform { source = "../../modules/q" }
        dependency "found" { config_path = "../vpc" }
        dependency "absent" { config_path = "../db" }
        dependency "unknown" { config_path = get_env("PATH_OF_DB") }
        dependency "off" {
          config_path = get_env("PATH_OF_DB")
          enabled     = false
        }
        dependencies { paths = ["../vpc", run_cmd("pwd")] }
    "#};
    workspace.write("prod/q/terragrunt.hcl", text);
    let graph = json(&run(workspace.root(), &["graph", "--format", "json"]));
    // `readers_without_owner` lists the dependencies that match no unit. `found` resolves and `off`
    // is disabled, which leaves three.
    let readers = graph["readers_without_owner"].as_array().unwrap();
    let unresolved = readers.iter().map(|it| {
        let line = it["source"]["range"]["start"]["line"].as_u64().unwrap();
        (line, it["reasons"][0]["code"].as_str().unwrap())
    });
    let line_of = |part: &str| text.lines().position(|it| it.contains(part)).unwrap() as u64;
    assert_eq!(
        Vec::from_iter(unresolved),
        [
            (line_of("absent"), "no-stack"),
            (line_of("unknown"), "unknown-address"),
            (line_of("run_cmd"), "unknown-address")
        ]
    );
    assert_eq!(
        readers[0]["reasons"][0]["message"],
        "prod/db isn't a Terragrunt unit in this workspace"
    );
}

#[test]
fn a_syntax_error_fails_only_the_units_that_read_the_file() {
    // Gives `more` a local source, so that it reads the stack file in `catalog`.
    let nested = indoc! {r#"
        stack "s" {
          source = "../catalog"
          path = "s"
        }
    "#};
    // Each case is the broken file, a path whose check should fail, and one whose check should
    // pass.
    for (file, failing, passing) in [
        ("root.hcl", "dev/q", "more"),
        ("prod/env.hcl", "prod/q", "dev/q"),
        ("dev/q/terragrunt.hcl", "dev/q", "prod"),
        ("catalog/terragrunt.stack.hcl", "more", "dev"),
    ] {
        let workspace = workspace();
        workspace.write("more/terragrunt.stack.hcl", nested);
        workspace.write("catalog/terragrunt.stack.hcl", "");
        workspace.write(file, "locals {\n");
        for (path, code) in [(".", 1), (failing, 1), (passing, 0)] {
            let checked = run(workspace.root(), &["check", path]);
            assert_eq!(checked.code, Some(code), "{file}, {path}: {}", checked.out);
            assert_eq!(
                checked.out.contains("[syntax]"),
                code == 1,
                "{}",
                checked.out
            );
        }
    }
}
