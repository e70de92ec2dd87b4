//! Tests for a change that deletes an SNS topic from stack `a`, and also edits the alarm in stack
//! `b` whose state contains the topic's ARN. The `breaks-reader` warning only becomes a note
//! (severity `information`) if the alarm now takes the ARN from somewhere else.
//!
//! Findings are listed as `SEVERITY CODE STACK`.

use indoc::indoc;

use super::*;

/// An alarm that receives the topic's ARN from an SSM parameter.
const CONSUMER: &str = indoc! {r#"
    data "aws_ssm_parameter" "topic" {
      name = "/sales"
    }
    variable "unset" {}
    locals {
      arn = data.aws_ssm_parameter.topic.value
    }
    resource "aws_cloudwatch_metric_alarm" "a" {
      period        = 60
      alarm_actions = [local.arn]
    }
"#};

#[test]
fn deleting_a_topic_is_only_a_note_once_its_consumer_reads_the_arn_from_another_ssm_parameter() {
    let repository = Repository::new(&[("a", TOPIC), ("b", CONSUMER)]);
    repository.import_state("a", &[("aws_sns_topic.sales", json!({ "arn": TOPIC_ARN }))]);
    repository.import_state(
        "b",
        &[(
            "aws_cloudwatch_metric_alarm.a",
            json!({ "alarm_actions": [TOPIC_ARN] }),
        )],
    );
    repository.write("a/main.tf", "");
    // Each case is text to replace in `CONSUMER`, its replacement, and the severity of the finding
    // that remains.
    for (old, new, severity) in [
        // A comment in each block, an unused local and a new `period` don't affect `alarm_actions`.
        ("{\n", "{\n\n  # a comment\n", "warning"),
        (
            "locals {",
            "locals {\n  unused = terraform.workspace",
            "warning",
        ),
        ("60", "120", "warning"),
        // Renaming the data source, reading its other value attribute or adding a second action
        // still reads the same parameter.
        ("topic", "label", "warning"),
        (
            "local.arn",
            "data.aws_ssm_parameter.topic.insecure_value",
            "warning",
        ),
        ("local.arn", r#"local.arn, "more""#, "warning"),
        // An unset variable may contain the same ARN.
        ("local.arn", "var.unset", "warning"),
        // Only this edit reads a different parameter.
        ("/sales", "/orders", "information"),
    ] {
        repository.write("b/main.tf", CONSUMER.replace(old, new));
        assert_eq!(
            repository.new_findings(),
            [format!("{severity} breaks-reader a")],
            "{new}"
        );
    }
}
