//! Tests the reasons reported for a resource's predicted identity after the next apply. The
//! expected strings are the names of `PlanReason` variants, as returned by `PlanReason::name`.

use gantrycd_claims::RowRef;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns the reason for the predicted identity of `row`, the only resource in a stack's state.
fn reason_name(configuration: &str, row: &str) -> &'static str {
    let text = formatdoc! {"
        #- a/main.tf
        {configuration}
        #- a/terraform.tfstate
        {row}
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
fn predicted_identity_reports_the_reason_behind_it() {
    let queue = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
    let tagged = |tags: &str| {
        formatdoc! {r#"
            resource "aws_sqs_queue" "q" {{
              {tags}
            }}"#}
    };
    let realm =
        |value: &str| format!(r#"tags = {{ "gantrycd:resource-identity-realm" = {value} }}"#);
    let own = tagged(&realm("\"r\""));
    let variable = indoc! {r#"
        variable "r" {
          default = "r"
        }
    "#};
    let ignoring = indoc! {r#"
        provider "aws" {
          ignore_tags {
            keys = [var.x]
          }
        }
    "#};
    let with = |more: &str| format!("{queue} {more}");
    for (configuration, row, expected) in [
        (own.clone(), queue.to_owned(), "configured"),
        (
            format!("{variable}{}", tagged(&realm("var.r"))),
            queue.to_owned(),
            "configured",
        ),
        // The state is stronger evidence than a default.
        (
            format!("{variable}{}", tagged(&realm("var.r"))),
            with("realm=s"),
            "defaults-only",
        ),
        (tagged(&realm("var.x")), queue.to_owned(), "not-known"),
        // The configuration has no gantrycd tags at all.
        (tagged(""), queue.to_owned(), "unspoken"),
        (own.clone(), with("untaggable"), "takes-no-tags"),
        (
            tagged(&format!(
                "{}\n  lifecycle {{\n    ignore_changes = all\n  }}",
                realm("\"r\"")
            )),
            queue.to_owned(),
            "ignores-changes",
        ),
        (format!("{ignoring}{own}"), queue.to_owned(), "ignores-tags"),
        (tagged("count = 0"), queue.to_owned(), "counted-out"),
        (own.clone(), with("deposed=abcd1234"), "deposed"),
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
        (
            r#"resource "aws_sqs_queue" {"#.to_owned(),
            queue.to_owned(),
            "unfound",
        ),
        (
            r#"data "aws_sqs_queue" "q" {}"#.to_owned(),
            format!("data.{queue}"),
            "data-source",
        ),
    ] {
        assert_eq!(
            reason_name(&configuration, &row),
            expected,
            "{configuration}\n{row}"
        );
    }
}
