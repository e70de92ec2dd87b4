//! Tests for a resource that uses an object from another stack, which we can tell because its state
//! contains the object's ID. `explain` and `graph` show such a *use*. Unlike reading remote state,
//! it doesn't contribute to cycles, apply order or the output of `export`.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use super::{json, run};

const SUBNET: &str = "subnet-0123456789abcdef0";

/// Creates stack `web`, which uses a subnet from stack `net` through a sensitive attribute. `net`
/// reads the state of `web`, so the use would close a cycle if it were an ordinary dependency.
fn workspace() -> Example {
    let workspace = Example::empty();
    let remote_state = indoc! {r#"
        data "terraform_remote_state" "web" {
          backend = "local"
          config = { path = "../web/terraform.tfstate" }
        }
    "#};
    let sensitive = json!([[{ "type": "get_attr", "value": "subnet_id" }]]);
    let instance_in_subnet =
        json!({ "attributes": { "subnet_id": SUBNET }, "sensitive_attributes": sensitive });
    // Each stack has one resource named `x`, with `instance` as its entry in the state.
    for (name, resource_type, instance, extra_code) in [
        (
            "net",
            "aws_subnet",
            json!({ "attributes": { "id": SUBNET } }),
            remote_state,
        ),
        ("web", "aws_instance", instance_in_subnet, ""),
    ] {
        let resource = json!({
            "mode": "managed", "type": resource_type, "name": "x", "instances": [instance],
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        });
        let state = json!({ "version": 4, "serial": 1, "lineage": name, "resources": [resource] });
        workspace.write(&format!("{name}/terraform.tfstate"), state.to_string());
        let text = format!("resource \"{resource_type}\" \"x\" {{}}\n{extra_code}");
        workspace.write(&format!("{name}/main.tf"), text);
    }
    workspace
}

/// Returns the output of `command`, which must succeed without revealing the sensitive subnet ID.
#[track_caller]
fn text_output(workspace: &Example, command: &str) -> String {
    let result = run(workspace.root(), &Vec::from_iter(command.split(' ')));
    assert_eq!(result.code, Some(0), "{result:#?}");
    assert!(!result.out.contains(SUBNET), "{}", result.out);
    result.out
}

/// Returns the output of `command` with `--format json`.
fn json_output(workspace: &Example, command: &str) -> Value {
    serde_json::from_str(&text_output(workspace, &format!("{command} --format json"))).unwrap()
}

#[test]
fn explain_shows_both_sides_when_a_resource_uses_the_id_of_another_stacks_subnet() {
    let workspace = workspace();
    for (subject, expected) in [
        (
            "aws_subnet.x",
            "used by\n      `aws_instance.x` in stack `web` (web/main.tf:1:1) in `subnet_id`\n",
        ),
        (
            "aws_instance.x",
            "uses\n      `aws_subnet.x` in stack `net` (net/main.tf:1:1) in `subnet_id`\n",
        ),
        (
            "net",
            "Used by\n    web\n      aws_instance.x uses aws_subnet.x in subnet_id\n",
        ),
        (
            "web",
            "Uses objects in\n    net\n      aws_instance.x uses aws_subnet.x in subnet_id\n",
        ),
    ] {
        let text = text_output(&workspace, &format!("explain {subject}"));
        assert!(text.contains(expected), "{text}");
    }
    // The JSON output shows both directions too. The state contains the ID, so the use is `proven`.
    let owner = &json_output(&workspace, "explain aws_subnet.x")["resources"][0];
    let consumer = json!({
        "stack": "web", "address": "aws_instance.x", "attributes": ["subnet_id"], "grade": "proven",
    });
    assert_eq!(
        [&owner["used_by"], &owner["uses"]],
        [&json!([consumer]), &json!([])]
    );
    let web = &json_output(&workspace, "explain web")["stacks"][0];
    // `reads` lists ordinary dependencies, such as remote state, and `web` has none.
    assert_eq!(web["reads"], json!([]));
    assert_eq!(web["uses"][0]["kind"], "uses");
    assert_eq!(
        web["uses"],
        json_output(&workspace, "explain net")["stacks"][0]["used_by"]
    );
}

#[test]
fn every_graph_format_shows_the_use_of_another_stacks_subnet_id_without_reporting_a_cycle() {
    let workspace = workspace();
    for (format, expected) in [
        ("dot", r#""web" -> "net" [label="1 use""#),
        ("mermaid", "n1 --o|1 use| n0"),
        ("svg", "<title>web depends on net</title>"),
        ("html", r#""attribute":"subnet_id""#),
    ] {
        let text = text_output(&workspace, &format!("graph --format {format}"));
        assert!(text.contains(expected), "{text}");
    }
    let graph = json_output(&workspace, "graph");
    // The first dependency is the remote state that `net` reads, and the second is the use.
    let dependency = &graph["dependencies"][1];
    assert_eq!(dependency["reader"], "web");
    assert_eq!(dependency["cycle"], Value::Null);
    assert_eq!(dependency["objects"][0]["kind"], "uses");
    assert_eq!(dependency["objects"][0]["type"], "aws_subnet");
    assert_eq!(graph["cycles"], json!([]));
}

#[test]
fn using_another_stacks_subnet_id_is_not_a_dependency_for_check_affected_or_export() {
    let workspace = workspace();
    assert!(text_output(&workspace, "check").starts_with("0 errors, 0 warnings, 0 notes"));
    // These commands only see the remote state dependency of `net` on `web`.
    assert_eq!(text_output(&workspace, "affected --order ."), "web\nnet\n");
    assert_eq!(text_output(&workspace, "affected net"), "net\n");
    let exported = json(&run(workspace.root(), &["export", "--format", "json"]));
    assert_eq!(exported["dependencies"].as_array().unwrap().len(), 1);
}
