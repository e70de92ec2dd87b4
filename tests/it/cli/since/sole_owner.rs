//! Tests for dependencies that can't be proven, for example because a name contains an unknown
//! variable. If only one stack could own the object or output that a consumer refers to, we assume
//! that it does. Deleting or renaming the object or output is then a warning, which fails the
//! check. With weaker evidence, we only report a note, whose severity is `information`.
//! `competing_owners.rs` covers the choice between several stacks.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333.
//! `use_profile` replaces that account with an AWS profile. `TOPIC` declares the SNS topic `sales`,
//! and `TOPIC_LOOKUP` is a data source that reads it. `BUCKET` declares the bucket `shop-logs`.
//! `assert_contains_but_not` takes a string, a fragment that it must contain, and one that it must
//! not. Findings are written as `SEVERITY CODE STACK`.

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

/// Calls a registry module that isn't installed, so only its `name` hints at what it creates.
pub(super) const VPC_CALL: &str = indoc! {r#"
    module "vpc" {
      source = "terraform-aws-modules/vpc/aws"
      name   = "shop-net"
    }
"#};

pub(super) const VPC_LOOKUP: &str = r#"data "aws_vpc" "main" { tags = { Name = "shop-net" } }"#;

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
    fn remove_backend_bucket(&self, stack: &str) {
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
/// `terragrunt_code` is the `terragrunt.hcl` of `net`.
fn with_units(terragrunt_code: &str) -> Repository {
    let repository = Repository::new(&[("net", OUTPUT), ("app", r#"variable "id" {}"#)]);
    repository.write("net/terragrunt.hcl", terragrunt_code);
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
fn removing_a_queue_warns_if_a_lookup_uses_the_same_name_template() {
    // Rename the queue, or delete it.
    for (old, new) in [("jobs-", "tasks-"), (QUEUE, "")] {
        let repository = Repository::new(&[("queues", QUEUE), ("app", QUEUE_LOOKUP)]);
        repository.edit("queues/main.tf", old, new);
        repository.assert_reports(&["warning breaks-reader queues"]);
        let report = json(&repository.run("check --since=HEAD --format=json --exclude=data-loss"));
        let finding = &report["findings"][0];
        // The message states its assumption about `var.env`, rather than hedging with "may use".
        assert_contains_but_not(
            &finding["message"].to_string(),
            "assumes that unknown",
            "may use",
        );
        // An assumption never justifies a fix that changes state, such as a `removed` block.
        let fixes = finding["fixes"].to_string();
        assert!(!fixes.contains("removed"), "{fixes}");
    }
}

#[test]
fn renaming_a_dev_queue_is_only_a_note_if_the_prod_consumer_has_a_prod_queue_to_read() {
    // `prod/queues` names its queue `jobs-prod`, which the lookup in `prod/app` may mean.
    let repository = Repository::new(&[
        ("dev/queues", QUEUE),
        ("prod/queues", &QUEUE.replace("${var.env}", "prod")),
        ("prod/app", QUEUE_LOOKUP),
    ]);
    repository.edit("dev/queues/main.tf", "jobs-", "tasks-");
    repository.assert_reports(&["information breaks-reader dev/queues"]);
}

#[test]
fn renaming_a_dev_topic_passes_the_check_if_the_prod_consumer_may_read_a_prod_topic() {
    let from_variable = TOPIC.replace(r#"= "sales""#, "= var.name") + r#"variable "name" {}"#;
    let in_module = r#"module "topic" { source = "git::https://example.com/topic.git" }"#;
    let in_module_with_name = indoc! {r#"
        module "topic" {
          source     = "git::https://example.com/topic.git"
          topic_name = "sales"
        }
    "#};
    // `dev/topics` renames its topic `sales`, and `prod/app` looks up a topic with that name. Each
    // case adds a third stack, and lists its name, code and AWS profile, followed by the expected
    // exit code.
    for (stack, code, profile, expected) in [
        // A topic with an unknown name may be the one that `prod/app` reads, whatever its stack is
        // called.
        ("prod/topics", &*from_variable, "ci", 0),
        ("prod/messaging", &from_variable, "ci", 0),
        // So may a topic with the same name, even under another profile.
        ("prod/topics", TOPIC, "admin", 0),
        // A module that isn't installed may declare the topic.
        ("prod/topics", in_module, "ci", 0),
        ("prod/platform", in_module, "ci", 0),
        ("prod/topics", in_module_with_name, "ci", 0),
        // With another name, or outside `prod`, `dev/topics` remains the only likely owner.
        ("prod/topics", &TOPIC.replace("sales", "alerts"), "ci", 1),
        ("shared/cluster", in_module, "ci", 1),
    ] {
        let repository = Repository::new(&[
            ("dev/topics", TOPIC),
            ("prod/app", TOPIC_LOOKUP),
            (stack, code),
        ]);
        for (name, profile) in [("dev/topics", "ci"), ("prod/app", "ci"), (stack, profile)] {
            repository.use_profile(name, profile);
        }
        repository.commit();
        repository.edit("dev/topics/main.tf", r#"= "sales""#, r#"= "orders""#);
        let report = repository.run("check --since=HEAD");
        assert_eq!(report.code, Some(expected), "{stack} {code} {report:?}");
    }
}

#[test]
fn renaming_a_queue_is_only_a_note_if_the_consumer_uses_another_aws_profile() {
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
fn renaming_a_queue_warns_about_its_consumer_in_the_terraform_workspace_of_the_same_name() {
    let repository = Repository::new(&[("queues", QUEUE), ("app", QUEUE_LOOKUP)]);
    repository.write(
        "gantrycd.hcl",
        r#"stack "*" { workspaces = ["dev", "prod"] }"#,
    );
    repository.commit();
    repository.edit("queues/main.tf", "jobs-", "tasks-");
    // `app@prod` can only mean the queue of `queues@prod`, so this is a warning and not a note.
    let report = repository.run("check --since=HEAD --format=concise --exclude=data-loss");
    assert_eq!(report.code, Some(1), "{report:?}");
    assert_contains_but_not(&report.out, "app@prod", "information");
}

#[test]
fn deleting_a_queue_is_only_a_note_if_its_name_template_is_too_generic_to_match_a_lookup() {
    // Unlike `jobs-`, these prefixes don't single out one queue.
    for prefix in ["${var.team}-", "default-"] {
        let [owner, consumer] = [QUEUE, QUEUE_LOOKUP]
            .map(|code| code.replace("jobs-", prefix) + r#"variable "team" {}"#);
        let repository = Repository::new(&[("queues", &owner), ("app", &consumer)]);
        repository.write("queues/main.tf", "");
        repository.assert_reports(&["information breaks-reader queues"]);
    }
}

#[test]
fn changing_the_variable_in_a_queue_name_is_listed_as_not_checked() {
    // Rename the variable, or replace it with a literal. The queue's name may well stay the same.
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
fn deleting_a_topic_does_not_break_a_consumer_of_a_same_named_topic_in_another_account() {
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
fn edit_to_an_uninstalled_module_call_warns_only_if_its_vpc_clearly_goes_away() {
    let forget = indoc! {"
        removed {
          from = module.vpc
          lifecycle { destroy = false }
        }
    "};
    let unknown = VPC_CALL.replace("\"shop-net\"", "var.name") + r#"variable "name" {}"#;
    // Each case is the new code of stack `net`, and the severity of the finding.
    for (edited, severity) in [
        // The call is deleted, or replaced by something unrelated.
        ("", "warning"),
        (BUCKET, "warning"),
        // The call becomes `module.net` with `title = "shop-net"`, so it may create the same VPC.
        (
            &VPC_CALL
                .replace("\"vpc\"", "\"net\"")
                .replace("name ", "title "),
            "information",
        ),
        // The VPC is renamed.
        (&VPC_CALL.replace("shop-net", "shop-vpc"), "warning"),
        // The VPC is kept, or its new name is unknown.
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
fn deleted_output_warns_if_only_one_stack_could_have_provided_it() {
    // The consumer reads this backend key, which is either known or partly unknown.
    for key in ["live/net", "${var.env}/net"] {
        let repository = Repository::new(&[("live/net", OUTPUT), ("app", &read_output(key))]);
        // This stack has the same key, but not the output.
        repository.add_stack("other", "");
        repository.edit("other/setup.tf", "\"other\"", "\"live/net\"");
        repository.remove_backend_bucket("live/net");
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
fn deleted_output_is_only_a_note_if_just_a_common_backend_key_links_it_to_the_consumer() {
    // The consumer's state bucket is unknown, and many stacks anywhere could use this key.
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
fn partly_known_hcp_workspace_name_is_matched_to_a_stack_by_directory() {
    let reader = indoc! {r#"
        variable "env" {}
        data "tfe_outputs" "net" {
          organization = "acme"
          workspace    = "network-${var.env}"
        }
        output "id" { value = data.tfe_outputs.net.values.vpc_id }
    "#};
    // This backend selects its HCP Terraform workspace by tag, so only the directory's name can
    // link the stack to `network-${var.env}`.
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
fn deleted_output_does_not_warn_if_the_consumer_wraps_it_in_try() {
    // The consumer's output becomes `try(….outputs.vpc_id, null)`.
    let reader = read_output("net")
        .replace("value = data", "value = try(data")
        .replace("vpc_id }", "vpc_id, null) }");
    let repository = Repository::new(&[("net", OUTPUT), ("app", &reader)]);
    repository.write("net/main.tf", "");
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn terragrunt_hook_or_generated_file_does_not_hide_a_deleted_output_or_resource() {
    // The hook or `generate` blocks are already committed, and the change deletes the output.
    for terragrunt_code in [HOOK, UNKNOWN_FILE, &UNKNOWN_FILE.repeat(2)] {
        let repository = with_units(terragrunt_code);
        repository.write("net/main.tf", "");
        repository.assert_reports(&["warning breaks-reader net"]);
    }
    // The same goes for a deleted resource.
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
    // A policy only grants access. We assume that access to data is really used.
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
