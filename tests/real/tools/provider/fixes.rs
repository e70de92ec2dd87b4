//! Tests two quick fixes with real plans: the one that replaces a duplicate resource with a data
//! source, and "Keep the object", which stops an edit from destroying it. Stacks `a` and `b` start
//! out managing the same objects, and the fixes edit `b`.
//!
//! To *forget* an object is Terraform's term for removing it from the state without destroying it.
//! Where one string holds several files, each starts with a `#- path` line.

pub mod needed_objects;
mod surrounding_code;

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::example::Example;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::terraform;
use indoc::{formatdoc, indoc};
use serde_json::Value as Json;

use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::{arn_or_id, aws_types, check, items, read_state, text};

/// A resource named `this` for each type that the data source fix supports.
const SHARED_OBJECTS: &str = include_str!("shared_objects.tf");

/// Creates stacks `a` and `b` from the same files, both applied and managing the same objects.
fn stacks_sharing_objects(aws: &Cloud, tool: Tool, files: &str) -> Example {
    let workspace = Example::empty();
    let (file, version) = tool.version_file();
    workspace.write(&file, version);
    for stack in ["a", "b"] {
        terraform::write_files(&workspace.path(stack), files);
    }
    aws.apply(&workspace.path("a"));
    // AWS generates many of the IDs, so copy the state as if `b` had imported every object.
    let mut state = read_state(&workspace, "a");
    state["lineage"] = "b".into();
    workspace.write("b/terraform.tfstate", state.to_string());
    aws.run(&workspace.path("b"), &["get"]);
    workspace
}

/// Calls [`apply_fix`] until no matching fix is left, and returns how many were applied. It stops
/// at 100, in case a fix never resolves its finding.
fn apply_fixes(workspace: &Example, title: &str) -> usize {
    std::iter::from_fn(|| apply_fix(workspace, title))
        .take(100)
        .count()
}

/// Applies the first fix in stack `b` whose title starts with `title`, or returns `None` if there
/// isn't one.
fn apply_fix(workspace: &Example, title: &str) -> Option<()> {
    let findings = check(workspace.root(), &[]);
    let fix = findings
        .iter()
        .filter(|finding| finding["stack"] == "b")
        .flat_map(|finding| items(&finding["fixes"]))
        .find(|fix| text(&fix["title"]).starts_with(title))?;
    apply_edits(workspace, fix);
    Some(())
}

/// Writes the text edits of a fix from the JSON report to the workspace.
pub fn apply_edits(workspace: &Example, fix: &Json) {
    let mut edits = items(&fix["edits"]).to_vec();
    edits.sort_by_key(edited_range);
    // Work backward, so that the positions of the remaining edits stay valid.
    for edit in edits.iter().rev() {
        let mut file = workspace.read(text(&edit["path"]));
        let [start, end] = edited_range(edit).map(|[line, column]| {
            file.split_inclusive('\n')
                .take(line)
                .map(str::len)
                .sum::<usize>()
                + column
        });
        file.replace_range(start..end, text(&edit["new_text"]));
        workspace.write(text(&edit["path"]), file);
    }
}

/// Returns the `[line, column]` of an edit's start and end. The files are ASCII, so columns are
/// byte offsets.
fn edited_range(edit: &Json) -> [[usize; 2]; 2] {
    ["start", "end"].map(|end| {
        ["line", "character"].map(|part| edit["range"][end][part].as_u64().unwrap() as usize)
    })
}

