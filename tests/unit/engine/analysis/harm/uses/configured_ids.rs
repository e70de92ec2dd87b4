//! Tests when an unknown value in a new block may refer to an object that another stack removes.

use gantrycd_analysis::internals::find_unknown_uses;
use gantrycd_inputs::project::StackId;
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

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
fn a_new_block_may_get_a_removed_object_from_outside() {
    for (block, is_gap) in [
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
        for (name, expected) in [("other", is_gap), ("sales", false)] {
            let fixture = Fixture::new(&format!("{}{block}\n", STACKS.replace("NAME", name)));
            let count = find_unknown_uses(&fixture.snapshot(), StackId::new("b")).len();
            assert_eq!(count, usize::from(expected), "{name}: {block}");
        }
    }
}
