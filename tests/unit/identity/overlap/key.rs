//! Tests for overlap keys: hashes of the arguments that make two resources conflict, such as the
//! bucket that two notification configurations both target.

use gantrycd_identity::Realm;
use gantrycd_identity::internals::{key_value, stored_value};
use gantrycd_identity::overlap::{
    KeyInput, KeyValues, OverlapKey, OverlapRole, OverlapType, RuleId,
};
use gantrycd_identity::template::{ValueTemplate, known};
use serde_json::json;

/// Returns the type's first overlap rule with the given role.
fn first_rule(resource_type: &str, role: OverlapRole) -> RuleId {
    let mut rules = OverlapType::find(resource_type).unwrap().rules.iter();
    *rules.find(|id| id.rule().role == role).unwrap()
}

/// Repositories may publish to the organization index with different releases, and their keys must
/// still match.
#[test]
fn published_key_hashes_are_stable_across_releases() {
    let source = |input| match input {
        KeyInput::Attribute("bucket") => known(Some("logs")),
        KeyInput::Attribute("route_table_id") => known(Some("rtb-1")),
        KeyInput::Attribute("destination_cidr_block") => known(Some("10.0.0.0/8")),
        _ => KeyValues::new(),
    };
    let key = |id: RuleId| id.rule().keys(&source)[0];
    let slot = key(first_rule("aws_s3_bucket_notification", OverlapRole::Slot));
    let realm = Realm::parse("dev").unwrap();
    let child = first_rule("aws_route", OverlapRole::Child);
    let content = first_rule("aws_route", OverlapRole::Content);
    let list = first_rule("aws_route_table", OverlapRole::List);

    assert_eq!(slot, OverlapKey::from(0x299061c06859193c));
    assert_eq!(slot.in_realm(&realm), OverlapKey::from(0xd6ef67627918da5d));
    assert_eq!(key(child), OverlapKey::from(0x8a95503eb0be8986));
    assert_eq!(key(content), OverlapKey::from(0x19c656f63dfa2507));
    assert_eq!(
        json!(child.rule().entries(&source)[..]),
        json!([[0x9d6b5d61_u32, u32::MAX, u32::MAX, u32::MAX]])
    );
    assert_eq!(child.stable_id(), 0x7b690b8b);
    assert_eq!(list.stable_id(), 0x6b94a8a2);
}

/// Each case is a template, the value of the attribute `a`, and the results, with `?` for unknown.
/// In a template, `|` applies a normalization, `,` separates alternatives, `+` collects several
/// values, and `=` starts a constant.
#[test]
fn key_template_yields_the_normalized_values_of_its_first_set_alternative() {
    let group = "/subscriptions/s/resourcegroups/g";
    let network = "/subscriptions/s/resourcegroups/g/providers/n/networks/v";
    let subnet = "/subscriptions/S/resourceGroups/G/providers/N/networks/V/subnets/a|/other";
    for (part, value, expected) in [
        ("a|dns", "\\052.Shop.Test.", "*.shop.test"),
        ("a|after:projects, =none", "projects/p/topics/t", "p"),
        ("a|after:projects, =none", "t", "none"),
        ("b, a|last + =too", "b/name", "name too"),
        ("a|no-arn, =default", "arn:aws:events", "?"),
        ("a|protocol + a|port", "-1", "-1 ?"),
        ("a|flag + =x", "false", "x"),
        ("a|parent", subnet, network),
        ("a|resource-group", network, group),
        ("a|resource-group", subnet, "?"),
        (
            "a|ancestors",
            network,
            &format!("{group} {group}/providers/n {network}"),
        ),
        (
            "a|lower",
            "Al@shop.test",
            &stored_value("al@shop.test", &[]).unwrap(),
        ),
    ] {
        let values = ValueTemplate::try_from(part).unwrap().evaluate(
            &|input| match input {
                KeyInput::Attribute("a") => known(Some(value)),
                _ => KeyValues::new(),
            },
            key_value,
        );
        let texts = Vec::from_iter(values.iter().map(|it| it.as_deref().unwrap_or("?")));
        assert_eq!(texts.join(" "), expected, "{part}");
    }
    assert!(ValueTemplate::try_from("a|upper").is_err());
}
