//! Tests that comparing with a base revision does no unnecessary work, using the counters from
//! `check --stats`. The `plans` counter is the number of times that gantrycd-ls analyzed a stack to
//! predict its next apply. Such a *plan* doesn't involve running Terraform.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.

use indoc::{formatdoc, indoc};

use super::behind::branch_behind_main;
use super::*;

/// Runs `check --since=HEAD`, and returns the value of the counter with this name.
fn read_counter(repository: &Repository, name: &str) -> u64 {
    let stats = run(repository.root(), &["check", "--since=HEAD", "--stats"]).err;
    let count = stats.lines().find_map(|line| line.strip_prefix(name));
    count.unwrap().trim().parse().unwrap()
}

#[test]
fn gitignored_variable_file_causes_at_most_one_extra_analysis_of_each_terragrunt_unit() {
    const UNITS: u64 = 20;
    // Builds units that take their account ID from `secret.tfvars`, and makes a harmless edit to
    // two of them. `gitignore` is the contents of `.gitignore`.
    let create = |gitignore: &str| {
        let repository = Repository::new(&[]);
        repository.write(".gitignore", gitignore);
        repository.write("secret.tfvars", "account = \"111122223333\"\n");
        repository.write("root.hcl", r#"inputs = jsondecode(read_tfvars_file("${get_parent_terragrunt_dir()}/secret.tfvars"))"#);
        for unit in 0..UNITS {
            let name = format!("u{unit}");
            // Units 0 and 1 declare the same topic, so that there is a finding.
            let topic = TOPIC.replace("sales", &format!("sales{}", unit.max(1)));
            repository.add_stack(&name, &format!("variable \"account\" {{}}\n{topic}"));
            repository.edit(
                &format!("{name}/setup.tf"),
                "\"111122223333\"",
                "var.account",
            );
            repository.write(
                &format!("{name}/terragrunt.hcl"),
                indoc! {r#"
                    include "root" {
                      path = find_in_parent_folders("root.hcl")
                    }
                "#},
            );
        }
        repository.commit();
        for file in ["u8/locals.tf", "u9/locals.tf"] {
            repository.write(
                file,
                indoc! {"
                    locals {
                      a = 1
                    }
                "},
            );
        }
        repository
    };
    // Git has no earlier version of an ignored file, so the base revision is analyzed a second
    // time, without that file.
    let with_ignored = create("secret.tfvars\n");
    let extra_plans = read_counter(&with_ignored, "plans") - read_counter(&create(""), "plans");
    assert!((1..=UNITS).contains(&extra_plans), "{extra_plans}");
    // For the same reason, the duplicate topic is reported as new, with advice on suppressing it.
    let report = run(with_ignored.root(), &["check", "--since=HEAD"]).out;
    assert!(
        report.contains("To suppress it, use `--write-baseline`"),
        "{report}"
    );
}

#[test]
fn evaluator_skips_tracing_what_unknown_arguments_refer_to_if_the_stack_has_no_state() {
    let code = indoc! {r#"
        variable "unset" {}
        locals {
          topics = { a = "arn:aws:sns:eu-west-1:111122223333:sales" }
        }
        resource "aws_cloudwatch_metric_alarm" "a" {
          alarm_name    = "a"
          alarm_actions = [SOURCES]
        }
    "#};
    // Each of these 100 values is unknown, and tracing it means finding what it could refer to.
    let code = code.replace("SOURCES", &["local.topics[var.unset]"; 100].join(", "));
    let repository = Repository::new(&[("a", &code)]);
    let without_state = read_counter(&repository, "evaluation steps");
    repository.import_state("a", &[]);
    let with_state = read_counter(&repository, "evaluation steps");
    // Tracing adds over 50% to the steps, which shows that it was skipped without state.
    assert!(
        3 * without_state < 2 * with_state,
        "{without_state} {with_state}"
    );
}

#[test]
fn saving_a_file_reanalyzes_no_stack_even_if_the_branch_is_behind_main() {
    // The closure makes the commit on `origin/main` that the branch lacks.
    let repository =
        branch_behind_main(&[("a", TOPIC), ("b", TOPIC_LOOKUP), ("c", "")], |origin| {
            origin.write(
                "a/locals.tf",
                indoc! {"
                    locals {
                      a = 1
                    }
                "},
            );
            origin.write("c/main.tf", BUCKET);
        });
    let mut editor = TestEditor::start(repository.root());
    // Rename the topic three times, and save repeatedly after each rename.
    let mut old = r#"= "sales""#;
    for new in [r#"= "orders""#, r#"= "returns""#, r#"= "invoices""#] {
        editor.replace("a/main.tf", old, new);
        old = new;
        // The server has analyzed the unsaved edit by now, so saving has nothing left to do.
        let plans = editor.count_work("plans");
        for save in 1..=3 {
            editor.save("a/main.tf");
            assert_eq!(editor.count_work("plans"), plans, "{new}, save {save}");
        }
        // The rename is still reported, and the edit left the file valid.
        assert_contains_but_not(&editor.all_problems().concat(), "breaks-reader", "syntax");
    }
}

#[test]
fn deleting_a_dns_record_does_not_reanalyze_the_other_stacks_in_its_zone() {
    // Returns the number of plans beyond the one that every stack needs.
    let extra_plans = |stacks: u64| {
        let repository = Repository::new(&[]);
        for stack in 0..stacks {
            let record = formatdoc! {r#"
                resource "aws_route53_record" "r" {{
                  zone_id = "Z0123456789"
                  name    = "s{stack}.shop.example"
                  type    = "A"
                }}
            "#};
            repository.add_stack(&format!("s{stack}"), &record);
        }
        repository.commit();
        repository.write("s0/main.tf", "");
        read_counter(&repository, "plans") - stacks
    };
    assert_eq!(extra_plans(10), extra_plans(2));
}

#[test]
fn changed_output_does_not_reanalyze_the_consumer_for_each_table_that_it_replaces() {
    let owner = indoc! {r#"
        locals { prefix = "old" }
        output "domain" { value = "${local.prefix}.example.com" }
        output "prefix" { value = local.prefix }
    "#};
    let consumer = indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "s3"
          config  = { bucket = "states", key = "a", region = "eu-west-1" }
        }
        resource "aws_dynamodb_table" "t" {
          count = TABLES
          name  = "${data.terraform_remote_state.a.outputs.prefix}-${count.index}"
          tags  = { Domain = data.terraform_remote_state.a.outputs.domain }
        }
    "#};
    // Returns the number of plans when stack `b` has this many tables.
    let plans = |tables: &str| {
        let repository =
            Repository::new(&[("a", owner), ("b", &consumer.replace("TABLES", tables))]);
        // Both outputs change, and finding that `prefix` is to blame must not take a plan per
        // table.
        repository.edit("a/main.tf", "old", "new");
        let plans = read_counter(&repository, "plans");
        let report = repository.run("check --since=HEAD").out;
        assert!(
            report.contains("warning[breaks-reader]") && report.contains("output `prefix`"),
            "{report}"
        );
        plans
    };
    assert_eq!(plans("10"), plans("2"));
}

#[test]
fn changed_ssm_parameter_does_not_reanalyze_the_consumer_for_each_table_that_it_replaces() {
    let owner = indoc! {r#"
        resource "aws_ssm_parameter" "p" {
          for_each = toset(["domain", "prefix"])
          name     = "/shop/${each.key}"
          type     = "String"
          value    = "old"
        }
    "#};
    let consumer = indoc! {r#"
        data "aws_ssm_parameter" "domain" { name = "/shop/domain" }
        data "aws_ssm_parameter" "prefix" { name = "/shop/prefix" }
        resource "aws_dynamodb_table" "t" {
          count = TABLES
          name  = "${data.aws_ssm_parameter.prefix.insecure_value}-${count.index}"
        }
    "#};
    // Returns the number of plans when stack `b` has this many tables.
    let plans = |tables: &str| {
        let repository =
            Repository::new(&[("a", owner), ("b", &consumer.replace("TABLES", tables))]);
        // Both parameters change, but only `prefix` replaces the tables.
        repository.edit("a/main.tf", "old", "new");
        let plans = read_counter(&repository, "plans");
        assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
        plans
    };
    assert_eq!(plans("10"), plans("2"));
}

/// The stack is planned once for the base revision and once for the change. Since it has no state,
/// the change is then planned again, against the state that applying the base would have produced.
#[test]
fn deleting_an_unused_topic_analyzes_its_stack_exactly_three_times() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.write("a/main.tf", "");
    assert_eq!(read_counter(&repository, "plans"), 3);
}
