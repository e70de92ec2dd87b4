//! Tests that a resource's name is only assumed to match the state when there is proof. Otherwise,
//! the prediction is marked as uncertain.

use gantrycd_plan::Action;
use gantrycd_plan::Action::{Keep, Replace};
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

/// The name is known to be unchanged.
const SAME: (Action, bool) = (Keep, false);
/// The name is known to change, which forces replacement.
const DIFFERS: (Action, bool) = (Replace, false);
/// The name may have changed.
const UNKNOWN: (Action, bool) = (Keep, true);

/// Returns the predicted action for a topic with the arguments in `body`, and whether that
/// prediction is uncertain. `recorded` is the topic's name in the state.
fn compare(recorded: &str, body: &str) -> (Action, bool) {
    let text = formatdoc! {r#"
        #- a/main.tf
        resource "aws_sns_topic" "t" {{
          {body}
        }}
        resource "aws_s3_bucket" "b" {{
          for_each = toset(["orders", "sales"])
          bucket   = each.key
        }}
        resource "aws_s3_bucket" "renamed" {{ bucket = "new" }}
        data "aws_ssm_parameter" "p" {{ name = "/orders" }}
        variable "unset" {{}}
        variable "name" {{ default = "orders" }}
        locals {{
          ids = {{ bucket = aws_s3_bucket.b["orders"].id, other = var.unset }}
        }}
        module "m" {{
          source = "../m"
          in     = local.ids
        }}
        provider "aws" {{
          alias    = "each"
          for_each = var.unset
        }}
        #- m/main.tf
        variable "in" {{}}
        output "out" {{ value = try(var.in.bucket, "") }}
        #- a/terraform.tfstate
        aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:{recorded}
        aws_s3_bucket.b["orders"] arn=arn:aws:s3:::orders
        aws_s3_bucket.b["sales"] arn=arn:aws:s3:::sales
        aws_s3_bucket.renamed arn=arn:aws:s3:::old
        data.aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/orders
    "#};
    let snapshot = Fixture::new(&text).snapshot();
    let row = snapshot
        .stacks
        .plan_at(0)
        .rows
        .unpack_all()
        .iter()
        .find(|row| row.address.name == "t")
        .unwrap();
    (row.change.action, row.extras.uncertainty.is_some())
}

#[test]
fn computed_name_is_uncertain_unless_the_state_confirms_its_value() {
    for (recorded, name, expected) in [
        ("orders", "var.name", SAME),
        ("orders", "null", SAME),
        ("orders", r#"sensitive("orders")"#, SAME),
        ("orders", r#"aws_s3_bucket.b["orders"].id"#, SAME),
        ("orders", "module.m.out", SAME),
        ("orders-events", r#""${local.ids.bucket}-events""#, SAME),
        ("orders-events", "local.ids.bucket", UNKNOWN),
        ("orders", r#"sensitive("sales")"#, UNKNOWN),
        ("orders", r#"aws_s3_bucket.b["sales"].id"#, UNKNOWN),
        ("old", "aws_s3_bucket.renamed.id", DIFFERS),
        ("orders", "local.ids.other", UNKNOWN),
        ("orders", "data.aws_ssm_parameter.p.value", UNKNOWN),
        ("orders", r#""${local.ids.bucket}${timestamp()}""#, UNKNOWN),
    ] {
        assert_eq!(
            compare(recorded, &format!("name = {name}")),
            expected,
            "{name}"
        );
    }
}

#[test]
fn name_prefix_forces_replacement_unless_the_name_was_generated_from_it() {
    let generated = "orders-20260101120000000000000001";
    for (recorded, prefix, expected) in [
        (generated, r#""orders-""#, SAME),
        (generated, r#""${var.name}-""#, SAME),
        (generated, r#""orders""#, DIFFERS),
        (generated, "var.unset", UNKNOWN),
        ("orders", "null", SAME),
        ("orders", r#""orders""#, DIFFERS),
        ("orders", r#""billing-""#, DIFFERS),
        ("orders", r#""billing-${var.unset}""#, DIFFERS),
        (
            "orders",
            "\"billing-\"\nlifecycle { ignore_changes = [name_prefix] }",
            SAME,
        ),
    ] {
        assert_eq!(
            compare(recorded, &format!("name_prefix = {prefix}")),
            expected,
            "{prefix}"
        );
    }
}

#[test]
fn changed_name_is_detected_despite_an_unknown_provider_or_region() {
    for (name, placement, expected) in [
        ("orders", "provider = aws.each[var.unset]", SAME),
        ("sales", "provider = aws.each[var.unset]", DIFFERS),
        ("orders", "region = var.unset", UNKNOWN),
        ("sales", "region = var.unset", DIFFERS),
    ] {
        let body = format!("name = \"{name}\"\n{placement}");
        assert_eq!(compare("orders", &body), expected, "{body}");
    }
}
