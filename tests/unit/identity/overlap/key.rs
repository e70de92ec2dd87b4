//! Tests for overlap keys: hashes of the arguments that make two resources conflict, such as the
//! bucket that two notification configurations both target.
//!
//! A rule's role says how a resource takes part: it occupies a `Slot` that fits only one resource,
//! manages a whole `List`, is one `Child` in such a list, or is `Content` inside a parent object.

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
    let attributes = |input| match input {
        KeyInput::Attribute("bucket") => known(Some("logs")),
        KeyInput::Attribute("route_table_id") => known(Some("rtb-1")),
        KeyInput::Attribute("destination_cidr_block") => known(Some("10.0.0.0/8")),
        _ => KeyValues::new(),
    };
    let key = |id: RuleId| id.rule().keys(&attributes)[0];
    let slot = key(first_rule("aws_s3_bucket_notification", OverlapRole::Slot));
    // A realm tells apart objects with equal IDs, so it changes the key.
    let realm = Realm::parse("dev").unwrap();
    let child = first_rule("aws_route", OverlapRole::Child);
    let content = first_rule("aws_route", OverlapRole::Content);
    let list = first_rule("aws_route_table", OverlapRole::List);

    assert_eq!(slot, OverlapKey::from(0x299061c06859193c));
    assert_eq!(slot.in_realm(&realm), OverlapKey::from(0xd6ef67627918da5d));
    assert_eq!(key(child), OverlapKey::from(0x8a95503eb0be8986));
    assert_eq!(key(content), OverlapKey::from(0x19c656f63dfa2507));
    // A list entry has room for four hashed parts. A route only uses one, for its destination.
    assert_eq!(
        json!(child.rule().entries(&attributes)[..]),
        json!([[0x9d6b5d61_u32, u32::MAX, u32::MAX, u32::MAX]])
    );
    assert_eq!(child.stable_id(), 0x7b690b8b);
    assert_eq!(list.stable_id(), 0x6b94a8a2);
}

/// Each case is a template, the value of the attribute `a`, and the space-separated results, with
/// `?` for unknown. In a template, `|` applies a filter, `,` introduces a fallback for an unset
/// value, `+` collects several values, and `=` starts a constant.
#[test]
fn key_template_applies_its_filters_and_fallbacks() {
    let group = "/subscriptions/s/resourcegroups/g";
    let network = "/subscriptions/s/resourcegroups/g/providers/n/networks/v";
    let subnet = "/subscriptions/S/resourceGroups/G/providers/N/networks/V/subnets/a|/other";
    for (template, value, expected) in [
        // `\052` is the DNS escape for `*`.
        ("a|dns", "\\052.Shop.Test.", "*.shop.test"),
        // `after` selects the next path segment, and is unset if there is none.
        ("a|after:projects, =none", "projects/p/topics/t", "p"),
        ("a|after:projects, =none", "t", "none"),
        // The attribute `b` is never set.
        ("b, a|last + =too", "b/name", "name too"),
        // `no-arn` makes an ARN unknown rather than unset, so the fallback isn't used.
        ("a|no-arn, =default", "arn:aws:events", "?"),
        // `-1` is a valid protocol, but as a port it means all ports.
        ("a|protocol + a|port", "-1", "-1 ?"),
        // A false flag is unset.
        ("a|flag + =x", "false", "x"),
        // An Azure association joins two IDs with `|`, and belongs to the first.
        ("a|parent", subnet, network),
        // A resource group lists its top-level resources, but not nested ones.
        ("a|resource-group", network, group),
        ("a|resource-group", subnet, "?"),
        (
            "a|ancestors",
            network,
            &format!("{group} {group}/providers/n {network}"),
        ),
        // An email address identifies a person, so it is hashed.
        (
            "a|lower",
            "Al@shop.test",
            &stored_value("al@shop.test", &[]).unwrap(),
        ),
    ] {
        let values = ValueTemplate::try_from(template).unwrap().evaluate(
            &|input| match input {
                KeyInput::Attribute("a") => known(Some(value)),
                _ => KeyValues::new(),
            },
            key_value,
        );
        let texts = Vec::from_iter(values.iter().map(|it| it.as_deref().unwrap_or("?")));
        assert_eq!(texts.join(" "), expected, "{template}");
    }
    // There is no such filter.
    assert!(ValueTemplate::try_from("a|upper").is_err());
}
