//! Tests that all features agree about a conflict between stacks: path arguments to `check`,
//! baselines, `allow` comments, the Markdown summary and the graph.

mod consumers;
mod paths;
mod pictures;
mod uncertainties;

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{json, run};

const PROVIDER: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
    }
"#};
const READER: &str = indoc! {r#"
    data "aws_sns_topic" "t" {
      name = "pages"
    }
"#};

fn workspace() -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    workspace
}

/// A resource of a state. `address` is `[module.NAME.][data.]TYPE.NAME`.
fn resource(address: &str, attributes: Value) -> Value {
    let parts: Vec<_> = address.split('.').collect();
    let mut resource = json!({
        "mode": if parts.contains(&"data") { "data" } else { "managed" },
        "type": parts[parts.len() - 2],
        "name": parts[parts.len() - 1],
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "schema_version": 0, "attributes": attributes }],
    });
    if parts[0] == "module" {
        resource["module"] = parts[..2].join(".").into();
    }
    resource
}

fn topic(address: &str, name: &str) -> Value {
    let arn = format!("arn:aws:sns:eu-west-1:111122223333:{name}");
    let attributes = json!({ "arn": arn, "id": arn, "name": name, "tags": {}, "tags_all": {} });
    resource(address, attributes)
}

fn write_with_state(workspace: &Example, stack: &str, code: &str, resources: &[Value]) {
    workspace
        .stack(stack)
        .blocks(PROVIDER)
        .blocks(code)
        .state(resources.to_vec())
        .write();
}

fn write_reader(workspace: &Example, stack: &str) {
    let read = topic("data.aws_sns_topic.t", "pages");
    write_with_state(workspace, stack, READER, &[read]);
}

fn check(workspace: &Example, options: &[&str]) -> Value {
    let arguments = [&["check", "--format", "json"], options].concat();
    json(&run(workspace.root(), &arguments))
}

/// The findings of `check`, each as `STACK CODE`.
fn reported(workspace: &Example, options: &[&str]) -> Vec<String> {
    let report = check(workspace, options);
    let findings = report["findings"].as_array().unwrap().iter();
    let describe = |it: &Value| format!("{} {}", it["stack"], it["code"]).replace('"', "");
    findings.map(describe).collect()
}
