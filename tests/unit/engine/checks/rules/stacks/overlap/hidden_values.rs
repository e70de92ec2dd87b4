//! Tests that `same-slot`, which reports two stacks that claim a unique setting such as a listener
//! rule's priority, compares IDs that are marked as sensitive without showing them.

use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, state_json};
use indoc::formatdoc;
use serde_json::{Value, json};

const LISTENER: &str = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:listener/app/edge/1/2";

/// Returns the messages for a plan in which stack `b` adds a rule with `priority` to a listener
/// whose ARN is sensitive. Stack `a` already has a rule with priority 10 on that listener.
fn same_slot_messages(priority: u32, is_sensitive_in_state: bool) -> Vec<String> {
    let row = format!("aws_lb_listener_rule.r .listener_arn={LISTENER} .priority=10");
    let mut state: Value = state_json("a", &row).parse().unwrap();
    if is_sensitive_in_state {
        let marks = json!([[{ "type": "get_attr", "value": "listener_arn" }]]);
        state["resources"][0]["instances"][0]["sensitive_attributes"] = marks;
    }
    let block = r#"resource "aws_lb_listener_rule" "r" {}"#;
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
    let slots = findings
        .iter()
        .filter(|finding| finding.code == "same-slot");
    slots.map(|finding| finding.message()).collect()
}

#[test]
fn a_sensitive_id_of_a_plan_is_compared_but_not_shown() {
    for is_sensitive_in_state in [false, true] {
        let messages = same_slot_messages(10, is_sensitive_in_state);
        // "edge" is part of the listener's ARN.
        assert!(
            messages.len() == 1 && !messages[0].contains("edge"),
            "{messages:?}"
        );
        assert_eq!(same_slot_messages(20, is_sensitive_in_state), [""; 0]);
    }
}
