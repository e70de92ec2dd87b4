//! Tests for fix validation, which applies edits to a copy of the snapshot and rejects those that
//! introduce a problem.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address and its ARN.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_checks::internals::{are_contained, removed_block};
use gantrycd_checks::{Edit, try_edits};
use gantrycd_language::eval::Location;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Builds an edit that replaces the first occurrence of `old` in the file `path` with `new`.
fn edit(snapshot: &Snapshot, [path, old, new]: [&str; 3]) -> Edit {
    let path: Arc<Path> = snapshot.root.join(path).into();
    let start = snapshot.source(&path).unwrap().text().find(old).unwrap();
    Edit::new(
        Location::new(&path, Span::new(start, start + old.len())),
        new,
    )
}

/// Validates a `[path, old, new]` edit, and returns the reason if it is rejected.
///
/// If it is accepted, returns the predicted action for each resource instance (*row*) in all
/// stacks, such as `[Keep, Create]`, after checking that a fresh analysis agrees. `Forget` means
/// that a `removed` block drops the resource from the state without destroying it.
fn outcome(fixture: &Fixture, change: [&str; 3]) -> String {
    let actions = |snapshot: &Snapshot| {
        let rows = snapshot
            .stacks
            .plan_all()
            .flat_map(|stack| stack.rows.unpack_all());
        format!("{:?}", Vec::from_iter(rows.map(|row| row.change.action)))
    };
    let snapshot = fixture.snapshot();
    let after = match try_edits(&snapshot, &[edit(&snapshot, change)]) {
        Ok(after) => after,
        Err(failure) => return failure.to_string(),
    };
    let path = fixture.path(change[0]);
    std::fs::write(&path, after.source(&path).unwrap().text()).unwrap();
    assert_eq!(actions(&after), actions(&fixture.snapshot()));
    actions(&after)
}

