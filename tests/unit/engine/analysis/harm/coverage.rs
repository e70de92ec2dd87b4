//! Tests the coverage report, which counts the resources that were compared with other stacks and
//! lists a *gap*, with a reason, for those that couldn't be checked.
//!
//! Expected reports are written as `COMPARED/TOTAL`, followed by `; REASON COUNT CAUSES` for each
//! gap: how many resources it affects, and any variables, files or providers at fault. For
//! example, `0/1; unknown-value 1 var.v` means that the only resource wasn't compared, because
//! `var.v` is unknown.

mod names;
mod removed_inputs;
mod sweep;

use std::time::SystemTime;

use gantrycd_analysis::count_coverage;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::report::GapRow;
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
/// A state with the queue `jobs`. A fixture's state has one line per resource instance, with its
/// address and attributes.
const QUEUE_STATE: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:jobs";
/// A resource without a cloud object, for a state that exists but has nothing to compare.
const RANDOM_ID_STATE: &str = "random_id.a provider=registry.terraform.io/hashicorp/random";

fn queue(arguments: &str) -> String {
    formatdoc! {r#"
        resource "aws_sqs_queue" "q" {{
          {arguments}
        }}
    "#}
}

/// Returns the coverage report of a single stack, in the format described above. If `state` is
/// `None`, the stack has a remote state that hasn't been fetched.
fn describe_coverage(configuration: &str, state: Option<&str>) -> String {
    let text = match state {
        Some(state) => formatdoc! {"
            #- a/main.tf
            {configuration}
            #- a/terraform.tfstate
            {state}
        "},
        None => format!("#- a/main.tf\n{BACKEND}{configuration}\n"),
    };
    let fixture = Fixture::new(&text);
    let coverage = count_coverage(&fixture.snapshot(), &Default::default(), SystemTime::now());
    let gaps = coverage.gaps.iter().map(|gap| {
        let causes = gap.extent.causes.iter().map(|cause| format!(" {cause}"));
        format!(
            "; {} {}{}",
            GapRow::of(gap.reason).code,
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
fn existing_resource_is_counted_as_checked_only_if_its_next_apply_is_predictable() {
    let variable = |default: &str| {
        formatdoc! {r#"
            variable "v" {{
              {default}
            }}
        "#}
    };
    let random = "resource \"random_id\" \"r\" {}\n";
    // In every case, the state contains the queue `jobs`.
    for (configuration, expected) in [
        // The queue is known to be kept, replaced or destroyed, respectively.
        (queue(r#"name = "jobs""#), "1/1"),
        (queue(r#"name = "other""#), "1/1"),
        ("locals {}".to_owned(), "1/1"),
        // The name is only known after the apply.
        (
            queue("name = random_id.r.hex") + random,
            "0/1; unknown-value 1",
        ),
        // The variable's default matches the name in the state, so it is taken to be in use.
        (
            queue("name = var.v") + &variable(r#"default = "jobs""#),
            "1/1",
        ),
        // The variable is unknown, but doesn't affect the name.
        (
            queue("name = \"jobs\"\n  delay_seconds = var.v") + &variable(""),
            "1/1",
        ),
        // The default differs from the state, so it was either edited or is overridden.
        (
            queue("name = var.v") + &variable(r#"default = "new""#),
            "0/1; unknown-value 1",
        ),
        // The variable has no value at all, so the gap names it.
        (
            queue(r#"name = "${var.v}s""#) + &variable(""),
            "0/1; unknown-value 1 var.v",
        ),
        // Syntax errors in the body and in the header.
        (queue("name = "), "0/1; unreadable-file 1 a/main.tf"),
        (
            r#"resource "aws_sqs_queue" {"#.to_owned(),
            "0/1; unreadable-file 1 a/main.tf",
        ),
    ] {
        assert_eq!(
            describe_coverage(&configuration, Some(QUEUE_STATE)),
            expected,
            "{configuration}"
        );
    }

    // The same rules apply to a variable that determines `count`. The state now has the queue as
    // `aws_sqs_queue.q[0]`.
    let counted = queue("count = var.v\n  name = \"jobs\"");
    let state = QUEUE_STATE.replacen(".q", ".q[0]", 1);
    for (default, expected) in [
        ("default = 1", "1/1"),
        ("default = 0", "0/1; unknown-value 1"),
        ("", "0/1; unknown-value 1 var.v"),
    ] {
        assert_eq!(
            describe_coverage(&(variable(default) + &counted), Some(&state)),
            expected,
            "{default}"
        );
    }
}

#[test]
fn coverage_report_says_why_a_new_resource_could_not_be_checked() {
    let jobs = queue(r#"name = "jobs""#);
    let vpc = indoc! {r#"
        resource "aws_vpc" "v" {
          count = 2
        }
    "#};
    // The stack has no state, so a `no-state` gap is always listed. Its count is 0 unless the
    // missing state is the reason that a resource wasn't compared.
    for (configuration, expected) in [
        (format!("{PROVIDER}{jobs}"), "1/1; no-state 0"),
        // Without a provider block, the AWS account (the *scope*) is unknown.
        (jobs.clone(), "0/1; unknown-scope 1 aws; no-state 0"),
        (
            format!("{PROVIDER}variable \"v\" {{}}\n{}", queue("name = var.v")),
            "0/1; unknown-value 1 var.v; no-state 0",
        ),
        // The region is missing. The gap names no provider, since setting its account wouldn't
        // help.
        (
            PROVIDER.replace(r#"region = "eu-west-1""#, "") + &jobs,
            "0/1; unknown-scope 1; no-state 0",
        ),
        // The provider gets an `endpoints` block for an emulator. The ARN then can't be predicted,
        // so only state would help.
        (
            PROVIDER.replace(
                "region",
                "endpoints { sqs = \"http://localhost:4566\" }\nregion",
            ) + &jobs,
            "0/1; no-state 1",
        ),
        // Without state, nothing confirms that the default of `count` is in use.
        (
            format!(
                "{PROVIDER}variable \"v\" {{ default = 1 }}\n{}",
                queue("count = var.v\nname = \"jobs\"")
            ),
            "0/1; unknown-value 1 var.v; no-state 0",
        ),
        // AWS generates a VPC's ID, so only the state could reveal it.
        (vpc.to_owned(), "0/2; no-state 2"),
        // A sensitive name is treated as unknown.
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

    // Once the stack has state, nothing is missing for the queue or the two new VPCs.
    assert_eq!(describe_coverage(&(jobs + vpc), Some(QUEUE_STATE)), "3/3");

    // gantrycd-ls has no rule for comparing a new DNS zone, so it is unchecked even with state.
    let zone = "resource \"aws_route53_zone\" \"z\" { name = \"shop.example\" }\n";
    assert_eq!(
        describe_coverage(zone, Some(RANDOM_ID_STATE)),
        "0/1; no-rule 1 aws_route53_zone"
    );
}

#[test]
fn ignored_and_non_cloud_resources_are_left_out_of_the_coverage_total() {
    // None of these manages a cloud object, except the last, which has opted out.
    let configuration = indoc! {r#"
        resource "random_id" "a" {}
        resource "terraform_data" "b" {}
        resource "null_resource" "c" {}
        data "aws_vpc" "d" {}
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "e" {}
    "#};
    assert_eq!(
        describe_coverage(configuration, Some(RANDOM_ID_STATE)),
        "0/0"
    );
}

#[test]
fn resources_in_a_missing_module_are_counted_as_unchecked() {
    let call = |name, source| {
        formatdoc! {r#"
            module "{name}" {{
              source = "{source}"
            }}
        "#}
    };
    // The registry modules `m` and `n` aren't installed, and the directory of `o` doesn't exist.
    // `m` counts as two resources, the queue and the VPC in its state. `n` and `o` have nothing in
    // the state, so each counts as one.
    let calls = call("m", "acme/m/aws") + &call("n", "acme/n/aws") + &call("o", "./gone");
    let state = format!("module.m.{QUEUE_STATE}\nmodule.m.aws_vpc.v\nmodule.m.{RANDOM_ID_STATE}");
    assert_eq!(
        describe_coverage(&calls, Some(&state)),
        "0/4; module-not-installed 3; module-not-found 1"
    );
}