/// Groups a plan's resource addresses by their actions, written as JSON such as `["delete"]`.
pub fn actions(plan: &Json) -> BTreeMap<String, BTreeSet<&str>> {
    assert_eq!(plan["errored"], false);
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
#[ignore = "needs Terraform, the AWS provider and moto"]
fn quick_fix_that_replaces_a_resource_with_a_data_source_reads_the_same_object_for_every_type() {
    // Resource types behave the same in Terraform and OpenTofu, so one of them is enough.
    let tool = Tool::Terraform;
    // The built-in table of AWS types has a `data_source` entry for each type that the fix
    // supports.
    let mut table = aws_types();
    table.retain(|_, entry| entry["data_source"].is_object());
    // Add a local value per type that refers to every attribute in that entry, such as
    // `aws_sns_topic.this.arn`. The fix points these references at the data source, so the plan
    // fails if it lacks one of the attributes.
    let mut files = format!("#- main.tf\n{SHARED_OBJECTS}#- references.tf\n");
    for (name, entry) in &table {
        // These resources use `for_each` or `count`.
        let instance = match &**name {
            "aws_security_group" => r#"["api"]"#,
            "aws_sqs_queue" => r#"["jobs"]"#,
            "aws_subnet" => "[*]",
            _ => "",
        };
        let attributes = entry["data_source"]["attributes"]
            .as_str()
            .unwrap()
            .split(' ');
        let references: Vec<_> = attributes
            .map(|it| format!("{name}.this{instance}.{it}"))
            .collect();
        files += &formatdoc! {"
            locals {{
              {name} = [{}]
            }}
        ", references.join(", ")};
    }
    let aws = Cloud::start(tool);
    let workspace = stacks_sharing_objects(&aws, tool, &files);

    assert_eq!(
        apply_fixes(
            &workspace,
            "Replace with a data source, and keep it in stack `a`"
        ),
        table.len()
    );

    // The fixes leave the code formatted.
    aws.run(&workspace.path("b"), &["fmt", "-check"]);
    let plan = aws.plan(&workspace.path("b"), &[]);
    let resources = plan["prior_state"]["values"]["root_module"]["resources"]
        .as_array()
        .unwrap();
    // Maps the address of each resource or data source, without `data.`, to its ARN or ID.
    let arns = |mode: &str| -> BTreeMap<&str, &str> {
        let resources = resources.iter().filter(|it| it["mode"] == mode);
        let arns = resources.map(|it| {
            let address = it["address"].as_str().unwrap().trim_start_matches("data.");
            (address, arn_or_id(&it["values"]))
        });
        arns.collect()
    };
    // The plan forgets every resource, and does nothing else.
    let forgotten = (
        r#"["forget"]"#.to_owned(),
        arns("managed").into_keys().collect(),
    );
    assert_eq!(actions(&plan), [forgotten].into());
    // Each data source finds the object that the resource with the same address managed.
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
#[ignore = "needs OpenTofu, Terraform, the AWS provider and moto"]
fn real_plan_destroys_no_shared_object_after_applying_the_quick_fixes_that_keep_it() {
    with_each_tool(keep_destroyed_objects);
}

/// Edits `b` so that it would destroy all nine shared objects, and then applies the "Keep the
/// object" fixes. The resource and module names say what the edit does to each: `deleted` is
/// deleted, `counted` gets `count = 0`, and so on.
fn keep_destroyed_objects(tool: Tool) {
    let before = indoc! {r#"
        #- main.tf
        resource "aws_sns_topic" "deleted" {}
        resource "aws_sns_topic" "counted" {}
        resource "aws_sns_topic" "removed" {}
        resource "aws_sns_topic" "moved" {}
        resource "aws_cloudwatch_log_group" "old_label" { name = "/app" }
        resource "aws_s3_bucket" "with_setting" { bucket = "shop" }
        resource "aws_s3_bucket_public_access_block" "setting" { bucket = aws_s3_bucket.with_setting.id }
        module "deleted" {
          source   = "./m"
          for_each = toset(["k"])
        }
        module "emptied" {
          source = "./m"
        }
        #- m/main.tf
        resource "aws_sns_topic" "q" {}
    "#};
    let after = indoc! {r#"
        #- main.tf
        resource "aws_sns_topic" "counted" {
          count = 0
        }
        resource "aws_cloudwatch_log_group" "new_label" { name = "/app" }
        removed {
          from = aws_sns_topic.removed
        }
        moved {
          from = aws_sns_topic.moved
          to   = aws_sns_topic.target
        }
        module "emptied" {
          source = "./m"
        }
        #- m/main.tf
    "#};
    let aws = Cloud::start(tool);
    let workspace = stacks_sharing_objects(&aws, tool, before);
    terraform::write_files(&workspace.path("b"), after);
    // Summarizes the plan as one `COUNT ACTIONS` string per kind of change, sorted by action.
    let count_actions = || -> Vec<_> {
        let plan = aws.plan(&workspace.path("b"), &[]);
        actions(&plan)
            .iter()
            .map(|(action, it)| format!("{} {action}", it.len()))
            .collect()
    };
    // OpenTofu forgets an object whose `removed` block doesn't set `destroy`, while Terraform
    // destroys it.
    let destroyed = if tool == Tool::OpenTofu { 8 } else { 9 };
    // Entry 0 is the creation of `new_label`, and entry 1 counts the deletions.
    assert_eq!(count_actions()[1], format!(r#"{destroyed} ["delete"]"#));
    // The fix for the bucket also offers to keep one related resource, its public access block.
    assert!(
        apply_fix(
            &workspace,
            "Keep the object: remove `aws_s3_bucket.with_setting` from stack `b` with \
             `destroy = false`, and keep 1"
        )
        .is_some()
    );
    // That kept two objects, and each of the others needs a fix of its own.
    assert_eq!(apply_fixes(&workspace, "Keep the object"), destroyed - 2);
    // The log group is moved to its new name, and everything else is forgotten.
    assert_eq!(count_actions(), [r#"8 ["forget"]"#, r#"1 ["no-op"]"#]);
}
