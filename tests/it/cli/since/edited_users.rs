//! Tests for changes that delete an object and also edit its consumer. The warning only becomes a
//! note if the consumer's argument now comes from a different source.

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
fn warning_becomes_a_note_only_if_the_consumer_reads_the_arn_from_another_source() {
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
    // Each case is an edit to the consumer, and the severity of the finding that remains.
    for (old, new, severity) in [
        ("{\n", "{\n\n  # a comment\n", "warning"),
        (
            "locals {",
            "locals {\n  unused = terraform.workspace",
            "warning",
        ),
        ("60", "120", "warning"),
        ("topic", "label", "warning"),
        (
            "local.arn",
            "data.aws_ssm_parameter.topic.insecure_value",
            "warning",
        ),
        ("local.arn", r#"local.arn, "more""#, "warning"),
        ("local.arn", "var.unset", "warning"),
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
