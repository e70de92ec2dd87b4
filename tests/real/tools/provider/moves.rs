//! Tests that splitting a stack the way a user would doesn't create or destroy any object.
//!
//! The file `moving.tf` moves from stack `legacy` to stack `platform`, and `gantrycd-ls
//! finish-move` adds the `removed` and `import` blocks. `legacy` keeps one SSM parameter, which
//! refers to the DynamoDB table in that file. A third stack, `app`, reads the file's output and one
//! of its topics.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Outcome, Repository};
use gantrycd_support::programs::Tool;
use gantrycd_support::{terraform, test_editor};
use indoc::indoc;

use crate::tools::provider::cloud::Cloud;
use crate::tools::provider::step::Step;
use crate::tools::provider::{check, items, managed_objects, read_state, text};

const STACKS: [&str; 3] = ["legacy", "platform", "app"];
/// The contents of `moving.tf`: a DynamoDB table, an S3 bucket, SNS topics and an output.
pub const FEW_TYPES: &str = include_str!("moves/few_types.tf");

/// Application data in the table and the bucket, which would be lost if they were recreated. It is
/// applied from outside the workspace.
const CONTENTS: &str = indoc! {r#"
    provider "aws" {
      s3_use_path_style = true
    }
    resource "aws_dynamodb_table_item" "order" {
      table_name = "orders"
      hash_key   = "order"
      item       = jsonencode({ order = { S = "1001" } })
    }
    resource "aws_s3_object" "invoice" {
      bucket  = "acme-invoices"
      key     = "1001.txt"
      content = "paid"
    }
"#};

#[test]
#[ignore = "needs OpenTofu, the AWS provider and moto"]
fn splitting_a_stack_keeps_its_objects_and_their_data() {
    let tool = Tool::OpenTofu;
    let imported_types = split_stack(&Cloud::start(tool), tool, FEW_TYPES);
    // The table, the bucket and the topics.
    assert_eq!(imported_types.len(), 3);
}

/// Applies `blocks` as `legacy/moving.tf`, moves that file to `platform`, runs `finish-move`, and
/// applies the stacks in the recommended order. Returns the resource types that were imported.
pub fn split_stack(aws: &Cloud, tool: Tool, blocks: &str) -> BTreeSet<String> {
    let repository = apply_stacks(aws, tool, blocks);
    let contents = Example::empty();
    contents.write("main.tf", CONTENTS);
    aws.apply(contents.root());
    let before = list_objects(&repository);

    // Just moving the file leaves an unfinished move in both stacks, so `check` exits with 1 until
    // `finish-move` has run.
    let [old, new] = ["legacy/moving.tf", "platform/moving.tf"].map(|it| repository.path(it));
    fs::rename(old, new).unwrap();
    aws.run(&repository.path("platform"), &["get"]);
    let findings = check(repository.root(), &["--only=unfinished-move"]);
    let stacks = Vec::from_iter(findings.iter().map(|finding| &finding["stack"]));
    assert_eq!(stacks, ["legacy", "platform"]);
    run(&repository, "check legacy --only=unfinished-move", 1);
    run(&repository, "finish-move --write", 0);
    update_references(&repository);
    run(&repository, "check", 0);

    // `platform` must import the objects before the other stacks can rely on it.
    let order = run(&repository, "affected --since=HEAD --order", 0);
    assert_eq!(order.lines().next(), Some("platform"), "{order}");
    let mut imported = BTreeSet::new();
    for stack in order.split_whitespace() {
        imported.extend(check_and_apply(aws, &repository, stack));
    }

    // The objects are the same, `legacy` only has its SSM parameter, and no finding is left.
    assert_eq!(list_objects(&repository), before);
    assert_eq!(managed_objects(&read_state(&repository, "legacy")).len(), 1);
    run(&repository, "check --fail-on=information", 0);
    // If the table item or the S3 object had been lost, this plan would have changes and fail.
    aws.run(contents.root(), &["plan", "-detailed-exitcode"]);
    imported
}

/// Creates a Git repository with the three stacks from `moves/stacks.txt`, and applies them.
fn apply_stacks(aws: &Cloud, tool: Tool, blocks: &str) -> Repository {
    let repository = Repository::new("shop", Example::empty());
    terraform::write_files(repository.root(), include_str!("moves/stacks.txt"));
    let (file, version) = tool.version_file();
    repository.write(&file, version);
    repository.write("legacy/moving.tf", blocks);
    repository.commit(FIRST_COMMIT);
    for stack in STACKS {
        aws.apply(&repository.path(stack));
    }
    repository
}

/// Makes the edits that are left to the user: `app` reads the state of `platform` instead, and
/// `legacy` looks the table up with a data source.
fn update_references(workspace: &Example) {
    for (stack, old, new) in [
        ("app", "../legacy/", "../platform/"),
        (
            "legacy",
            "value = aws_dynamodb_table.",
            "value = data.aws_dynamodb_table.",
        ),
    ] {
        let (old, new) = (old.to_owned(), new.to_owned());
        Step::Replace { old, new }.write(workspace, stack);
    }
    let text = r#"data "aws_dynamodb_table" "orders" { name = "orders" }"#.to_owned();
    Step::Append { text }.write(workspace, "legacy");
}

/// Plans, checks and applies a stack, which must not create or delete anything. Returns the
/// resource types that it imports.
fn check_and_apply(aws: &Cloud, workspace: &Example, stack: &str) -> BTreeSet<String> {
    let directory = workspace.path(stack);
    let plan = aws.plan(&directory, &[]);
    assert_eq!(plan["errored"], false, "{stack}");
    let mut imported = BTreeSet::new();
    for resource in items(&plan["resource_changes"]) {
        let change = &resource["change"];
        let mut actions = items(&change["actions"]).iter();
        assert!(
            actions.all(|it| it != "create" && it != "delete"),
            "{stack}: {resource}"
        );
        if change["importing"].is_object() {
            imported.insert(text(&resource["type"]).to_owned());
        }
    }
    // Inside `.git`, the plan doesn't show up as a changed file.
    workspace.write(".git/plan.json", plan.to_string());
    let options = "--require-states --before-apply";
    run(
        workspace,
        &format!("check {stack} --plan={stack}=.git/plan.json {options}"),
        0,
    );
    aws.run(&directory, &["apply", "plan.bin"]);
    imported
}

/// Returns the ARN or ID of every object in any of the states, keyed by address.
fn list_objects(workspace: &Example) -> BTreeMap<String, String> {
    let states = STACKS.map(|stack| read_state(workspace, stack));
    let mut objects = BTreeMap::from_iter(states.iter().flat_map(managed_objects));
    // The provider generates an attachment's ID itself, so an import may change it.
    objects.retain(|address, _| !address.contains("_policy_attachment."));
    objects
}

/// Runs gantrycd-ls, asserts that it exits with `exit_code`, and returns its standard output.
#[track_caller]
fn run(workspace: &Example, arguments: &str, exit_code: i32) -> String {
    let mut command = test_editor::server();
    let outcome = Outcome::new(
        command
            .current_dir(workspace.root())
            .args(arguments.split(' ')),
    );
    assert_eq!(
        outcome.code, exit_code,
        "{arguments}\n{}{}",
        outcome.stdout, outcome.stderr
    );
    outcome.stdout
}
