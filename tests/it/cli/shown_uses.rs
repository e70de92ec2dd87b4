//! Tests that `explain` and `graph` show when a resource uses another stack's object by its ID.
//! Such uses don't contribute to cycles, apply order or the export.

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use super::{json, run};

const SUBNET: &str = "subnet-0123456789abcdef0";

/// Creates stack `web`, which uses a subnet from stack `net` through a sensitive attribute. `net`
/// reads the state of `web`, so the use would close a cycle if it were an ordinary dependency.
fn workspace() -> Example {
    let workspace = Example::empty();
    let reader = indoc! {r#"
        data "terraform_remote_state" "web" {
          backend = "local"
          config = { path = "../web/terraform.tfstate" }
        }
    "#};
    let sensitive = json!([[{ "type": "get_attr", "value": "subnet_id" }]]);
    let user = json!({ "attributes": { "subnet_id": SUBNET }, "sensitive_attributes": sensitive });
    for (name, resource_type, instance, more) in [
        (
            "net",
            "aws_subnet",
            json!({ "attributes": { "id": SUBNET } }),
            reader,
        ),
        ("web", "aws_instance", user, ""),
    ] {
        let resource = json!({
            "mode": "managed", "type": resource_type, "name": "x", "instances": [instance],
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        });
        let state = json!({ "version": 4, "serial": 1, "lineage": name, "resources": [resource] });
        workspace.write(&format!("{name}/terraform.tfstate"), state.to_string());
        let text = format!("resource \"{resource_type}\" \"x\" {{}}\n{more}");
        workspace.write(&format!("{name}/main.tf"), text);
    }
    workspace
}

/// Returns the output of `command`, which must succeed without revealing the sensitive subnet ID.
#[track_caller]
fn print(workspace: &Example, command: &str) -> String {
    let result = run(workspace.root(), &Vec::from_iter(command.split(' ')));
    assert_eq!(result.code, Some(0), "{result:#?}");
    assert!(!result.out.contains(SUBNET), "{}", result.out);
    result.out
}

fn document(workspace: &Example, command: &str) -> Value {
    serde_json::from_str(&print(workspace, &format!("{command} --format json"))).unwrap()
}

#[test]
fn explain_shows_a_reference_by_id_on_both_the_consumer_and_the_owner() {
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
        let text = print(&workspace, &format!("explain {subject}"));
        assert!(text.contains(expected), "{text}");
    }
    let owner = &document(&workspace, "explain aws_subnet.x")["resources"][0];
    let user = json!({
        "stack": "web", "address": "aws_instance.x", "attributes": ["subnet_id"], "grade": "proven",
    });
    assert_eq!(
        [&owner["used_by"], &owner["uses"]],
        [&json!([user]), &json!([])]
    );
    let web = &document(&workspace, "explain web")["stacks"][0];
    assert_eq!(web["reads"], json!([]));
    assert_eq!(web["uses"][0]["kind"], "uses");
    assert_eq!(
        web["uses"],
        document(&workspace, "explain net")["stacks"][0]["used_by"]
    );
}

#[test]
fn every_graph_format_shows_a_reference_by_id_without_forming_a_cycle() {
    let workspace = workspace();
    for (format, expected) in [
        ("dot", r#""web" -> "net" [label="1 use""#),
        ("mermaid", "n1 --o|1 use| n0"),
        ("svg", "<title>web depends on net: uses 1 object</title>"),
        ("html", r#""attribute":"subnet_id""#),
    ] {
        let text = print(&workspace, &format!("graph --format {format}"));
        assert!(text.contains(expected), "{text}");
    }
    let graph = document(&workspace, "graph");
    let (line, object) = (
        &graph["dependencies"][1],
        &graph["dependencies"][1]["objects"][0],
    );
    assert_eq!(
        json!([
            line["reader"],
            line["cycle"],
            object["kind"],
            object["type"],
            graph["cycles"]
        ]),
        json!(["web", null, "uses", "aws_subnet", []])
    );
}

#[test]
fn a_reference_by_id_does_not_change_check_affected_or_export() {
    let workspace = workspace();
    assert!(print(&workspace, "check").starts_with("0 errors, 0 warnings, 0 notes"));
    assert_eq!(print(&workspace, "affected --order ."), "web\nnet\n");
    assert_eq!(print(&workspace, "affected net"), "net\n");
    let exported = json(&run(workspace.root(), &["export", "--format", "json"]));
    assert_eq!(exported["dependencies"].as_array().unwrap().len(), 1);
}
