//! Stack `a` destroys an object that a resource in stack `b` used in its last apply, and that
//! resource has since been edited. If the edit certainly points it at another object, `b` only has
//! to be applied first (`apply-order`). Otherwise it is assumed to still need the object
//! (`breaks-reader` or `destroys-parent`).
//!
//! `stacks` takes the state and configuration of `a`, then those of `b`. A state has one line per
//! resource: its address, then `arn=…`, `.NAME=…` or, for a list, `.NAME[]=…`.

use gantrycd_checks as checks;
use gantrycd_checks::Finding;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};
use serde_json::json;

use super::{findings, stacks};

const ARN_PREFIX: &str = "arn:aws:sns:eu-west-1:111122223333";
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
/// source for that topic. The consumer in `b` is `instance` in the state and `block` in the
/// configuration.
fn with_consumer(instance: &str, block: &str) -> Fixture {
    let state = formatdoc! {"
        {instance}
        data.aws_sns_topic.applied arn={ARN_PREFIX}:orders
        data.aws_sns_topic.old arn={ARN_PREFIX}:sales"};
    stacks(
        (&format!("aws_sns_topic.t arn={ARN_PREFIX}:sales"), ""),
        (&state, &format!("{SOURCES}{block}")),
    )
}

/// Like [`with_consumer`], for an alarm that notified `sales` and now has `actions` as its
/// `alarm_actions`.
fn with_alarm(actions: &str) -> Fixture {
    with_consumer(
        &format!("aws_cloudwatch_metric_alarm.a .alarm_actions[]={ARN_PREFIX}:sales"),
        &format!(r#"resource "aws_cloudwatch_metric_alarm" "a" {{ alarm_actions = {actions} }}"#),
    )
}

fn codes(findings: &[Finding]) -> Vec<&str> {
    findings.iter().map(|finding| finding.code).collect()
}

#[test]
fn destroying_a_topic_breaks_an_edited_alarm_unless_it_certainly_uses_another_topic() {
    for (actions, expected) in [
        // Even where the ARN isn't known yet, these clearly refer to other topics.
        ("[data.aws_sns_topic.applied.arn]", "apply-order"),
        ("[data.aws_sns_topic.new.arn]", "apply-order"),
        ("compact([aws_sns_topic.own.arn])", "apply-order"),
        // An unknown value may still be the ARN of `sales`.
        ("[var.unset]", "breaks-reader"),
        ("[terraform_data.copy.output]", "breaks-reader"),
        ("[aws_sns_topic.own.arn, var.unset]", "breaks-reader"),
        // These refer to another topic, but still produce the ARN of `sales`.
        (
            r#"[replace(aws_sns_topic.own.arn, "own", "sales")]"#,
            "breaks-reader",
        ),
        (
            &format!(r#"compact([aws_sns_topic.own.arn, "{ARN_PREFIX}:sales"])"#),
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
fn alarm_whose_actions_are_unknown_in_a_saved_plan_is_judged_by_its_configuration() {
    // The plan for `b` creates the topic `own`, and sets the alarm's actions to an unknown value.
    let before = json!({ "alarm_actions": [format!("{ARN_PREFIX}:sales")] });
    // Builds a resource for the plan's JSON, with `content` under `key`.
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
    // The plan doesn't show the new actions, so the expression in the configuration decides.
    for (actions, expected) in [
        ("[aws_sns_topic.own.arn]", "apply-order"),
        ("[terraform_data.copy.output]", "breaks-reader"),
    ] {
        let snapshot = with_alarm(actions).snapshot_with_plan("b", &plan);
        // Make sure that `b`, the second stack, accepted the plan instead of predicting its own.
        assert!(snapshot.stacks.plan_at(1).plan.is_some());
        assert_eq!(
            codes(&checks::run(&snapshot, &Default::default())),
            [expected]
        );
    }
}

#[test]
fn subscription_that_switches_away_from_a_destroyed_topic_only_needs_to_be_applied_first() {
    for (topic, expected) in [
        ("data.aws_sns_topic.applied.arn", "apply-order"),
        ("data.aws_sns_topic.new.arn", "apply-order"),
        ("aws_sns_topic.own.arn", "apply-order"),
        // The subscription may still belong to `sales`, and would be destroyed with it.
        ("var.unset", "destroys-parent"),
    ] {
        let fixture = with_consumer(
            &format!("aws_sns_topic_subscription.s .topic_arn={ARN_PREFIX}:sales"),
            &format!(r#"resource "aws_sns_topic_subscription" "s" {{ topic_arn = {topic} }}"#),
        );
        assert_eq!(codes(&findings(&fixture)), [expected], "{topic}");
    }
}

#[test]
fn destroyed_google_subnetwork_is_recognized_when_the_consumer_uses_its_short_name() {
    let id = "projects/shop-prod/regions/europe-west1/subnetworks/apps";
    let owner = format!("google_compute_subnetwork.s .id={id}");
    // Each consumer is a resource type, and the attribute that holds the subnetwork's URL in its
    // state.
    let nested = ("google_compute_instance", "network_interface.subnetwork");
    let plain = ("google_compute_forwarding_rule", "subnetwork");
    for ((consumer_type, attribute), body, expected) in [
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
        // Here `apps` names a network, and the subnetwork is a different one.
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
        let state =
            format!("{consumer_type}.u .{attribute}=https://www.googleapis.com/compute/v1/{id}");
        let block = formatdoc! {r#"
            resource "{consumer_type}" "u" {{
              {body}
            }}"#};
        assert_eq!(
            codes(&findings(&stacks((&owner, ""), (&state, &block)))),
            [expected],
            "{body}"
        );
    }
}
