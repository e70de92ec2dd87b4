//! Tests for Terraform workspaces that are only known because `gantrycd.hcl` declares them.

use indoc::indoc;

use super::*;

const OWNER: &str = indoc! {r#"
    variable "name" {}
    resource "aws_sns_topic" "t" { name = "${terraform.workspace}-${var.name}" }
"#};
const LIST: &str = indoc! {r#"
    stack "a" {
      workspaces = ["dev", "prod"]
      var_files = ["*.tfvars"]
    }
"#};
const LABEL: &str = "stack \"a@prod\" { var_files = [\"*.tfvars\"] }\n";

/// `b` manages or reads the topic of `a@prod`.
fn repository(keyword: &str, settings: &str) -> Repository {
    let other = format!("{keyword} \"aws_sns_topic\" \"t\" {{ name = \"prod-sales\" }}\n");
    let repository = Repository::new(&[("a", OWNER), ("b", &other)]);
    repository.write("a/dev.tfvars", "name = \"trial\"\n");
    repository.write("a/prod.tfvars", "name = \"sales\"\n");
    repository.write("gantrycd.hcl", settings);
    repository.commit();
    repository
}

fn list_stacks(repository: &Repository) -> String {
    let status = super::json(&repository.run("status --format=json"));
    let stacks = status["stacks"].as_array().unwrap().iter();
    Vec::from_iter(stacks.map(|it| it["name"].as_str().unwrap())).join(" ")
}

#[test]
fn a_declared_workspace_has_its_name_and_its_variables() {
    for settings in [LIST, LABEL] {
        assert_eq!(
            repository("resource", settings).findings("--only=duplicate-identity"),
            [
                "error duplicate-identity a@prod",
                "error duplicate-identity b"
            ]
        );
    }
    let with_glob = repository("resource", &LABEL.replace("a@", "**@"));
    assert_eq!(list_stacks(&with_glob), "a b");
    assert_eq!(with_glob.run("check").code, Some(0));
}

#[test]
fn a_change_harms_only_the_readers_of_its_workspace() {
    let repository = repository("data", LIST);
    repository.edit("a/dev.tfvars", "trial", "other");
    assert_eq!(repository.new_findings(), NOTHING);
    repository.write("a/main.tf", "variable \"name\" {}\n");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a@prod"]);
}

#[test]
fn only_a_list_hides_a_default_workspace_without_resources() {
    for (settings, stacks) in [
        (LABEL, "a a@prod b"),
        (&LIST.replace("dev", "default"), "a a@prod b"),
    ] {
        assert_eq!(list_stacks(&repository("data", settings)), stacks);
    }
    let repository = repository("data", LIST);
    repository.import_state("a", &[]);
    assert_eq!(list_stacks(&repository), "a@dev a@prod b");
    repository.import_state("a", &[("aws_sns_topic.t", json!({ "name": "old" }))]);
    assert_eq!(list_stacks(&repository), "a a@dev a@prod b");
}

#[test]
fn a_new_resource_is_listed_while_its_stack_seems_to_share_a_state() {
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
        "stack \"a\" { workspaces = [\"one\"] }\nstack \"b\" { workspaces = [\"two\"] }\n",
    );
    let report = repository.run("check --since=HEAD --format=concise");
    assert_says(&report.out, "duplicate-identity", "shared-state");
}
