//! Tests that stack `a` is warned about destroying an object even if the block that needs it in
//! stack `b` is new, edited or renamed, so that the state of `b` doesn't show the dependency.
//!
//! In the fixtures, `#- path` starts a file. A state has one line per resource: its address, then
//! attributes written as `arn=…` or `.NAME=…`.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::CheckRunner;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const BREAKS: &str = "error breaks-reader";
/// An unrelated resource in the state of `b`, which reveals the stack's account.
const ACCOUNT_EVIDENCE: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
/// A data source for the stream that `a` destroys.
const STREAM_LOOKUP: &str = r#"data "aws_kinesis_stream" "s" { name = "jobs" }"#;

/// Returns stack `a`, which destroys all of its objects, and stack `b`, which has `state` in its
/// state and `blocks` in its configuration.
fn stacks(state: &str, blocks: &str) -> Fixture {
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
        {state}
    "#})
}

/// Describes the findings for [`stacks`] as `SEVERITY CODE`, or returns "" if there are none.
fn outcome(state: &str, blocks: &str) -> String {
    let findings = run_without_data_loss(&stacks(state, blocks).snapshot(), &Default::default());
    findings
        .iter()
        .map(|it| format!("{} {}", it.severity.as_str(), it.code))
        .collect()
}

#[test]
fn new_data_source_that_looks_up_a_destroyed_object_by_name_is_reported() {
    // Each case is the start of a new block in `b`, and the argument and value with which it looks
    // up one of the objects in `a`.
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
        // Each variation appends `suffix` to the value, and adds `meta_argument` to the block.
        for (suffix, meta_argument, expected) in [
            ("", "", BREAKS),
            ("", "count = 1", BREAKS),
            // The data source is disabled, or looks up a different name.
            ("", "count = 0", ""),
            ("2", "", ""),
        ] {
            let block = formatdoc! {r#"
                {header} "x" {{
                  {argument} = "{name}{suffix}"
                  {meta_argument}
                }}"#};
            assert_eq!(outcome(ACCOUNT_EVIDENCE, &block), expected, "{block}");
        }
    }
}

#[test]
fn new_data_source_in_another_account_or_region_than_the_destroyed_object_is_not_reported() {
    // The state shows that `b` is in another account, `444422223333`.
    assert_eq!(
        outcome(&ACCOUNT_EVIDENCE.replace("1111", "4444"), STREAM_LOOKUP),
        ""
    );
    let in_other_region = indoc! {r#"
        provider "aws" {
          alias  = "far"
          region = "us-east-1"
        }
        data "aws_kinesis_stream" "s" {
          provider = aws.far
          name     = "jobs"
        }"#};
    // An earlier lookup shows that `b` is in the stream's account, so only the region decides.
    let previous_lookup =
        "data.aws_kinesis_stream.old arn=arn:aws:kinesis:eu-west-1:111122223333:stream/jobs";
    assert_eq!(outcome(previous_lookup, in_other_region), "");
    assert_eq!(outcome(previous_lookup, STREAM_LOOKUP), BREAKS);
}

#[test]
fn data_source_switched_to_a_destroyed_stream_is_reported_only_if_it_was_in_the_same_account() {
    for (account, expected) in [("111122223333", BREAKS), ("444455556666", "")] {
        // The data source used to read a stream called `other` in this account.
        let instance = format!(
            "data.aws_kinesis_stream.s arn=arn:aws:kinesis:eu-west-1:{account}:stream/other"
        );
        assert_eq!(outcome(&instance, STREAM_LOOKUP), expected);
    }
}

#[test]
fn lookup_of_a_destroyed_zone_is_still_reported_after_its_data_block_is_renamed() {
    let instance =
        "data.aws_route53_zone.old arn=arn:aws:route53:::hostedzone/Z1 .name=shop.example";
    for (name, expected) in [
        (r#""shop.example""#, BREAKS),
        // An unknown name may still be that of the destroyed zone.
        ("var.unset", "warning breaks-reader"),
        (r#""blog.example""#, ""),
    ] {
        // The state calls the data block `old`, and the result must be the same if it is now `new`.
        for label in ["old", "new"] {
            let block = format!(r#"data "aws_route53_zone" "{label}" {{ name = {name} }}"#);
            assert_eq!(outcome(instance, &block), expected, "{block}");
        }
    }
}

#[test]
fn new_bucket_notification_is_reported_if_its_bucket_is_destroyed() {
    let notification = r#"resource "aws_s3_bucket_notification" "n" { bucket = "logs" }"#;
    assert_eq!(
        outcome(ACCOUNT_EVIDENCE, notification),
        "warning destroys-parent"
    );
    // A notification for the bucket `other` is unaffected.
    assert_eq!(
        outcome(ACCOUNT_EVIDENCE, &notification.replace("logs", "other")),
        ""
    );
    // Nothing is reported if `a` recreates the bucket under the same name.
    let successor = r#"resource "aws_s3_bucket" "new" { bucket = "logs" }"#;
    assert_eq!(
        outcome(
            ACCOUNT_EVIDENCE,
            &formatdoc! {"
                {notification}
                #- a/new.tf
                {successor}"}
        ),
        ""
    );
}

#[test]
fn related_location_of_a_finding_moves_with_the_consumers_data_block() {
    let fixture = stacks(ACCOUNT_EVIDENCE, "");
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    // Each step is the text of `b/main.tf`, and the byte offset of the data source that the finding
    // should point to.
    for (text, offset) in [
        (STREAM_LOOKUP, Some(0)),
        (&format!("\n{STREAM_LOOKUP}"), Some(1)),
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
