//! Tests when an unknown argument in a new block is listed as unchecked, because it could refer to
//! an object that another stack is about to remove.

use gantrycd_analysis::internals::find_unknown_uses;
use gantrycd_inputs::project::StackId;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// Stack `a` has the topic `sales`, which is replaced if the test sets `NAME` to anything else.
/// Stack `b` has some unknown values, and the test appends a new block to its `main.tf`.
///
/// Each `#- path` line starts a file, and a state has one line per resource instance. `aws_x` is a
/// made-up type without tags (`untaggable`). `aws_x.old` already exists, so its own unknown
/// argument is never listed.
const STACKS: &str = indoc! {r#"
    #- a/main.tf
    resource "aws_sns_topic" "t" { name = "NAME" }
    #- a/terraform.tfstate
    aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:sales
    #- b/terraform.tfstate
    aws_x.old untaggable
    #- b/main.tf
    variable "x" {}
    variable "size" { type = number }
    data "aws_ssm_parameter" "p" { name = "p" }
    resource "aws_x" "old" { topic = var.x }
"#};

#[test]
fn unknown_argument_that_could_name_a_removed_object_is_listed_as_unchecked() {
    for (block, is_unchecked) in [
        // Each of these values could turn out to be the topic's ARN or name.
        (r#"resource "aws_x" "n" { topic = var.x }"#, true),
        (
            r#"resource "aws_x" "n" { topic = "arn:aws:sns:${var.x}" }"#,
            true,
        ),
        (
            r#"resource "aws_x" "n" { topics = [data.aws_ssm_parameter.p.value] }"#,
            true,
        ),
        (r#"data "aws_sns_topic" "n" { name = var.x }"#, true),
        // None of these can be the topic: a name that ends in `-orders`, a bucket, and an SQS ARN.
        (
            r#"data "aws_sns_topic" "n" { name = "${var.x}-orders" }"#,
            false,
        ),
        (r#"data "aws_s3_bucket" "n" { bucket = var.x }"#, false),
        (
            r#"resource "aws_x" "n" { topic = "arn:aws:sqs:${var.x}" }"#,
            false,
        ),
        // Neither another resource's own ARN nor a number can be the topic's ARN.
        (r#"resource "aws_x" "n" { topic = aws_x.old.arn }"#, false),
        (r#"resource "aws_x" "n" { size = var.size }"#, false),
        // A description doesn't refer to an object, but an event pattern may contain an ARN.
        (r#"resource "aws_x" "n" { description = var.x }"#, false),
        (r#"resource "aws_x" "n" { event_pattern = var.x }"#, true),
        // A location is one of a fixed set of values.
        (r#"resource "aws_x" "n" { location = var.x }"#, false),
        // A resource from another provider isn't expected to refer to an AWS topic.
        (r#"resource "google_x" "n" { topic = var.x }"#, false),
    ] {
        // Nothing is listed if the topic keeps its name, since no object is removed then.
        for (name, is_listed) in [("other", is_unchecked), ("sales", false)] {
            let fixture = Fixture::new(&format!("{}{block}\n", STACKS.replace("NAME", name)));
            let count = find_unknown_uses(&fixture.snapshot(), StackId::new("b")).len();
            let expected_count = if is_listed { 1 } else { 0 };
            assert_eq!(count, expected_count, "{name}: {block}");
        }
    }
}
