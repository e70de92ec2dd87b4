//! Tests the coverage report, which counts the resources that were compared with other stacks and
//! lists a *gap*, with a reason, for those that couldn't be checked.

mod names;
mod removed_inputs;
mod sweep;

use std::time::SystemTime;

use gantrycd_analysis::count_coverage;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const BACKEND: &str = indoc! {r#"
    terraform {
      backend "s3" {}
    }
"#};
/// A provider block whose account and region are known without state.
const PROVIDER: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};
/// The queue `jobs`, as a line of a fixture's state.
const QUEUE_ROW: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:jobs";
/// A resource without a cloud object, for a state that exists but has nothing to compare.
const RANDOM_ROW: &str = "random_id.a provider=registry.terraform.io/hashicorp/random";

fn queue(arguments: &str) -> String {
    formatdoc! {r#"
        resource "aws_sqs_queue" "q" {{
          {arguments}
        }}
    "#}
}

/// Describes the coverage of a stack with the given configuration and state, if any.
///
/// The result is `COMPARED/TOTAL`, followed by `; REASON COUNT CAUSES` for each gap. For example,
/// `0/1; unknown-value 1 var.v` means that the only resource wasn't compared, because `var.v` is
/// unknown.
fn describe_coverage(configuration: &str, rows: Option<&str>) -> String {
    let text = match rows {
        Some(rows) => formatdoc! {"
            #- a/main.tf
            {configuration}
            #- a/terraform.tfstate
            {rows}
        "},
        None => format!("#- a/main.tf\n{BACKEND}{configuration}\n"),
    };
    let fixture = Fixture::new(&text);
    let coverage = count_coverage(&fixture.snapshot(), &Default::default(), SystemTime::now());
    let gaps = coverage.gaps.iter().map(|gap| {
        let causes = gap.extent.causes.iter().map(|cause| format!(" {cause}"));
        format!(
            "; {} {}{}",
            gap.reason.name(),
            gap.extent.resources,
            String::from_iter(causes)
        )
    });
    format!(
        "{}/{}{}",
        coverage.compared,
        coverage.total(),
        String::from_iter(gaps)
    )
}

#[test]
fn existing_resource_is_compared_only_if_its_next_apply_is_predictable() {
    let variable = |default: &str| {
        formatdoc! {r#"
            variable "v" {{
              {default}
            }}
        "#}
    };
    let random = "resource \"random_id\" \"r\" {}\n";
    for (configuration, expected) in [
        (queue(r#"name = "jobs""#), "1/1"),
        (queue(r#"name = "other""#), "1/1"),
        ("locals {}".to_owned(), "1/1"),
        (
            queue("name = random_id.r.hex") + random,
            "0/1; unknown-value 1",
        ),
        (
            queue("name = var.v") + &variable(r#"default = "jobs""#),
            "1/1",
        ),
        (
            queue("name = \"jobs\"\n  delay_seconds = var.v") + &variable(""),
            "1/1",
        ),
        // The default differs from the state, so it was either edited or is overridden.
        (
            queue("name = var.v") + &variable(r#"default = "new""#),
            "0/1; unknown-value 1",
        ),
        (
            queue(r#"name = "${var.v}s""#) + &variable(""),
            "0/1; unknown-value 1 var.v",
        ),
        (queue("name = "), "0/1; unreadable-file 1 a/main.tf"),
        (
            r#"resource "aws_sqs_queue" {"#.to_owned(),
            "0/1; unreadable-file 1 a/main.tf",
        ),
    ] {
        assert_eq!(
            describe_coverage(&configuration, Some(QUEUE_ROW)),
            expected,
            "{configuration}"
        );
    }
    let counted = queue("count = var.v\n  name = \"jobs\"");
    let row = QUEUE_ROW.replacen(".q", ".q[0]", 1);
    for (default, expected) in [
        ("default = 1", "1/1"),
        ("default = 0", "0/1; unknown-value 1"),
        ("", "0/1; unknown-value 1 var.v"),
    ] {
        assert_eq!(
            describe_coverage(&(variable(default) + &counted), Some(&row)),
            expected,
            "{default}"
        );
    }
}

#[test]
fn unchecked_new_resource_reports_which_information_is_missing() {
    let jobs = queue(r#"name = "jobs""#);
    let vpc = indoc! {r#"
        resource "aws_vpc" "v" {
          count = 2
        }
    "#};
    for (configuration, expected) in [
        (format!("{PROVIDER}{jobs}"), "1/1; no-state 0"),
        (jobs.clone(), "0/1; unknown-scope 1 aws; no-state 0"),
        (
            format!("{PROVIDER}variable \"v\" {{}}\n{}", queue("name = var.v")),
            "0/1; unknown-value 1 var.v; no-state 0",
        ),
        // The gap names no provider, because setting its scope wouldn't help if the region is
        // missing or the provider uses an emulator.
        (
            PROVIDER.replace(r#"region = "eu-west-1""#, "") + &jobs,
            "0/1; unknown-scope 1; no-state 0",
        ),
        (
            PROVIDER.replace(
                "region",
                "endpoints { sqs = \"http://localhost:4566\" }\nregion",
            ) + &jobs,
            "0/1; no-state 1",
        ),
        (
            format!(
                "{PROVIDER}variable \"v\" {{ default = 1 }}\n{}",
                queue("count = var.v\nname = \"jobs\"")
            ),
            "0/1; unknown-value 1 var.v; no-state 0",
        ),
        (vpc.to_owned(), "0/2; no-state 2"),
        (
            indoc! {r#"
                provider "github" {
                  owner = "acme"
                }
                resource "github_actions_secret" "s" {
                  repository = "shop"
                  secret_name = sensitive("A")
                }"#}
            .to_owned(),
            "0/1; unknown-value 1; no-state 0",
        ),
        (
            r#"resource "okta_group" "n" {}"#.to_owned(),
            "0/1; unsupported-provider 1 okta; no-state 0",
        ),
    ] {
        assert_eq!(
            describe_coverage(&configuration, None),
            expected,
            "{configuration}"
        );
    }
    assert_eq!(describe_coverage(&(jobs + vpc), Some(QUEUE_ROW)), "3/3");
    let zone = "resource \"aws_route53_zone\" \"z\" { name = \"shop.example\" }\n";
    assert_eq!(
        describe_coverage(zone, Some(RANDOM_ROW)),
        "0/1; no-rule 1 aws_route53_zone"
    );
}

#[test]
fn resources_with_nothing_to_compare_are_left_out() {
    let configuration = indoc! {r#"
        resource "random_id" "a" {}
        resource "terraform_data" "b" {}
        resource "null_resource" "c" {}
        data "aws_vpc" "d" {}
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "e" {}
    "#};
    assert_eq!(describe_coverage(configuration, Some(RANDOM_ROW)), "0/0");
}

#[test]
fn missing_module_counts_as_its_resources_in_state_or_else_as_one() {
    let call = |name, source| {
        formatdoc! {r#"
            module "{name}" {{
              source = "{source}"
            }}
        "#}
    };
    // `m` has two cloud resources in the state, while `n` and `o` have none.
    let calls = call("m", "acme/m/aws") + &call("n", "acme/n/aws") + &call("o", "./gone");
    let rows = format!("module.m.{QUEUE_ROW}\nmodule.m.aws_vpc.v\nmodule.m.{RANDOM_ROW}");
    assert_eq!(
        describe_coverage(&calls, Some(&rows)),
        "0/4; module-not-installed 3; module-not-found 1"
    );
}
