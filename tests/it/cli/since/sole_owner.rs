//! Tests for dependencies that can't be proven, for example because a name contains an unknown
//! variable. If exactly one stack can own what the consumer refers to, we assume that it does and
//! report a warning. With several candidates or weaker evidence, we only report a note.

use indoc::{formatdoc, indoc};

use super::*;

const QUEUE: &str = indoc! {r#"
    variable "env" {}
    resource "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
"#};

const QUEUE_LOOKUP: &str = indoc! {r#"
    variable "env" {}
    data "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
"#};

const VPC_CALL: &str = indoc! {r#"
    module "vpc" {
      source = "terraform-aws-modules/vpc/aws"
      name   = "shop-net"
    }
"#};

const VPC_LOOKUP: &str = r#"data "aws_vpc" "main" { tags = { Name = "shop-net" } }"#;

const OUTPUT: &str = r#"output "vpc_id" { value = "vpc" }"#;

/// A Terragrunt hook, which could change the unit's files in ways that we can't see.
const HOOK: &str = indoc! {r#"
    terraform {
      before_hook "prepare" {
        commands = ["apply"]
        execute  = ["./prepare.sh"]
      }
    }
"#};

/// A Terragrunt block that generates a file with unknown contents.
const UNKNOWN_FILE: &str = indoc! {r#"
    generate "provider" {
      path      = "provider.tf"
      if_exists = "overwrite"
      contents  = run_cmd("./provider.sh")
    }
"#};

impl Repository {
    /// Asserts that `--since` reports exactly these findings, and that the editor agrees.
    #[track_caller]
    fn assert_reports(&self, expected: &[&str]) {
        assert_eq!(self.new_findings(), expected);
        editor::assert_same_problems(self, "HEAD");
    }

    /// Removes `bucket` from a stack's backend, which leaves its state address partly unknown.
    fn remove_bucket(&self, stack: &str) {
        self.edit(&format!("{stack}/setup.tf"), r#"bucket = "states""#, "");
    }
}

/// Returns a stack that reads `vpc_id` from the state with this key, in an unknown bucket.
fn read_output(key: &str) -> String {
    formatdoc! {r#"
        variable "bucket" {{}}
        variable "env" {{}}
        data "terraform_remote_state" "net" {{
          backend = "s3"
          config  = {{ bucket = var.bucket, key = "{key}", region = "eu-west-1" }}
        }}
        output "id" {{ value = data.terraform_remote_state.net.outputs.vpc_id }}
    "#}
}

/// Commits two Terragrunt units, where `app` reads an output of `net` and looks up its topic.
/// `unread_part` is the `terragrunt.hcl` of `net`.
fn with_units(unread_part: &str) -> Repository {
    let repository = Repository::new(&[("net", OUTPUT), ("app", r#"variable "id" {}"#)]);
    repository.write("net/terragrunt.hcl", unread_part);
    repository.write("net/topic.tf", TOPIC);
    repository.write("app/topic.tf", TOPIC_LOOKUP);
    repository.write(
        "app/terragrunt.hcl",
        indoc! {r#"
            dependency "net" { config_path = "../net" }
            inputs = { id = dependency.net.outputs.vpc_id }
        "#},
    );
    repository.commit();
    repository
}

#[test]
fn a_name_built_the_same_way_warns_and_states_the_assumption() {
    for (old, new) in [("jobs-", "tasks-"), (QUEUE, "")] {
        let repository = Repository::new(&[("queues", QUEUE), ("app", QUEUE_LOOKUP)]);
        repository.edit("queues/main.tf", old, new);
        repository.assert_reports(&["warning breaks-reader queues"]);
        let report = json(&repository.run("check --since=HEAD --format=json --exclude=data-loss"));
        let finding = &report["findings"][0];
        assert_contains_but_not(
            &finding["message"].to_string(),
            "assumes that unknown",
            "may use",
        );
        assert_contains_but_not(&finding["fixes"].to_string(), "", "removed");
    }
}

#[test]
fn second_possible_owner_reduces_the_finding_to_a_note_about_the_same_environment() {
    let repository = Repository::new(&[
        ("dev/queues", QUEUE),
        ("dev/app", QUEUE_LOOKUP),
        ("prod/queues", QUEUE),
        ("prod/app", QUEUE_LOOKUP),
    ]);
    repository.edit("dev/queues/main.tf", "jobs-", "tasks-");
    repository.assert_reports(&["information breaks-reader dev/queues"]);
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        "dev/app",
        "prod/app",
    );
}

#[test]
fn edit_in_dev_is_only_a_note_if_prod_declares_a_matching_name_itself() {
    let repository = Repository::new(&[
        ("dev/queues", QUEUE),
        ("prod/queues", &QUEUE.replace("${var.env}", "prod")),
        ("prod/app", QUEUE_LOOKUP),
    ]);
    repository.edit("dev/queues/main.tf", "jobs-", "tasks-");
    repository.assert_reports(&["information breaks-reader dev/queues"]);
}

#[test]
fn an_edit_in_dev_never_warns_about_prod_however_its_copy_is_written() {
    let from_variable = TOPIC.replace(r#"= "sales""#, "= var.name") + r#"variable "name" {}"#;
    let in_module = r#"module "topic" { source = "git::https://example.com/topic.git" }"#;
    // Each case is a third stack's name, code and AWS profile, followed by the expected exit code.
    for (stack, copy, profile, expected) in [
        ("prod/topics", &*from_variable, "ci", 0),
        ("prod/messaging", &from_variable, "ci", 0),
        ("prod/topics", in_module, "ci", 0),
        ("prod/topics", TOPIC, "admin", 0),
        ("prod/platform", in_module, "ci", 0),
        (
            "prod/topics",
            &in_module
                .replace("}", "\ntopic_name = \"sales\"\n}")
                .replace("{", "{\n"),
            "ci",
            0,
        ),
        // These aren't copies, so `prod/app` really depends on `dev/topics`.
        ("prod/topics", &TOPIC.replace("sales", "alerts"), "ci", 1),
        ("shared/cluster", in_module, "ci", 1),
    ] {
        let repository = Repository::new(&[
            ("dev/topics", TOPIC),
            ("prod/app", TOPIC_LOOKUP),
            (stack, copy),
        ]);
        for (name, profile) in [("dev/topics", "ci"), ("prod/app", "ci"), (stack, profile)] {
            repository.use_profile(name, profile);
        }
        repository.commit();
        repository.edit("dev/topics/main.tf", r#"= "sales""#, r#"= "orders""#);
        let report = repository.run("check --since=HEAD");
        assert_eq!(report.code, Some(expected), "{stack} {copy} {report:?}");
    }
}

#[test]
fn owner_with_different_credentials_only_produces_a_note() {
    let stacks = [("a", QUEUE, "dev"), ("b", QUEUE_LOOKUP, "prod")];
    let repository = Repository::new(&stacks.map(|(name, code, _)| (name, code)));
    for (name, _, profile) in stacks {
        repository.use_profile(name, profile);
    }
    repository.commit();
    repository.edit("a/main.tf", "jobs-", "tasks-");
    repository.assert_reports(&["information breaks-reader a"]);
}

#[test]
fn workspaces_of_owner_and_consumer_are_paired_by_name() {
    let repository = Repository::new(&[("queues", QUEUE), ("app", QUEUE_LOOKUP)]);
    repository.write(
        "gantrycd.hcl",
        r#"stack "*" { workspaces = ["dev", "prod"] }"#,
    );
    repository.commit();
    repository.edit("queues/main.tf", "jobs-", "tasks-");
    let report = repository.run("check --since=HEAD --format=concise --exclude=data-loss");
    assert_eq!(report.code, Some(1), "{report:?}");
    assert_contains_but_not(&report.out, "app@prod", "information");
}

#[test]
fn name_without_distinctive_literal_text_only_produces_a_note() {
    for prefix in ["${var.team}-", "default-"] {
        let [owner, consumer] = [QUEUE, QUEUE_LOOKUP]
            .map(|code| code.replace("jobs-", prefix) + r#"variable "team" {}"#);
        let repository = Repository::new(&[("queues", &owner), ("app", &consumer)]);
        repository.write("queues/main.tf", "");
        repository.assert_reports(&["information breaks-reader queues"]);
    }
}

#[test]
fn building_a_name_from_other_variables_is_listed_as_not_checked() {
    for (old, new) in [("env", "environment"), ("${var.env}", "prod")] {
        let repository = Repository::new(&[("queues", QUEUE), ("app", QUEUE_LOOKUP)]);
        repository.edit("queues/main.tf", old, new);
        let report = json(&repository.run("check --since=HEAD --format=json"));
        assert_eq!(report["summary"]["warnings"], 0, "{report}");
        let unchecked = report["summary"]["since"]["unchecked"].to_string();
        assert!(unchecked.contains("aws_sqs_queue.jobs"), "{report}");
    }
}

#[test]
fn arn_in_another_account_is_never_linked_to_the_topic() {
    let alarm = indoc! {r#"
        resource "aws_cloudwatch_metric_alarm" "cpu" {
          alarm_actions = ["arn:aws:sns:eu-west-1:444455556666:sales"]
        }
    "#};
    let repository = Repository::new(&[("a", TOPIC), ("b", alarm)]);
    repository.write("a/main.tf", "");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn uninstalled_module_warns_only_if_it_is_clearly_deleted_or_renamed() {
    let forget = indoc! {"
        removed {
          from = module.vpc
          lifecycle { destroy = false }
        }
    "};
    let unknown = VPC_CALL.replace("\"shop-net\"", "var.name") + r#"variable "name" {}"#;
    for (edited, severity) in [
        ("", "warning"),
        (BUCKET, "warning"),
        (
            &VPC_CALL
                .replace("\"vpc\"", "\"net\"")
                .replace("name ", "title "),
            "information",
        ),
        (&VPC_CALL.replace("shop-net", "shop-vpc"), "warning"),
        (forget, "information"),
        (&unknown, "information"),
    ] {
        let repository = Repository::new(&[("net", VPC_CALL), ("app", VPC_LOOKUP)]);
        repository.write("net/main.tf", edited);
        let findings = repository.findings("--since=HEAD --only=breaks-reader");
        assert_eq!(
            findings,
            [format!("{severity} breaks-reader net")],
            "{edited}"
        );
    }
}

#[test]
fn an_output_in_an_unknown_bucket_warns_if_only_one_stack_has_the_key_and_the_output() {
    for key in ["live/net", "${var.env}/net"] {
        let repository = Repository::new(&[("live/net", OUTPUT), ("app", &read_output(key))]);
        // This stack has the same key, but not the output.
        repository.add_stack("other", "");
        repository.edit("other/setup.tf", "\"other\"", "\"live/net\"");
        repository.remove_bucket("live/net");
        repository.commit();
        repository.write("live/net/main.tf", "");
        repository.assert_reports(&["warning breaks-reader live/net"]);
    }
}

#[test]
fn deleted_output_that_two_stacks_may_provide_only_produces_a_note() {
    let reader = read_output("${var.env}/net");
    let repository =
        Repository::new(&[("dev/net", OUTPUT), ("prod/net", OUTPUT), ("app", &reader)]);
    repository.write("dev/net/main.tf", "");
    repository.assert_reports(&["information breaks-reader dev/net"]);
}

#[test]
fn match_on_a_generic_backend_key_only_produces_a_note() {
    let repository = Repository::new(&[
        ("net", OUTPUT),
        ("app", &read_output("prod/terraform.tfstate")),
    ]);
    repository.edit("net/setup.tf", "\"net\"", "\"prod/terraform.tfstate\"");
    repository.commit();
    repository.write("net/main.tf", "");
    repository.assert_reports(&["information breaks-reader net"]);
}

#[test]
fn unknown_cloud_workspace_is_matched_to_a_stack_by_its_directory_name() {
    let reader = indoc! {r#"
        variable "env" {}
        data "tfe_outputs" "net" {
          organization = "acme"
          workspace    = "network-${var.env}"
        }
        output "id" { value = data.tfe_outputs.net.values.vpc_id }
    "#};
    let backend = indoc! {r#"
        terraform {
          cloud {
            organization = "acme"
            workspaces { tags = ["aws"] }
          }
        }
    "#};
    for (directory, expected) in [
        ("network", &["warning breaks-reader network"][..]),
        ("dns", &[]),
    ] {
        let repository = Repository::new(&[(directory, OUTPUT), ("app", reader)]);
        repository.write(&format!("{directory}/setup.tf"), backend);
        repository.commit();
        repository.write(&format!("{directory}/main.tf"), "");
        repository.assert_reports(expected);
    }
}

#[test]
fn a_read_with_a_fallback_does_not_warn() {
    let reader = read_output("net")
        .replace("value = data", "value = try(data")
        .replace("vpc_id }", "vpc_id, null) }");
    let repository = Repository::new(&[("net", OUTPUT), ("app", &reader)]);
    repository.write("net/main.tf", "");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn terragrunt_hook_or_generated_file_does_not_hide_a_deleted_output_or_resource() {
    for unread_part in [HOOK, UNKNOWN_FILE, &UNKNOWN_FILE.repeat(2)] {
        let repository = with_units(unread_part);
        repository.write("net/main.tf", "");
        repository.assert_reports(&["warning breaks-reader net"]);
    }
    let repository = with_units(HOOK);
    repository.write("net/topic.tf", "");
    repository.assert_reports(&["warning breaks-reader net"]);
}

#[test]
fn deleted_output_does_not_warn_if_a_new_hook_might_generate_it() {
    let repository = with_units("");
    repository.write("net/terragrunt.hcl", HOOK);
    repository.write("net/main.tf", "");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn deleting_an_object_named_in_an_iam_policy_warns_only_if_it_holds_data() {
    for (owner, arn, severity) in [
        (BUCKET, "arn:aws:s3:::shop-logs", "warning"),
        (TOPIC, TOPIC_ARN, "information"),
    ] {
        let policy = formatdoc! {r#"
            resource "aws_iam_policy" "access" {{
              policy = jsonencode({{ Statement = [{{ Effect = "Allow", Action = "*", Resource = "{arn}" }}] }})
            }}
        "#};
        let repository = Repository::new(&[("a", owner), ("b", &policy)]);
        repository.write("a/main.tf", "");
        repository.assert_reports(&[&format!("{severity} breaks-reader a")]);
    }
}
