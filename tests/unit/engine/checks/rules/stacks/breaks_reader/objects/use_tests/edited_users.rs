//! Tests that an edited consumer is still considered to use an object, unless the edit provably
//! points it at a different one.

use gantrycd_checks as checks;
use gantrycd_checks::Finding;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};
use serde_json::json;

use super::{findings, stacks};

const TOPICS: &str = "arn:aws:sns:eu-west-1:111122223333";
const SOURCES: &str = indoc! {r#"

    provider "aws" {
      region              = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
    variable "unset" {}
    data "aws_sns_topic" "applied" { name = "orders" }
    data "aws_sns_topic" "new" { name = "billing" }
    resource "aws_sns_topic" "own" { name = "own" }
    resource "terraform_data" "copy" { input = var.unset }
"#};

/// `a` deletes the topic `sales`. `b` has deleted its data source of that topic.
fn with_user(row: &str, block: &str) -> Fixture {
    let state = formatdoc! {"
        {row}
        data.aws_sns_topic.applied arn={TOPICS}:orders
        data.aws_sns_topic.old arn={TOPICS}:sales"};
    stacks(
        (&format!("aws_sns_topic.t arn={TOPICS}:sales"), ""),
        (&state, &format!("{SOURCES}{block}")),
    )
}

fn with_alarm(actions: &str) -> Fixture {
    with_user(
        &format!("aws_cloudwatch_metric_alarm.a .alarm_actions[]={TOPICS}:sales"),
        &format!(r#"resource "aws_cloudwatch_metric_alarm" "a" {{ alarm_actions = {actions} }}"#),
    )
}

fn codes(findings: &[Finding]) -> Vec<&str> {
    findings.iter().map(|finding| finding.code).collect()
}

#[test]
fn an_unknown_argument_ends_the_use_only_with_the_id_of_another_object() {
    for (actions, expected) in [
        ("[data.aws_sns_topic.applied.arn]", "apply-order"),
        ("[data.aws_sns_topic.new.arn]", "apply-order"),
        ("compact([aws_sns_topic.own.arn])", "apply-order"),
        ("[var.unset]", "breaks-reader"),
        ("[terraform_data.copy.output]", "breaks-reader"),
        ("[aws_sns_topic.own.arn, var.unset]", "breaks-reader"),
        (
            r#"[replace(aws_sns_topic.own.arn, "own", "sales")]"#,
            "breaks-reader",
        ),
        (
            &format!(r#"compact([aws_sns_topic.own.arn, "{TOPICS}:sales"])"#),
            "breaks-reader",
        ),
    ] {
        assert_eq!(
            codes(&findings(&with_alarm(actions))),
            [expected],
            "{actions}"
        );
    }
}

#[test]
fn a_new_resource_in_a_plan_counts_only_if_the_argument_has_its_id() {
    let before = json!({ "alarm_actions": [format!("{TOPICS}:sales")] });
    let entry = |resource_type: &str, name: &str, key: &str, content| {
        json!({
            "address": format!("{resource_type}.{name}"), "mode": "managed", "type": resource_type,
            "name": name, "provider_name": "registry.terraform.io/hashicorp/aws", key: content,
        })
    };
    let alarm = |key, content| entry("aws_cloudwatch_metric_alarm", "a", key, content);
    let update = json!({ "actions": ["update"], "before": before, "after": {}, "after_unknown": { "alarm_actions": true } });
    let create = json!({ "actions": ["create"], "before": null, "after": { "name": "own" } });
    let plan = json!({
        "format_version": "1.2", "planned_values": {},
        "prior_state": { "values": { "root_module": { "resources": [alarm("values", before)] } } },
        "resource_changes": [alarm("change", update), entry("aws_sns_topic", "own", "change", create)],
    });
    for (actions, expected) in [
        ("[aws_sns_topic.own.arn]", "apply-order"),
        ("[terraform_data.copy.output]", "breaks-reader"),
    ] {
        let snapshot = with_alarm(actions).snapshot_with_plan("b", &plan);
        assert!(snapshot.stacks.plan_at(1).plan.is_some());
        assert_eq!(
            codes(&checks::run(&snapshot, &Default::default())),
            [expected]
        );
    }
}

#[test]
fn a_reference_takes_a_content_out_of_its_parent() {
    for (topic, expected) in [
        ("data.aws_sns_topic.applied.arn", "apply-order"),
        ("data.aws_sns_topic.new.arn", "apply-order"),
        ("aws_sns_topic.own.arn", "apply-order"),
        ("var.unset", "destroys-parent"),
    ] {
        let fixture = with_user(
            &format!("aws_sns_topic_subscription.s .topic_arn={TOPICS}:sales"),
            &format!(r#"resource "aws_sns_topic_subscription" "s" {{ topic_arn = {topic} }}"#),
        );
        assert_eq!(codes(&findings(&fixture)), [expected], "{topic}");
    }
}

#[test]
fn a_short_name_keeps_the_use_of_the_object_with_that_name() {
    let id = "projects/shop-prod/regions/europe-west1/subnetworks/apps";
    let owner = format!("google_compute_subnetwork.s .id={id}");
    let nested = ("google_compute_instance", "network_interface.subnetwork");
    let plain = ("google_compute_forwarding_rule", "subnetwork");
    for ((user, attribute), body, expected) in [
        (
            nested,
            r#"network_interface { subnetwork = "apps" }"#,
            "breaks-reader",
        ),
        (
            nested,
            r#"network_interface { subnetwork = "europe-west1/apps" }"#,
            "breaks-reader",
        ),
        (
            nested,
            indoc! {r#"
                network_interface {
                  network = "apps"
                  subnetwork = "web"
                }"#},
            "apply-order",
        ),
        (plain, r#"subnetwork = "apps""#, "breaks-reader"),
        (plain, r#"subnetwork = "web""#, "apply-order"),
    ] {
        let state = format!("{user}.u .{attribute}=https://www.googleapis.com/compute/v1/{id}");
        let block = formatdoc! {r#"
            resource "{user}" "u" {{
              {body}
            }}"#};
        assert_eq!(
            codes(&findings(&stacks((&owner, ""), (&state, &block)))),
            [expected],
            "{body}"
        );
    }
}
