//! Tests predicting whether an existing SNS topic keeps its name or is replaced. The name is only
//! assumed to match the state when there is proof. Otherwise the prediction is uncertain, and the
//! topic is reported as not checked.

use gantrycd_plan::Action;
use gantrycd_plan::Action::{Keep, Replace};
use gantrycd_support::fixture::Fixture;
use indoc::formatdoc;

/// What the next apply is expected to do with the topic.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Prediction {
    action: Action,
    is_uncertain: bool,
}

/// The name is known to be unchanged.
const SAME: Prediction = Prediction {
    action: Keep,
    is_uncertain: false,
};
/// The name is known to change, which forces replacement.
const DIFFERS: Prediction = Prediction {
    action: Replace,
    is_uncertain: false,
};
/// The name may have changed.
const UNKNOWN: Prediction = Prediction {
    action: Keep,
    is_uncertain: true,
};

/// Predicts the next apply for a topic with the arguments in `body`. The fixture's other blocks are
/// there for `body` to refer to.
///
/// Each `#- path` line starts a file, and the state has one line per resource instance.
fn predict(name_in_state: &str, body: &str) -> Prediction {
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
        aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:{name_in_state}
        aws_s3_bucket.b["orders"] arn=arn:aws:s3:::orders
        aws_s3_bucket.b["sales"] arn=arn:aws:s3:::sales
        aws_s3_bucket.renamed arn=arn:aws:s3:::old
        data.aws_ssm_parameter.p arn=arn:aws:ssm:eu-west-1:111122223333:parameter/orders
    "#};
    let snapshot = Fixture::new(&text).snapshot();
    let topic = snapshot
        .stacks
        .plan_at(0)
        .rows
        .unpack_all()
        .iter()
        .find(|row| row.address.name == "t")
        .unwrap();
    Prediction {
        action: topic.change.action,
        is_uncertain: topic.extras.uncertainty.is_some(),
    }
}

#[test]
fn topic_replacement_is_uncertain_if_the_name_cannot_be_compared_with_the_state() {
    for (name_in_state, name, expected) in [
        // The expression evaluates to the name in the state, or is null, which keeps that name.
        ("orders", "var.name", SAME),
        ("orders", "null", SAME),
        ("orders", r#"sensitive("orders")"#, SAME),
        ("orders", r#"aws_s3_bucket.b["orders"].id"#, SAME),
        ("orders", "module.m.out", SAME),
        ("orders-events", r#""${local.ids.bucket}-events""#, SAME),
        // A value that is sensitive, or comes from another resource's state, can confirm the name.
        // A mismatch isn't taken as proof of a change, though.
        ("orders-events", "local.ids.bucket", UNKNOWN),
        ("orders", r#"sensitive("sales")"#, UNKNOWN),
        ("orders", r#"aws_s3_bucket.b["sales"].id"#, UNKNOWN),
        // The bucket is being renamed from `old` to `new`, and the topic follows it.
        ("old", "aws_s3_bucket.renamed.id", DIFFERS),
        // At least part of the value can't be known before the apply.
        ("orders", "local.ids.other", UNKNOWN),
        ("orders", "data.aws_ssm_parameter.p.value", UNKNOWN),
        ("orders", r#""${local.ids.bucket}${timestamp()}""#, UNKNOWN),
    ] {
        assert_eq!(
            predict(name_in_state, &format!("name = {name}")),
            expected,
            "{name}"
        );
    }
}

#[test]
fn name_prefix_that_does_not_match_the_existing_name_forces_replacement() {
    // The provider generates a name by appending a timestamp and a counter to the prefix.
    let generated = "orders-20260101120000000000000001";
    for (name_in_state, prefix, expected) in [
        (generated, r#""orders-""#, SAME),
        (generated, r#""${var.name}-""#, SAME),
        // Without the hyphen, this is a different prefix.
        (generated, r#""orders""#, DIFFERS),
        (generated, "var.unset", UNKNOWN),
        ("orders", "null", SAME),
        // The name `orders` has no generated suffix, so it can't have come from any prefix.
        ("orders", r#""orders""#, DIFFERS),
        ("orders", r#""billing-""#, DIFFERS),
        ("orders", r#""billing-${var.unset}""#, DIFFERS),
        // Terraform ignores the new prefix.
        (
            "orders",
            "\"billing-\"\nlifecycle { ignore_changes = [name_prefix] }",
            SAME,
        ),
    ] {
        assert_eq!(
            predict(name_in_state, &format!("name_prefix = {prefix}")),
            expected,
            "{prefix}"
        );
    }
}

#[test]
fn renamed_topic_is_replaced_despite_an_unknown_provider_or_region() {
    // The topic is `orders` in the state, so `sales` always replaces it. If it keeps its name, only
    // an unknown `region` makes the prediction uncertain, since that could move the topic.
    for (name, unknown_argument, expected) in [
        ("orders", "provider = aws.each[var.unset]", SAME),
        ("sales", "provider = aws.each[var.unset]", DIFFERS),
        ("orders", "region = var.unset", UNKNOWN),
        ("sales", "region = var.unset", DIFFERS),
    ] {
        let body = format!("name = \"{name}\"\n{unknown_argument}");
        assert_eq!(predict("orders", &body), expected, "{body}");
    }
}
