//! Tests that destroying an object is reported for consumers that aren't in the state yet, or are
//! recorded under a different address. A *row* is a resource instance in the state, written as one
//! line.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::CheckRunner;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const BREAKS: &str = "error breaks-reader";
/// An unrelated resource in the state of `b`, which reveals the stack's account.
const OWN_ROW: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
const STREAM: &str = r#"data "aws_kinesis_stream" "s" { name = "jobs" }"#;

/// Returns stack `a`, which destroys all of its objects, and stack `b`, which has `rows` in its
/// state and `blocks` in its configuration.
fn stacks(rows: &str, blocks: &str) -> Fixture {
    Fixture::new(&formatdoc! {r#"
        #- a/main.tf
        locals {{}}
        #- a/terraform.tfstate
        aws_kinesis_stream.s arn=arn:aws:kinesis:eu-west-1:111122223333:stream/jobs
        aws_s3_bucket.b arn=arn:aws:s3:::logs .bucket=logs
        aws_iam_role.r arn=arn:aws:iam::111122223333:role/tasks/run
        aws_ecs_cluster.c arn=arn:aws:ecs:eu-west-1:111122223333:cluster/web
        aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/db
        aws_secretsmanager_secret.s arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:shop/db-AbCdEf
        aws_route53_zone.z arn=arn:aws:route53:::hostedzone/Z1
        #- b/provider.tf
        provider "aws" {{ region = "eu-west-1" }}
        resource "aws_sqs_queue" "q" {{}}
        #- b/main.tf
        {blocks}
        #- b/terraform.tfstate
        {rows}
    "#})
}

/// Describes the findings for [`stacks`] as `SEVERITY CODE`, or returns "" if there are none.
fn outcome(rows: &str, blocks: &str) -> String {
    let findings = run_without_data_loss(&stacks(rows, blocks).snapshot(), &Default::default());
    findings
        .iter()
        .map(|it| format!("{} {}", it.severity.as_str(), it.code))
        .collect()
}

#[test]
fn unapplied_data_source_is_reported_if_its_name_and_account_match() {
    for (header, argument, name) in [
        (r#"data "aws_kinesis_stream""#, "name", "jobs"),
        (r#"data "aws_s3_bucket""#, "bucket", "logs"),
        (r#"data "aws_iam_role""#, "name", "run"),
        (r#"data "aws_ecs_cluster""#, "cluster_name", "web"),
        (r#"data "aws_secretsmanager_secret""#, "name", "shop/db"),
        (
            r#"data "aws_secretsmanager_secret_version""#,
            "secret_id",
            "shop/db",
        ),
        (
            r#"ephemeral "aws_secretsmanager_secret_version""#,
            "secret_id",
            "shop/db",
        ),
        (
            r#"ephemeral "aws_ssm_parameter""#,
            "arn",
            "arn:aws:ssm:eu-west-1:111122223333:parameter/db",
        ),
    ] {
        for (suffix, more, expected) in [
            ("", "", BREAKS),
            ("", "count = 1", BREAKS),
            ("", "count = 0", ""),
            ("2", "", ""),
        ] {
            let block = formatdoc! {r#"
                {header} "x" {{
                  {argument} = "{name}{suffix}"
                  {more}
                }}"#};
            assert_eq!(outcome(OWN_ROW, &block), expected, "{block}");
        }
    }
}

#[test]
fn data_source_in_another_account_or_region_is_not_reported() {
    assert_eq!(outcome(&OWN_ROW.replace("1111", "4444"), STREAM), "");
    let far = indoc! {r#"
        provider "aws" {
          alias  = "far"
          region = "us-east-1"
        }
        data "aws_kinesis_stream" "s" {
          provider = aws.far
          name     = "jobs"
        }"#};
    let old = "data.aws_kinesis_stream.old arn=arn:aws:kinesis:eu-west-1:111122223333:stream/jobs";
    assert_eq!(outcome(old, far), "");
    assert_eq!(outcome(old, STREAM), BREAKS);
}

#[test]
fn edited_data_source_is_assumed_to_stay_in_its_previous_account() {
    for (account, expected) in [("111122223333", BREAKS), ("444455556666", "")] {
        let row = format!(
            "data.aws_kinesis_stream.s arn=arn:aws:kinesis:eu-west-1:{account}:stream/other"
        );
        assert_eq!(outcome(&row, STREAM), expected);
    }
}

#[test]
fn renaming_a_data_block_does_not_change_the_finding() {
    let row = "data.aws_route53_zone.old arn=arn:aws:route53:::hostedzone/Z1 .name=shop.example";
    for (name, expected) in [
        (r#""shop.example""#, BREAKS),
        ("var.unset", "warning breaks-reader"),
        (r#""blog.example""#, ""),
    ] {
        for label in ["old", "new"] {
            let block = format!(r#"data "aws_route53_zone" "{label}" {{ name = {name} }}"#);
            assert_eq!(outcome(row, &block), expected, "{block}");
        }
    }
}

#[test]
fn new_bucket_notification_is_reported_if_its_bucket_is_destroyed() {
    let setting = r#"resource "aws_s3_bucket_notification" "n" { bucket = "logs" }"#;
    assert_eq!(outcome(OWN_ROW, setting), "warning destroys-parent");
    assert_eq!(outcome(OWN_ROW, &setting.replace("logs", "other")), "");
    let successor = r#"resource "aws_s3_bucket" "new" { bucket = "logs" }"#;
    assert_eq!(
        outcome(
            OWN_ROW,
            &formatdoc! {"
                {setting}
                #- a/new.tf
                {successor}"}
        ),
        ""
    );
}

#[test]
fn an_edit_of_the_reader_updates_the_finding() {
    let fixture = stacks(OWN_ROW, "");
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    // Each step is the text of `b/main.tf`, and the byte offset of the data source that the finding
    // should point to.
    for (text, offset) in [
        (STREAM, Some(0)),
        (&format!("\n{STREAM}"), Some(1)),
        ("", None),
    ] {
        workspace.open_document(&fixture.path("b/main.tf"), Source::new(text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &Default::default());
        findings.update_cross_stack(&snapshot);
        let start = findings
            .by_file()
            .all()
            .find(|it| it.code == "breaks-reader")
            .map(|it| it.text.related[0].location.span.start);
        assert_eq!(start, offset);
    }
}