/// Two applied stacks with one bucket each. Tests add blocks to `b` by replacing `# end`.
const STACKS: &str = indoc! {r#"
    #- m/main.tf
    variable "name" {}
    resource "aws_s3_bucket" "b" { bucket = "${var.name}-files" }
    #- a/main.tf
    variable "name" {}
    module "m" {
      source = "../m"
      name   = var.name
    }
    #- a/terraform.tfvars
    name = "shop"
    #- a/terraform.tfstate
    module.m.aws_s3_bucket.b arn=arn:aws:s3:::shop-files
    #- b/main.tf
    resource "aws_s3_bucket" "own" { bucket = "own" }
    # end
    #- b/terraform.tfstate
    aws_s3_bucket.own arn=arn:aws:s3:::own
"#};

#[test]
fn fix_that_would_break_a_stack_is_rejected_with_the_reason() {
    let replaced = "the next apply in stack `a` would replace `module.m.aws_s3_bucket.b`";
    let duplicate = r#"resource "aws_s3_bucket" "new" { bucket = "shop-files" }"#;
    // Each case is a `[path, old, new]` edit and the start of its outcome.
    for (change, expected) in [
        // Both edits rename the bucket `shop-files`.
        (["m/main.tf", "files", "logs"], replaced),
        (["a/terraform.tfvars", "shop", "web"], replaced),
        // The address becomes `aws_s3_bucket.new`, without a `moved` block.
        (
            ["b/main.tf", "own", "new"],
            "the next apply in stack `b` would destroy `aws_s3_bucket.own`",
        ),
        (
            ["b/main.tf", "}", ""],
            "`b/main.tf` would have a syntax error",
        ),
        (
            ["a/main.tf", "../m", "../n"],
            "stack `a` would end up with a different state or module",
        ),
        // The new bucket has the same name as the one in `a`.
        (
            ["b/main.tf", "# end", duplicate],
            "`aws_s3_bucket.new` in stack `b` would ",
        ),
        // For comparison, a new bucket with the unused name `web-files` is accepted.
        (
            ["b/main.tf", "# end", &duplicate.replace("shop", "web")],
            "[Keep, Keep, Create]",
        ),
    ] {
        let outcome = outcome(&Fixture::new(STACKS), change);
        assert!(outcome.starts_with(expected), "{change:?}: {outcome}");
    }
}

#[test]
fn fix_is_rejected_if_terraform_would_refuse_the_resulting_configuration() {
    let moved = |from: &str, to: &str| {
        formatdoc! {"
            moved {{
              from = aws_s3_bucket.{from}
              to = aws_s3_bucket.{to}
            }}
        "}
    };
    let import = |to: &str| {
        formatdoc! {"
            import {{
              to = aws_s3_bucket.{to}
              id = local.id
            }}
        "}
    };
    // Each case is the blocks added to `b` and the end of the outcome.
    for (blocks, expected) in [
        (
            moved("x", "own") + &moved("y", "own"),
            "`aws_s3_bucket.own` are ambiguous",
        ),
        (
            moved("x", "own") + &moved("x", "y"),
            "`aws_s3_bucket.x` are ambiguous",
        ),
        (
            moved("own", "x"),
            "is still declared, although a `moved` block moves it",
        ),
        (
            removed_block("aws_s3_bucket.own"),
            "is still declared, although a `removed` block removes it",
        ),
        (
            import("x"),
            "the import target `aws_s3_bucket.x` isn't declared",
        ),
        (import("own").repeat(2), "is imported twice"),
        (
            r#"resource "aws_s3_bucket" "own" {}"#.to_owned(),
            "is declared twice",
        ),
        // For comparison, a chain of moves, a repeated identical move and one import are valid.
        (
            moved("x", "y") + &moved("y", "own").repeat(2) + &import("own"),
            "[Keep, Keep]",
        ),
    ] {
        let outcome = outcome(&Fixture::new(STACKS), ["b/main.tf", "# end", &blocks]);
        assert!(outcome.ends_with(expected), "{blocks}: {outcome}");
    }
}

#[test]
fn fix_that_replaces_a_module_call_with_a_removed_block_passes_validation() {
    // The text of the whole `module "m"` block in `a`.
    let call = &STACKS[STACKS.find("module ").unwrap()..STACKS.find("\n#- a/terraform").unwrap()];
    let change = ["a/main.tf", call, &removed_block("module.m")];
    assert_eq!(outcome(&Fixture::new(STACKS), change), "[Forget, Keep]");
}

#[test]
fn fix_validation_reevaluates_an_edited_terragrunt_unit() {
    let unit = indoc! {r#"
        #- m/main.tf
        variable "name" {}
        resource "aws_s3_bucket" "b" { bucket = var.name }
        #- a/terragrunt.hcl
        terraform { source = "../m" }
        inputs = { name = "shop" }
        # end
        #- a/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::shop
        aws_s3_bucket.old arn=arn:aws:s3:::old
    "#};
    let generate = indoc! {r#"
        generate "kept" {
          path      = "kept.tf"
          if_exists = "overwrite"
          contents  = <<EOF
        CODE
        EOF
        }"#};
    // A `generate` block that writes a `removed` block for the bucket that is no longer declared.
    let kept = generate.replace("CODE", &removed_block("aws_s3_bucket.old"));
    let replaced = "the next apply in stack `a` would replace `aws_s3_bucket.b`";
    for (change, expected) in [
        (["a/terragrunt.hcl", "# end", &kept], "[Keep, Forget]"),
        // The generated file contains only the placeholder `CODE`, which is not valid HCL.
        (
            ["a/terragrunt.hcl", "# end", generate],
            "the code generated for stack `a` would have a syntax error",
        ),
        // Both edits rename the bucket.
        (["a/terragrunt.hcl", "shop", "web"], replaced),
        (["m/main.tf", "var.name", r#""web""#], replaced),
    ] {
        assert_eq!(outcome(&Fixture::new(unit), change), expected);
    }
}

#[test]
#[cfg(unix)]
fn fix_validation_covers_stacks_that_symlink_the_edited_file() {
    // The variable file lives in `b`, and `a` reads it through a symlink.
    let fixture = Fixture::new(&STACKS.replace("a/terraform.tfvars", "b/terraform.tfvars"));
    let [target, link] = ["b/terraform.tfvars", "a/terraform.tfvars"].map(|it| fixture.path(it));
    std::os::unix::fs::symlink(target, link).unwrap();
    assert_eq!(
        outcome(&fixture, ["b/terraform.tfvars", "shop", "web"]),
        "the next apply in stack `a` would replace `module.m.aws_s3_bucket.b`"
    );
}

#[test]
fn fix_validation_ignores_the_saved_plan_of_an_edited_stack() {
    // The saved plan for `b` predates the edit, and says that nothing changes.
    let values = serde_json::json!({ "arn": "arn:aws:s3:::own", "bucket": "own" });
    let resource = serde_json::json!({
        "address": "aws_s3_bucket.own", "mode": "managed", "type": "aws_s3_bucket", "name": "own",
        "provider_name": "registry.terraform.io/hashicorp/aws", "values": values,
        "change": { "actions": ["no-op"], "before": values, "after": values },
    });
    let plan = serde_json::json!({
        "format_version": "1.2", "planned_values": {}, "resource_changes": [resource],
        "prior_state": { "values": { "root_module": { "resources": [resource] } } },
    });
    let snapshot = Fixture::new(STACKS).snapshot_with_plan("b", &plan);
    assert!(
        snapshot.stacks.plan_at(1).plan.is_some(),
        "`b` should use the saved plan"
    );
    // The edit changes the address to `aws_s3_bucket.new`, without a `moved` block.
    let failure = try_edits(&snapshot, &[edit(&snapshot, ["b/main.tf", "own", "new"])]).err();
    assert_eq!(
        failure.unwrap().to_string(),
        "the next apply in stack `b` would destroy `aws_s3_bucket.own`"
    );
}

/// Validation doesn't need to plan the stack again if the edits are *contained*: they only change
/// comments or one resource's gantrycd tags, or replace an unreferenced resource with a data source
/// and a `removed` block.
#[test]
fn fix_validation_skips_planning_only_for_edits_that_cannot_affect_other_blocks() {
    let main = indoc! {r#"
        #- main.tf
        # note
        resource "aws_sqs_queue" "a" {
          name = <<EOF
        # name
        EOF
          tags = { Team = "shop" }
        }
        resource "aws_sqs_queue" "read" { tags = { "gantrycd:resource-identity" = "old" } }
        resource "aws_sqs_queue" "unused" {}
        resource "aws_sqs_queue" "used" {}
        output "o" { value = [aws_sqs_queue.read.tags_all, aws_sqs_queue.used.arn, aws_sqs_queue.a.arn] }
    "#};
    let fixture = Fixture::new(main);
    let snapshot = fixture.snapshot();
    let block = |keyword: &str, name: &str| format!(r#"{keyword} "aws_sqs_queue" "{name}" {{}}"#);
    let as_data_source =
        |name: &str| block("data", name) + "\n" + &removed_block(&format!("aws_sqs_queue.{name}"));
    // Each case replaces the first occurrence of `old` in the file with `new`.
    for (old, new, is_contained) in [
        // Only a comment changes.
        ("note", "other note", true),
        // Without the newline, the comment swallows the next line.
        ("# note\n", "# note", false),
        // A comment becomes code.
        ("# note", "locals {}", false),
        // This looks like a comment, but is text in a heredoc.
        ("# name", "# other name", false),
        // A comment or a gantrycd tag is added inside a block.
        ("  tags", "  # note\n  tags", true),
        (
            "Team",
            r#""gantrycd:resource-identity" = "null", Team"#,
            true,
        ),
        // The value of the `Team` tag changes, which isn't a gantrycd tag.
        ("shop", "web", false),
        // A gantrycd tag changes, but the output reads that resource's tags.
        ("old", "new", false),
        // An unreferenced resource becomes a data source.
        (
            &block("resource", "unused"),
            &as_data_source("unused"),
            true,
        ),
        // Without a `removed` block, the queue would be destroyed.
        (
            &block("resource", "unused"),
            &block("data", "unused"),
            false,
        ),
        // The output refers to this resource.
        (&block("resource", "used"), &as_data_source("used"), false),
    ] {
        let edits = [edit(&snapshot, ["main.tf", old, new])];
        assert_eq!(are_contained(&snapshot, &edits), is_contained, "{new}");
    }
}

/// `tag:Vpc=main` is a tag in the state. Stack `b` finds the VPC by that tag, but nothing looks up
/// the role.
#[test]
fn fix_that_adds_a_tag_needs_full_validation_if_a_data_source_finds_the_resource_by_tags() {
    let vpc = "arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-0a0a0a0a .id=vpc-0a0a0a0a";
    let fixture = Fixture::new(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "v" {{ tags = {{ Vpc = "main" }} }}
        resource "aws_iam_role" "r" {{ tags = {{ Role = "main" }} }}
        #- a/terraform.tfstate
        aws_vpc.v {vpc} tag:Vpc=main
        #- b/main.tf
        data "aws_vpc" "v" {{ tags = {{ Vpc = "main" }} }}
        #- b/terraform.tfstate
        data.aws_vpc.v {vpc} tag:Vpc=main
    "#});
    let snapshot = fixture.snapshot();
    // Each edit inserts the opt-out tag before the tag `key`.
    for (key, is_contained) in [("Vpc", false), ("Role", true)] {
        let new = format!(r#""gantrycd:resource-identity" = "null", {key}"#);
        let edits = [edit(&snapshot, ["a/main.tf", key, &new])];
        assert_eq!(are_contained(&snapshot, &edits), is_contained, "{key}");
    }
}
