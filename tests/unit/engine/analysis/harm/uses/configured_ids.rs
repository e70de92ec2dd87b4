//! Tests when an unknown value in a new block is listed as unchecked, because it could refer to an
//! object that another stack is about to remove.

use gantrycd_analysis::internals::find_unknown_uses;
use gantrycd_inputs::project::StackId;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// Stack `a` has the topic `sales`, which is replaced if `NAME` is anything else. The test appends
/// a block to `b/main.tf`.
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
        (
            r#"data "aws_sns_topic" "n" { name = "${var.x}-orders" }"#,
            false,
        ),
        (r#"data "aws_s3_bucket" "n" { bucket = var.x }"#, false),
        (
            r#"resource "aws_x" "n" { topic = "arn:aws:sqs:${var.x}" }"#,
            false,
        ),
        (r#"resource "aws_x" "n" { topic = aws_x.old.arn }"#, false),
        (r#"resource "aws_x" "n" { size = var.size }"#, false),
        (r#"resource "aws_x" "n" { description = var.x }"#, false),
        (r#"resource "aws_x" "n" { event_pattern = var.x }"#, true),
        (r#"resource "aws_x" "n" { location = var.x }"#, false),
        (r#"resource "google_x" "n" { topic = var.x }"#, false),
    ] {
        for (name, expected) in [("other", is_unchecked), ("sales", false)] {
            let fixture = Fixture::new(&format!("{}{block}\n", STACKS.replace("NAME", name)));
            let count = find_unknown_uses(&fixture.snapshot(), StackId::new("b")).len();
            assert_eq!(count, usize::from(expected), "{name}: {block}");
        }
    }
}
