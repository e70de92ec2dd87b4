//! The real plan after a quick fix destroys nothing that another stack manages.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_ls::checks;
use serde_json::Value as Json;

use crate::analyse;
use crate::support::example::Example;
use crate::support::simulated_aws::SimulatedAws;
use crate::support::terraform;

const SHARED_OBJECTS: &str = include_str!("shared_objects.tf");
const DATA_SOURCES: &str = include_str!("../../src/checks/fixes/aws-data-sources.json");

/// The stacks `a` and `b`, which are applied and manage the same objects.
fn apply_twice(aws: &SimulatedAws, files: &str) -> Example {
    let workspace = Example::empty();
    for stack in ["a", "b"] {
        terraform::write_files(&workspace.path(stack), files);
    }
    aws.apply(&workspace.path("a"));
    // As if `b` had imported each object: AWS chooses the ids of many of them.
    let mut state: Json = serde_json::from_str(&workspace.read("a/terraform.tfstate")).unwrap();
    state["lineage"] = "b".into();
    workspace.write("b/terraform.tfstate", state.to_string());
    aws.apply(&workspace.path("b"));
    workspace
}

/// Applies the fixes with this title one after the other, and returns their number.
fn apply_fixes(workspace: &Example, title: &str) -> usize {
    let apply_one = || {
        let snapshot = analyse(workspace.root(), "b");
        let findings = checks::run(&snapshot, &Default::default());
        let in_b = findings
            .iter()
            .filter(|it| it.stack.as_deref() == Some("b"));
        let mut fix = in_b
            .flat_map(|it| it.fixes(&snapshot))
            .find(|it| it.title.starts_with(title))?;
        fix.edits.sort_by_key(|edit| edit.location.span);
        for edit in fix.edits.iter().rev() {
            let mut text = fs::read_to_string(&edit.location.path).unwrap();
            text.replace_range(edit.location.span.range(), &edit.new_text);
            fs::write(&edit.location.path, text).unwrap();
        }
        Some(())
    };
    std::iter::from_fn(apply_one).take(100).count()
}

/// The addresses in a plan, by their actions.
fn actions(plan: &Json) -> BTreeMap<String, BTreeSet<&str>> {
    let mut actions: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for change in plan["resource_changes"].as_array().unwrap() {
        let addresses = actions
            .entry(change["change"]["actions"].to_string())
            .or_default();
        addresses.insert(change["address"].as_str().unwrap());
    }
    actions
}

#[test]
fn each_type_is_forgotten_and_read_as_data() {
    if !terraform::can_test("quick fixes in real plans") {
        return;
    }
    let table: BTreeMap<&str, Json> = serde_json::from_str(DATA_SOURCES).unwrap();
    let types: Vec<_> = table.keys().copied().collect();
    // Terraform validates that the data source has each attribute of the table.
    let mut files = format!("#- main.tf\n{SHARED_OBJECTS}#- references.tf\n");
    for (name, data_source) in &table {
        let instance = match *name {
            "aws_security_group" => "[\"api\"]",
            "aws_sqs_queue" => "[\"jobs\"]",
            "aws_subnet" => "[*]",
            _ => "",
        };
        let attributes = data_source["attributes"].as_str().unwrap().split(' ');
        let references: Vec<_> = attributes
            .map(|it| format!("{name}.this{instance}.{it}"))
            .collect();
        files += &format!("locals {{\n  {name} = [{}]\n}}\n", references.join(", "));
    }
    let aws = SimulatedAws::start(&types);
    let workspace = apply_twice(&aws, &files);

    assert_eq!(
        apply_fixes(&workspace, "Read it here, manage it in a"),
        types.len()
    );

    aws.run(&workspace.path("b"), &["fmt", "-check"]);
    let plan = aws.plan(&workspace.path("b"));
    let resources = plan["prior_state"]["values"]["root_module"]["resources"]
        .as_array()
        .unwrap();
    let arns = |mode: &str| -> BTreeMap<&str, &Json> {
        let resources = resources.iter().filter(|it| it["mode"] == mode);
        let arns = resources.map(|it| {
            let address = it["address"].as_str().unwrap().trim_start_matches("data.");
            (
                address,
                it["values"]
                    .get("db_instance_arn")
                    .unwrap_or(&it["values"]["arn"]),
            )
        });
        arns.collect()
    };
    let forgotten = (
        r#"["forget"]"#.to_owned(),
        arns("managed").into_keys().collect(),
    );
    assert_eq!(actions(&plan), [forgotten].into());
    let (managed, read) = (arns("managed"), arns("data"));
    let wrong = managed
        .iter()
        .map(|(address, arn)| (address, arn, read.get(address)));
    let wrong: Vec<_> = wrong
        .filter(|(_, managed, read)| Some(*managed) != *read)
        .collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn destroyed_objects_are_forgotten_instead() {
    if !terraform::can_test("quick fixes in real plans") {
        return;
    }
    let before = r#"#- main.tf
resource "aws_sqs_queue" "deleted" {}
resource "aws_sqs_queue" "counted" {}
resource "aws_sqs_queue" "removed" {}
resource "aws_sqs_queue" "moved" {}
module "deleted" {
  source   = "./m"
  for_each = toset(["k"])
}
module "emptied" {
  source = "./m"
}
#- m/main.tf
resource "aws_sqs_queue" "q" {}
"#;
    let after = r#"#- main.tf
resource "aws_sqs_queue" "counted" {
  count = 0
}
removed {
  from = aws_sqs_queue.removed
}
moved {
  from = aws_sqs_queue.moved
  to   = aws_sqs_queue.target
}
module "emptied" {
  source = "./m"
}
#- m/main.tf
#- .terraform-version
1.11.4
"#;
    let aws = SimulatedAws::start(&["aws_sqs_queue"]);
    let workspace = apply_twice(&aws, before);
    terraform::write_files(&workspace.path("b"), after);
    let count_actions = || -> Vec<_> {
        let plan = aws.plan(&workspace.path("b"));
        actions(&plan)
            .iter()
            .map(|(action, it)| format!("{} {action}", it.len()))
            .collect()
    };
    assert_eq!(count_actions(), [r#"6 ["delete"]"#]);
    assert_eq!(apply_fixes(&workspace, "Keep the object"), 6);
    assert_eq!(count_actions(), [r#"6 ["forget"]"#]);
}
