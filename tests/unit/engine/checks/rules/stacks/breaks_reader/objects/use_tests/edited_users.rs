//! Tests that an edited consumer is still considered to use an object, unless the edit provably
//! points it at a different one. Stack `a` destroys the object, so a consumer that moves away only
//! gets an `apply-order` finding, while any other gets `breaks-reader` or `destroys-parent`.

use gantrycd_checks as checks;
use gantrycd_checks::Finding;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};
use serde_json::json;

use super::{findings, stacks};

const TOPICS: &str = "arn:aws:sns:eu-west-1:111122223333";
/// The blocks in stack `b` that an edited argument can refer to.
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

/// Returns stack `a`, which destroys the topic `sales`, and stack `b`, which has deleted its data
/// source for that topic. The consumer in `b` is `row` in the state and `block` in the
/// configuration.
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

/// Like [`with_user`], for an alarm that notified `sales` and now has `actions` as its
/// `alarm_actions`.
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
fn unknown_argument_ends_the_use_only_if_it_refers_to_another_object() {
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
fn unknown_value_in_a_plan_ends_the_use_only_if_it_refers_to_a_new_resource() {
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
fn subscription_pointed_at_another_topic_only_needs_an_apply_order() {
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
fn short_subnetwork_name_still_refers_to_the_self_link_in_the_state() {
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
