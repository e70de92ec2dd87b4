//! Helpers for the submodules, which test that all features agree about a conflict between stacks:
//! path arguments to `check`, baselines, `allow` comments, the Markdown summary and the graph. In
//! the typical conflict, one stack deletes the SNS topic `pages` while another looks it up.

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
/// A data source that looks up the SNS topic `pages`.
const TOPIC_LOOKUP: &str = indoc! {r#"
    data "aws_sns_topic" "t" {
      name = "pages"
    }
"#};

/// Creates a workspace with only a `gantrycd.hcl`, which marks its root.
fn empty_workspace() -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    workspace
}

/// Builds a resource for a state file. `address` is `[module.NAME.][data.]TYPE.NAME`.
fn resource_in_state(address: &str, attributes: Value) -> Value {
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

/// Builds a state resource at `address` for the SNS topic called `name`.
fn topic_in_state(address: &str, name: &str) -> Value {
    let arn = format!("arn:aws:sns:eu-west-1:111122223333:{name}");
    let attributes = json!({ "arn": arn, "id": arn, "name": name, "tags": {}, "tags_all": {} });
    resource_in_state(address, attributes)
}

/// Writes a stack with [`PROVIDER`] and `code` as its configuration, and `resources` in its state.
fn write_with_state(workspace: &Example, stack: &str, code: &str, resources: &[Value]) {
    workspace
        .stack(stack)
        .blocks(PROVIDER)
        .blocks(code)
        .state(resources.to_vec())
        .write();
}

/// Writes an applied stack that looks up the topic `pages`.
fn write_topic_consumer(workspace: &Example, stack: &str) {
    let read = topic_in_state("data.aws_sns_topic.t", "pages");
    write_with_state(workspace, stack, TOPIC_LOOKUP, &[read]);
}

/// Returns the JSON report of `check`.
fn check_json(workspace: &Example, options: &[&str]) -> Value {
    let arguments = [&["check", "--format", "json"], options].concat();
    json(&run(workspace.root(), &arguments))
}

/// Returns the findings of `check`, each as `STACK CODE`.
fn list_findings(workspace: &Example, options: &[&str]) -> Vec<String> {
    let report = check_json(workspace, options);
    let findings = report["findings"].as_array().unwrap().iter();
    let describe = |it: &Value| format!("{} {}", it["stack"], it["code"]).replace('"', "");
    findings.map(describe).collect()
}
