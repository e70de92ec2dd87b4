//! Tests that `check --since` reports the *new* findings that a change introduces, but not the
//! *old* ones that already exist in the base revision.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`, and `TOPIC_LOOKUP`
//! reads the topic. `remote_state(KEY)` reads the output `id` from the state with that backend key.
//! Each stack's backend key, which is its name, and its AWS account are set in its `setup.tf`.
//! `new_findings` runs `check --since=HEAD` and `findings("")` a plain `check`. Both list `SEVERITY
//! CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

/// A queue whose gantrycd tag is `null` rather than `"null"`, which the `bare-null` check reports.
const BARE_NULL: &str = indoc! {r#"
    resource "aws_sqs_queue" "jobs" {
      tags = { "gantrycd:resource-identity" = null }
    }
"#};

/// Commits stacks that already contain a duplicate, a missing output, a misused tag and a syntax
/// error.
fn with_old_findings() -> Repository {
    let repository = Repository::new(&[("a", BUCKET), ("b", BUCKET), ("c", &remote_state("a"))]);
    repository.write("b/queue.tf", BARE_NULL);
    repository.add_stack(
        "d",
        indoc! {"
            locals {
              a = = 1
            }
        "},
    );
    repository.commit();
    // Make sure that all four mistakes are reported without `--since`.
    assert!(repository.findings("").len() >= 4);
    repository
}

#[test]
fn findings_that_exist_in_the_base_are_counted_but_not_shown() {
    let repository = with_old_findings();
    repository.write("a/more.tf", TOPIC);
    let checked = repository.run("check --since=main");
    assert_eq!(checked.code, Some(0), "{checked:?}");
    assert!(
        checked.out.contains("so not shown: 1 error, 3 warnings"),
        "{checked:?}"
    );
    let report = json(&repository.run("check --since=main --format=json"));
    let since = &report["summary"]["since"];
    assert_eq!(since["commit"], repository.git("rev-parse HEAD").trim());
    assert_eq!(since["older"]["errors"], 1);
}

#[test]
fn another_occurrence_of_an_existing_finding_is_reported_as_new() {
    let repository = with_old_findings();
    repository.write("a/queue.tf", BARE_NULL);
    repository.add_stack("e", &remote_state("a"));
    let expected = ["warning bare-null a", "warning missing-output e"];
    assert_eq!(repository.new_findings(), expected);
    repository.add_stack("f", BUCKET);
    let new = repository.new_findings();
    assert!(
        new.contains(&"error duplicate-identity f".to_owned()),
        "{new:?}"
    );
}

#[test]
fn moving_files_or_stacks_does_not_make_their_findings_new() {
    let repository = with_old_findings();
    repository.rename("b/queue.tf", "b/jobs.tf");
    assert_eq!(repository.new_findings(), NOTHING);
    for name in ["a", "c", "d"] {
        repository.rename(name, &format!("live/{name}"));
        assert_eq!(repository.new_findings(), NOTHING, "{name}");
    }
    // If the backend key changes too, only that is reported.
    repository.rename("b", "live/z");
    repository.edit("live/z/setup.tf", "\"b\"", "\"z\"");
    repository.commit();
    assert_eq!(
        repository.findings("--since=HEAD^"),
        ["warning abandoned-state live/z"]
    );
}

#[test]
fn duplicate_that_already_exists_on_main_is_not_new() {
    let repository = Repository::new(&[("a", BUCKET), ("reader", TOPIC_LOOKUP)]);
    // After the branch point, `main` gains a topic and a duplicate bucket in stack `b`.
    repository.git("branch change");
    repository.add_stack("events", TOPIC);
    repository.add_stack("b", BUCKET);
    repository.commit();
    repository.git("checkout change");
    assert_eq!(repository.findings("--since=main"), NOTHING);
    // Adding the same stack on the branch introduces nothing, but a third copy does.
    repository.add_stack("b", BUCKET);
    assert_eq!(repository.findings("--since=main"), NOTHING);
    repository.add_stack("c", BUCKET);
    assert_eq!(repository.run("check --since=main").code, Some(1));
}

#[test]
fn duplicate_in_a_stack_applied_before_its_merge_is_still_new() {
    let repository = Repository::new(&[("a", BUCKET)]);
    repository.add_stack("b", BUCKET);
    let state = [(
        "aws_s3_bucket.logs",
        json!({ "arn": "arn:aws:s3:::shop-logs" }),
    )];
    repository.import_state("a", &state);
    repository.import_state("b", &state);
    // The duplicate is reported in both stacks, and both findings are new.
    assert_eq!(repository.new_findings(), repository.findings(""));
    assert_eq!(repository.new_findings().len(), 2);
    repository.commit();
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn existing_duplicate_revealed_by_a_settings_edit_is_not_new() {
    let bucket = indoc! {r#"
        variable "name" {}
        resource "aws_s3_bucket" "b" {
          bucket = var.name
        }
    "#};
    let repository = Repository::new(&[("a", BUCKET), ("b", bucket)]);
    let settings = indoc! {r#"
        stack "b" {
          variables = { name = "shop-logs" }
        }
    "#};
    // The setting reveals that `b` has had the same bucket as `a` all along.
    repository.write("gantrycd.hcl", settings);
    assert_ne!(repository.findings(""), NOTHING);
    assert_eq!(repository.new_findings(), NOTHING);
    repository.commit();

    // Renaming the stack, in the settings too, doesn't make the duplicate new either.
    repository.rename("b", "c");
    repository.edit("gantrycd.hcl", "\"b\"", "\"c\"");
    assert_eq!(repository.new_findings(), NOTHING);
    repository.commit();

    // A mistake in the settings file itself is new, and the `workspace-file` check reports it.
    repository.write("gantrycd.hcl", "exclud = []\n");
    let new = repository.new_findings();
    assert!(
        matches!(&new[..], [only] if only.ends_with("workspace-file")),
        "{new:?}"
    );
}

#[test]
fn breaking_change_in_a_plan_file_is_always_reported_as_new() {
    let repository = Repository::new(&[("events", ""), ("orders", TOPIC_LOOKUP)]);
    let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("events", &[("aws_sns_topic.sales", attributes.clone())]);
    repository.import_state(
        "orders",
        &[("data.aws_sns_topic.sales", attributes.clone())],
    );
    let resource = json!({
        "address": "aws_sns_topic.sales", "mode": "managed", "type": "aws_sns_topic",
        "name": "sales", "provider_name": "registry.terraform.io/hashicorp/aws",
    });
    let (mut prior, mut change) = (resource.clone(), resource);
    prior["values"] = attributes.clone();
    change["change"] = json!({ "actions": ["delete"], "before": attributes, "after": null });
    let plan = json!({
        "format_version": "1.2", "planned_values": {}, "resource_changes": [change],
        "prior_state": { "values": { "root_module": { "resources": [prior] } } },
    });
    repository.write("plan.out", plan.to_string());
    repository.write("events/more.tf", BUCKET);

    // The topic's block was already gone in the base, so only the plan makes its deletion new.
    assert_eq!(repository.new_findings(), NOTHING);
    let with_plan = repository.findings("--since=HEAD --plan=events=plan.out");
    assert_eq!(with_plan, ["error breaks-reader events"]);
}

#[test]
fn deleted_topic_still_warns_after_its_consumer_renames_an_unset_variable() {
    let alarm = indoc! {r#"
        variable "topics" {}
        resource "aws_cloudwatch_metric_alarm" "a" {
          alarm_actions = var.topics
        }
    "#};
    let repository = Repository::new(&[("events", TOPIC), ("web", alarm)]);
    repository.import_state(
        "events",
        &[("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN }))],
    );
    let attributes = json!({ "alarm_actions": [TOPIC_ARN] });
    repository.import_state("web", &[("aws_cloudwatch_metric_alarm.a", attributes)]);
    repository.write("events/main.tf", "");
    assert_eq!(repository.new_findings(), ["warning breaks-reader events"]);

    // The other variable is unknown too, so it may still contain the topic's ARN.
    repository.edit("web/main.tf", "topics", "other_topics");
    assert_eq!(repository.findings(""), ["warning breaks-reader events"]);
    assert_eq!(repository.new_findings(), ["warning breaks-reader events"]);
}

#[test]
fn editing_a_variable_default_is_breaking_only_if_the_state_matches_the_old_default() {
    let named = indoc! {r#"
        variable "name" {
          default = "OLD"
        }
        resource "aws_sns_topic" "sales" {
          name = var.name
        }
    "#};
    let counted = indoc! {r#"
        variable "on" {
          default = OLD
        }
        resource "aws_sns_topic" "sales" {
          count = var.on ? 1 : 0
          name = "sales"
        }
    "#};
    // Each case is the owner's code, the topic's instance key in the state, the defaults that
    // replace `OLD` before and after the edit, and whether the edit is predicted to break the
    // consumer.
    for (content, key, [old, new], is_reported) in [
        (named, "", ["sales", "orders"], true),
        // The state has the name `sales`, so a pipeline must be overriding the default.
        (named, "", ["overridden", "orders"], false),
        (counted, "[0]", ["true", "false"], true),
        // The topic exists although the default is false, so it is overridden here too. The
        // parentheses edit the default without changing its value.
        (counted, "[0]", ["false", "(false)"], false),
    ] {
        let stacks = [
            ("events", &*content.replace("OLD", old)),
            ("orders", TOPIC_LOOKUP),
        ];
        let repository = Repository::new(&stacks);
        let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
        let address = format!("aws_sns_topic.sales{key}");
        repository.import_state("events", &[(&address, attributes.clone())]);
        repository.import_state("orders", &[("data.aws_sns_topic.sales", attributes)]);
        repository.write("events/main.tf", content.replace("OLD", new));

        // A plain `check` doesn't know the old default, so it can't rule out an override.
        assert_eq!(repository.findings(""), NOTHING);
        let expected = Vec::from_iter(is_reported.then_some("error breaks-reader events"));
        assert_eq!(repository.new_findings(), expected, "{old}");
    }
}

#[test]
fn edited_topic_name_is_reported_only_if_state_confirms_the_variable_default() {
    // The state has the name `sales`. Any other default must be overridden, so the new name is
    // unknown.
    for (default, is_reported) in [("sales", true), ("overridden", false)] {
        let owner = formatdoc! {r#"
            variable "name" {{ default = "{default}" }}
            resource "aws_sns_topic" "sales" {{ name = var.name }}
        "#};
        let repository = Repository::new(&[("events", &owner), ("orders", TOPIC_LOOKUP)]);
        let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("events", &[("aws_sns_topic.sales", attributes.clone())]);
        repository.import_state("orders", &[("data.aws_sns_topic.sales", attributes)]);
        repository.edit("events/main.tf", "var.name", "md5(var.name)");

        assert_eq!(repository.findings(""), NOTHING);
        let expected = Vec::from_iter(is_reported.then_some("error breaks-reader events"));
        assert_eq!(repository.new_findings(), expected, "{default}");
    }
}

#[test]
fn editing_a_count_condition_is_breaking_only_if_state_proves_the_value_of_its_variable() {
    // The topic exists, which proves the value of `var.env` for `==` but not for `!=`.
    for (condition, is_reported) in [(r#"== "dev""#, true), (r#"!= "test""#, false)] {
        let owner = formatdoc! {r#"
            variable "env" {{ default = "dev" }}
            resource "aws_sns_topic" "sales" {{
              count = var.env {condition} ? 1 : 0
              name  = "sales"
            }}
        "#};
        let repository = Repository::new(&[("events", &owner), ("orders", TOPIC_LOOKUP)]);
        let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
        repository.import_state("events", &[("aws_sns_topic.sales[0]", attributes.clone())]);
        repository.import_state("orders", &[("data.aws_sns_topic.sales", attributes)]);
        repository.edit("events/main.tf", condition, r#"== "prod""#);

        let expected = Vec::from_iter(is_reported.then_some("error breaks-reader events"));
        assert_eq!(repository.new_findings(), expected, "{condition}");
    }
}

#[test]
fn deleting_an_import_block_does_not_make_an_existing_duplicate_new() {
    let account = indoc! {r#"
        resource "azurerm_cosmosdb_account" "a" {
          name = "shop"
        }
    "#};
    let import = indoc! {r#"
        import {
          to = azurerm_cosmosdb_account.a
          id = var.id
        }
        variable "id" {}
    "#};
    let repository = Repository::new(&[("a", account), ("b", &format!("{account}{import}"))]);
    repository.write("b/main.tf", account);
    assert_eq!(repository.findings("").len(), 2);
    assert_eq!(repository.findings("--since HEAD"), NOTHING);

    // This state lacks the Cosmos DB account, so the import was never applied, and deleting the
    // `import` block makes `b` create a second account.
    repository.import_state("b", &[("aws_sns_topic.t", json!({ "arn": TOPIC_ARN }))]);
    assert_ne!(repository.findings("--since HEAD"), NOTHING);
}

#[test]
fn renaming_a_resource_does_not_make_an_existing_duplicate_in_its_stack_new() {
    // Returns the block `aws_sns_topic.LABEL`. Its `name` is always `sales`, so any two are
    // duplicates.
    let topic = |label: &str| TOPIC.replacen("sales", label, 1);
    // Test with a known account, and with its ID commented out. Within one stack, it is the same
    // account either way.
    for account in ["allowed_account_ids", "# allowed_account_ids"] {
        let repository = Repository::new(&[("a", &(topic("one") + &topic("two")))]);
        repository.edit("a/setup.tf", "allowed_account_ids", account);
        repository.commit();
        repository.write("a/main.tf", topic("one") + &topic("second"));
        repository.write(
            "a/moved.tf",
            indoc! {"
                moved {
                  from = aws_sns_topic.two
                  to = aws_sns_topic.second
                }
            "},
        );
        assert_eq!(repository.new_findings(), NOTHING, "{account}");
        // A third copy is new.
        repository.write("a/copy.tf", topic("third"));
        let found = repository.new_findings();
        assert!(
            found.contains(&"warning duplicate-in-stack a".to_owned()),
            "{account}: {found:?}"
        );
    }
}

#[test]
fn upgrading_the_lock_file_reports_the_tags_that_the_new_provider_rejects() {
    let lock = r#"provider "registry.terraform.io/hashicorp/aws" { version = "4.67.0" }"#;
    let group = r#"resource "aws_autoscaling_group" "g" { tags = [] }"#;
    let policy = r#"resource "aws_s3_bucket_policy" "p" { tags = {} }"#;
    // Version 4 accepts the group's tags, and is too old for us to be sure about the policy's.
    let repository = Repository::new(&[("a", group), ("b", policy)]);
    for stack in ["a", "b"] {
        repository.write(&format!("{stack}/.terraform.lock.hcl"), lock);
    }
    repository.commit();
    assert_eq!(repository.findings(""), ["information untaggable-type b"]);
    for stack in ["a", "b"] {
        repository.edit(&format!("{stack}/.terraform.lock.hcl"), "4.67.0", "5.26.0");
    }
    assert_eq!(
        repository.new_findings(),
        ["warning untaggable-type a", "warning untaggable-type b"]
    );
}

#[test]
fn note_about_a_duplicate_with_unknown_tags_is_only_new_once() {
    let bucket = indoc! {r#"
        variable "tags" {}
        resource "aws_s3_bucket" "logs" {
          bucket = "shop-logs"
          tags   = var.tags
        }
    "#};
    let repository = Repository::new(&[("a", bucket), ("b", "")]);
    repository.write("b/main.tf", bucket);
    assert!((repository.new_findings()).contains(&"information duplicate-identity b".into()));
    repository.commit();
    repository.write("b/more.tf", TOPIC);
    assert_eq!(repository.new_findings(), NOTHING);
}
