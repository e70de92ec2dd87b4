//! Tests for comparing two partly unknown names, in which `‹a›` stands for an unknown part.

use gantrycd_identity::spelled_names::certainly_differ;

#[test]
fn names_only_differ_if_no_value_makes_them_equal() {
    for (first, second, expected) in [
        ("logs-‹a›", "audit-‹a›", true),
        ("‹a›-x-‹b›", "‹a›-y-‹b›", true),
        ("‹a›-logs", "logs-‹a›", true),
        ("‹a›", "‹a›-v2", true),
        ("logs-‹a›", "logs-‹a›-‹b›", true),
        ("logs", "logs-‹a›", true),
        ("‹a›-logs", "‹b›-audit", true),
        ("logs-‹a›", "Logs-‹a›", false),
        ("logs-‹a›", "logs-‹b›", false),
        ("logs-prod", "logs-‹a›", false),
        ("logs-‹a›", "logs-‹a›‹b›", false),
        ("shop-‹a›-logs", "‹b›-logs", false),
        ("logs", "‹a›", false),
    ] {
        assert_eq!(
            certainly_differ(first, second),
            expected,
            "{first} {second}"
        );
        assert_eq!(
            certainly_differ(second, first),
            expected,
            "{second} {first}"
        );
    }
}
