//! Tests for Terraform workspaces that are only known because `gantrycd.hcl` declares them. Each
//! workspace is a separate stack, such as `a@prod`, and plain `a` is the default workspace.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`. Findings are written as `SEVERITY CODE STACK`.

use indoc::indoc;

use super::*;

/// The code of stack `a`, whose topic is `dev-trial` in workspace `dev` and `prod-sales` in `prod`.
const OWNER: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sns_topic" "t" { name = "${terraform.workspace}-${var.name}" }
"#};
/// Settings that declare the workspaces in a list.
const WORKSPACE_LIST: &str = indoc! {r#"
    stack "a" {
      workspaces = ["dev", "prod"]
      var_files = ["*.tfvars"]
    }
"#};
/// Settings that declare a workspace by naming it in a block label.
const WORKSPACE_LABEL: &str = "stack \"a@prod\" { var_files = [\"*.tfvars\"] }\n";

/// Commits stack `a` with one variable file per workspace, `settings` as `gantrycd.hcl`, and stack
/// `b`, which manages or reads the topic of `a@prod` depending on whether `keyword` is `resource`
/// or `data`.
fn with_workspaces(keyword: &str, settings: &str) -> Repository {
    let other = format!("{keyword} \"aws_sns_topic\" \"t\" {{ name = \"prod-sales\" }}\n");
    let repository = Repository::new(&[("a", OWNER), ("b", &other)]);
    repository.write("a/dev.tfvars", "name = \"trial\"\n");
    repository.write("a/prod.tfvars", "name = \"sales\"\n");
    repository.write("gantrycd.hcl", settings);
    repository.commit();
    repository
}

/// Returns the names of the stacks that `status` shows, separated by spaces.
fn list_stacks(repository: &Repository) -> String {
    let status = super::json(&repository.run("status --format=json"));
    let stacks = status["stacks"].as_array().unwrap().iter();
    Vec::from_iter(stacks.map(|it| it["name"].as_str().unwrap())).join(" ")
}

#[test]
fn terraform_workspace_declared_in_gantrycd_hcl_is_evaluated_with_its_own_name_and_tfvars_file() {
    // The topics only collide if `a@prod` uses its workspace name and `prod.tfvars`.
    for settings in [WORKSPACE_LIST, WORKSPACE_LABEL] {
        assert_eq!(
            with_workspaces("resource", settings).findings("--only=duplicate-identity"),
            [
                "error duplicate-identity a@prod",
                "error duplicate-identity b"
            ]
        );
    }
    // The label `**@prod` is a glob, which configures existing workspaces but doesn't declare any.
    let with_glob = with_workspaces("resource", &WORKSPACE_LABEL.replace("a@", "**@"));
    assert_eq!(list_stacks(&with_glob), "a b");
    assert_eq!(with_glob.run("check").code, Some(0));
}

#[test]
fn edit_breaks_only_the_consumers_of_the_affected_workspace() {
    let repository = with_workspaces("data", WORKSPACE_LIST);
    // Nobody reads the topic of `a@dev`.
    repository.edit("a/dev.tfvars", "trial", "other");
    assert_eq!(repository.new_findings(), NOTHING);
    // This deletes the topic from both workspaces.
    repository.write("a/main.tf", "variable \"name\" {}\n");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a@prod"]);
}

#[test]
fn status_hides_the_default_workspace_only_if_it_is_empty_and_undeclared() {
    // Each case is `gantrycd.hcl`, and the stacks that `status` shows.
    for (settings, stacks) in [
        // A label adds a workspace, but doesn't rule out others.
        (WORKSPACE_LABEL, "a a@prod b"),
        // This list includes `default`.
        (&WORKSPACE_LIST.replace("dev", "default"), "a a@prod b"),
    ] {
        assert_eq!(list_stacks(&with_workspaces("data", settings)), stacks);
    }
    // This list omits `default`, so `a` only appears if its state has resources.
    let repository = with_workspaces("data", WORKSPACE_LIST);
    repository.import_state("a", &[]);
    assert_eq!(list_stacks(&repository), "a@dev a@prod b");
    repository.import_state("a", &[("aws_sns_topic.t", json!({ "name": "old" }))]);
    assert_eq!(list_stacks(&repository), "a a@dev a@prod b");
}

#[test]
fn duplicate_in_stacks_sharing_a_backend_key_is_found_once_terraform_workspaces_are_declared() {
    let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
    // Give stack `b` the backend key of `a`, so that they seem to share a state.
    repository.edit("b/setup.tf", "\"b\"", "\"a\"");
    repository.commit();
    assert!(repository.run("check").out.contains("set `workspaces`"));
    // The duplicate topic is therefore only listed as not checked.
    repository.write("b/topic.tf", TOPIC);
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let unchecked = report["summary"]["since"]["unchecked"].to_string();
    assert!(unchecked.contains("aws_sns_topic.sales"), "{report}");

    // Separate workspaces mean separate states, so the duplicate is reported.
    repository.write(
        "gantrycd.hcl",
        indoc! {r#"
            stack "a" { workspaces = ["one"] }
            stack "b" { workspaces = ["two"] }
        "#},
    );
    let report = repository.run("check --since=HEAD --format=concise");
    assert_contains_but_not(&report.out, "duplicate-identity", "shared-state");
}

#[test]
fn workspaces_that_become_directories_abandon_their_states_wherever_the_name_is_in_the_path() {
    for directory in ["envs/ENV/a", "ENV/a", "a/ENV"] {
        let repository = with_workspaces("data", WORKSPACE_LIST);
        for (workspace, name) in [("dev", "dev-trial"), ("prod", "prod-sales")] {
            let arn = TOPIC_ARN.replace("sales", name);
            let topic = json!({ "arn": arn, "name": name });
            repository.import_state(&format!("a@{workspace}"), &[("aws_sns_topic.t", topic)]);
        }
        repository.delete_directory("a");
        repository.write("gantrycd.hcl", "");
        for (workspace, name) in [("dev", "dev-trial"), ("prod", "prod-sales")] {
            let topic = format!(r#"resource "aws_sns_topic" "t" {{ name = "{name}" }}"#);
            repository.add_stack(&directory.replace("ENV", workspace), &topic);
        }
        let findings = repository.findings("--since=HEAD --only=abandoned-state");
        assert_eq!(findings.len(), 2, "{directory}: {findings:?}");
    }
}
