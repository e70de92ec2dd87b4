//! Tests for Terraform workspaces that are only known because `gantrycd.hcl` declares them. Each
//! workspace is a separate stack, such as `a@prod`, and plain `a` is the default workspace.

use indoc::indoc;

use super::*;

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

/// Commits stack `a` with these settings, and stack `b`, which manages or reads the topic of
/// `a@prod` depending on whether `keyword` is `resource` or `data`.
fn repository(keyword: &str, settings: &str) -> Repository {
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
fn declared_workspace_is_evaluated_with_its_own_name_and_variable_file() {
    for settings in [WORKSPACE_LIST, WORKSPACE_LABEL] {
        assert_eq!(
            repository("resource", settings).findings("--only=duplicate-identity"),
            [
                "error duplicate-identity a@prod",
                "error duplicate-identity b"
            ]
        );
    }
    // A glob configures existing workspaces, but doesn't declare any.
    let with_glob = repository("resource", &WORKSPACE_LABEL.replace("a@", "**@"));
    assert_eq!(list_stacks(&with_glob), "a b");
    assert_eq!(with_glob.run("check").code, Some(0));
}

#[test]
fn edit_breaks_only_the_consumers_of_the_affected_workspace() {
    let repository = repository("data", WORKSPACE_LIST);
    repository.edit("a/dev.tfvars", "trial", "other");
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("a/main.tf", "variable \"name\" {}\n");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a@prod"]);
}

#[test]
fn default_workspace_is_hidden_only_if_it_is_empty_and_missing_from_the_list() {
    for (settings, stacks) in [
        (WORKSPACE_LABEL, "a a@prod b"),
        (&WORKSPACE_LIST.replace("dev", "default"), "a a@prod b"),
    ] {
        assert_eq!(list_stacks(&repository("data", settings)), stacks);
    }
    let repository = repository("data", WORKSPACE_LIST);
    repository.import_state("a", &[]);
    assert_eq!(list_stacks(&repository), "a@dev a@prod b");
    repository.import_state("a", &[("aws_sns_topic.t", json!({ "name": "old" }))]);
    assert_eq!(list_stacks(&repository), "a a@dev a@prod b");
}

#[test]
fn new_resource_is_listed_as_not_checked_while_its_stack_seems_to_share_a_state() {
    let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
    repository.edit("b/setup.tf", "\"b\"", "\"a\"");
    repository.commit();
    assert!(repository.run("check").out.contains("set `workspaces`"));
    repository.write("b/topic.tf", TOPIC);
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let unchecked = report["summary"]["since"]["unchecked"].to_string();
    assert!(unchecked.contains("aws_sns_topic.sales"), "{report}");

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
