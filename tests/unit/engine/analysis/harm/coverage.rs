//! Tests which resources are reported as compared, and the reasons given for the rest.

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
const ACCOUNT: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};
const QUEUE_ROW: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:jobs";
const RANDOM_ROW: &str = "random_id.a provider=registry.terraform.io/hashicorp/random";

fn queue(arguments: &str) -> String {
    formatdoc! {r#"
        resource "aws_sqs_queue" "q" {{
          {arguments}
        }}
    "#}
}

/// The coverage of one stack, as `COMPARED/TOTAL; REASON RESOURCES CAUSES`.
fn describe(configuration: &str, rows: Option<&str>) -> String {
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
fn a_recorded_resource_is_compared_if_its_next_apply_is_predicted() {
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
        // The user may have edited the default, or may override it.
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
            describe(&configuration, Some(QUEUE_ROW)),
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
            describe(&(variable(default) + &counted), Some(&row)),
            expected,
            "{default}"
        );
    }
}

#[test]
fn a_new_resource_has_the_reason_that_its_remedy_needs() {
    let jobs = queue(r#"name = "jobs""#);
    let vpc = indoc! {r#"
        resource "aws_vpc" "v" {
          count = 2
        }
    "#};
    for (configuration, expected) in [
        (format!("{ACCOUNT}{jobs}"), "1/1; no-state 0"),
        (jobs.clone(), "0/1; unknown-scope 1 aws; no-state 0"),
        (
            format!("{ACCOUNT}variable \"v\" {{}}\n{}", queue("name = var.v")),
            "0/1; unknown-value 1 var.v; no-state 0",
        ),
        // No scope helps without a region, or with an emulator.
        (
            ACCOUNT.replace(r#"region = "eu-west-1""#, "") + &jobs,
            "0/1; unknown-scope 1; no-state 0",
        ),
        (
            ACCOUNT.replace(
                "region",
                "endpoints { sqs = \"http://localhost:4566\" }\nregion",
            ) + &jobs,
            "0/1; no-state 1",
        ),
        (
            format!(
                "{ACCOUNT}variable \"v\" {{ default = 1 }}\n{}",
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
        assert_eq!(describe(&configuration, None), expected, "{configuration}");
    }
    assert_eq!(describe(&(jobs + vpc), Some(QUEUE_ROW)), "3/3");
    let zone = "resource \"aws_route53_zone\" \"z\" { name = \"shop.example\" }\n";
    assert_eq!(
        describe(zone, Some(RANDOM_ROW)),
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
    assert_eq!(describe(configuration, Some(RANDOM_ROW)), "0/0");
}

#[test]
fn an_unread_module_counts_with_its_recorded_resources_or_else_as_one() {
    let call = |name, source| {
        formatdoc! {r#"
            module "{name}" {{
              source = "{source}"
            }}
        "#}
    };
    let calls = call("m", "acme/m/aws") + &call("n", "acme/n/aws") + &call("o", "./gone");
    let rows = format!("module.m.{QUEUE_ROW}\nmodule.m.aws_vpc.v\nmodule.m.{RANDOM_ROW}");
    assert_eq!(
        describe(&calls, Some(&rows)),
        "0/4; module-not-installed 3; module-not-found 1"
    );
}
