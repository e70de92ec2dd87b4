//! Tests the reason code that explains a resource's predicted identity after the next apply. The
//! identity is the object's ID plus an optional realm, which comes from a tag. The codes are the
//! names of the `PlanReason` variants in JSON output.
//!
//! In a fixture, `#- path` starts a file. A line of state is a resource address, followed by its
//! `arn=…`, its realm tag as `realm=…`, `untaggable` if it has no tag attributes, or `deposed=KEY`
//! for a deposed object.

use gantrycd_claims::RowRef;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns the reason for the predicted identity of the only resource in `state`.
fn reason_name(configuration: &str, state: &str) -> &'static str {
    let text = formatdoc! {"
        #- a/main.tf
        {configuration}
        #- a/terraform.tfstate
        {state}
    "};
    let snapshot = Fixture::new(&text).snapshot();
    snapshot
        .planned_outcome(RowRef {
            stack: snapshot.stacks.plan_at(0).id,
            row: 0.into(),
        })
        .change
        .reason()
        .unwrap()
        .name()
}

#[test]
fn predicted_identity_has_a_reason_code_that_says_how_it_was_derived() {
    let queue = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
    let block = |body: &str| {
        formatdoc! {r#"
            resource "aws_sqs_queue" "q" {{
              {body}
            }}"#}
    };
    let realm_tag =
        |value: &str| format!(r#"tags = {{ "gantrycd:resource-identity-realm" = {value} }}"#);
    let block_with_realm = block(&realm_tag("\"r\""));
    let variable = indoc! {r#"
        variable "r" {
          default = "r"
        }
    "#};
    let provider_ignoring_tags = indoc! {r#"
        provider "aws" {
          ignore_tags {
            keys = [var.x]
          }
        }
    "#};
    let queue_with = |more: &str| format!("{queue} {more}");
    // Each case is the configuration, the queue's line of state, and the reason code.
    for (configuration, state, expected) in [
        // The realm tag is known, from a literal or from a variable's default.
        (block_with_realm.clone(), queue.to_owned(), "configured"),
        (
            format!("{variable}{}", block(&realm_tag("var.r"))),
            queue.to_owned(),
            "configured",
        ),
        // The state has another realm, which is stronger evidence than a default.
        (
            format!("{variable}{}", block(&realm_tag("var.r"))),
            queue_with("realm=s"),
            "defaults-only",
        ),
        // `var.x` is unknown.
        (block(&realm_tag("var.x")), queue.to_owned(), "not-known"),
        // The configuration has no gantrycd tags at all.
        (block(""), queue.to_owned(), "unspoken"),
        // The tag is configured, but may never reach the state, because the type has no tags, or
        // because `ignore_changes` or `ignore_tags` may cover it.
        (
            block_with_realm.clone(),
            queue_with("untaggable"),
            "takes-no-tags",
        ),
        (
            block(&format!(
                "{}\n  lifecycle {{\n    ignore_changes = all\n  }}",
                realm_tag("\"r\"")
            )),
            queue.to_owned(),
            "ignores-changes",
        ),
        (
            format!("{provider_ignoring_tags}{block_with_realm}"),
            queue.to_owned(),
            "ignores-tags",
        ),
        // The apply removes the object, because of `count = 0`, because it is deposed, because of a
        // `removed` block, or because its block is gone.
        (block("count = 0"), queue.to_owned(), "counted-out"),
        (
            block_with_realm.clone(),
            queue_with("deposed=abcd1234"),
            "deposed",
        ),
        (
            indoc! {"
                removed {
                  from = aws_sqs_queue.q
                }"}
            .to_owned(),
            queue.to_owned(),
            "removed",
        ),
        ("locals {}".to_owned(), queue.to_owned(), "undeclared"),
        // A syntax error may hide the block.
        (
            r#"resource "aws_sqs_queue" {"#.to_owned(),
            queue.to_owned(),
            "unfound",
        ),
        // Every plan reads a data source again.
        (
            r#"data "aws_sqs_queue" "q" {}"#.to_owned(),
            format!("data.{queue}"),
            "data-source",
        ),
    ] {
        assert_eq!(
            reason_name(&configuration, &state),
            expected,
            "{configuration}\n{state}"
        );
    }
}
