//! Tests `same-slot`, which reports two stacks that compete for something unique, here a priority
//! on a load balancer's listener. If a plan marks the listener's ARN as sensitive, the conflict
//! must still be found, but the message must not reveal the ARN.

use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, state_json};
use indoc::formatdoc;
use serde_json::{Value, json};

const LISTENER: &str = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:listener/app/edge/1/2";

/// Returns the messages for a plan in which stack `b` adds a rule with `priority` to a listener
/// whose ARN is sensitive. Stack `a` already has a rule with priority 10 on that listener, and
/// `is_sensitive_in_state` says whether its state marks the ARN as sensitive too.
fn same_slot_messages(priority: u32, is_sensitive_in_state: bool) -> Vec<String> {
    // `state_json` expands this line, an address and two attributes, into a state file.
    let instance = format!("aws_lb_listener_rule.r .listener_arn={LISTENER} .priority=10");
    let mut state: Value = state_json("a", &instance).parse().unwrap();
    if is_sensitive_in_state {
        let sensitive_paths = json!([[{ "type": "get_attr", "value": "listener_arn" }]]);
        state["resources"][0]["instances"][0]["sensitive_attributes"] = sensitive_paths;
    }
    let block = r#"resource "aws_lb_listener_rule" "r" {}"#;
    // `#- path` starts a file. The block is empty because its values come from the state or the
    // plan.
    let text = formatdoc! {"
        #- a/main.tf
        {block}
        #- a/terraform.tfstate
        {state}
        #- b/main.tf
        {block}
    "};
    let change = json!({
        "actions": ["create"], "before": null, "after_sensitive": { "listener_arn": true },
        "after": { "listener_arn": LISTENER, "priority": priority },
    });
    let plan = json!({
        "format_version": "1.2", "planned_values": {},
        "resource_changes": [{
            "address": "aws_lb_listener_rule.r", "mode": "managed", "type": "aws_lb_listener_rule",
            "name": "r", "provider_name": "registry.terraform.io/hashicorp/aws", "change": change,
        }],
    });
    let findings = checks::run(
        &Fixture::new(&text).snapshot_with_plan("b", &plan),
        &Default::default(),
    );
    let same_slot_findings = findings
        .iter()
        .filter(|finding| finding.code == "same-slot");
    same_slot_findings
        .map(|finding| finding.message())
        .collect()
}

#[test]
fn sensitive_arn_in_a_plan_is_compared_but_never_shown() {
    for is_sensitive_in_state in [false, true] {
        let messages = same_slot_messages(10, is_sensitive_in_state);
        // "edge" is part of the listener's ARN.
        assert!(
            messages.len() == 1 && !messages[0].contains("edge"),
            "{messages:?}"
        );
        // A different priority doesn't conflict.
        assert_eq!(same_slot_messages(20, is_sensitive_in_state), [""; 0]);
    }
}
