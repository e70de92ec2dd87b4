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
fn conflict_hashes_published_to_the_organization_index_are_stable_across_releases() {
    // Supplies the attribute values from which the rules below compute their keys.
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
    // A child also describes its entry in the list, as up to four hashes. A route only uses one,
    // for its destination, and `u32::MAX` fills the rest.
    assert_eq!(
        json!(child.rule().entries(&attributes)[..]),
        json!([[0x9d6b5d61_u32, u32::MAX, u32::MAX, u32::MAX]])
    );
    // Each rule has a hash of its own, which identifies it across releases.
    assert_eq!(child.stable_id(), 0x7b690b8b);
    assert_eq!(list.stable_id(), 0x6b94a8a2);
}

/// A key template says how to compute part of a key from a resource's attributes. For example, `b,
/// a|lower + =x` yields two values: the attribute `b`, or the lowercased attribute `a` if `b` is
/// unset, and the constant `x`.
///
/// Each case is a template, the value of `a`, and the resulting values, separated by spaces. `?` is
/// an unknown value.
#[test]
fn conflict_key_template_normalizes_attribute_values_and_falls_back_if_they_are_unset() {
    let group = "/subscriptions/s/resourcegroups/g";
    let network = "/subscriptions/s/resourcegroups/g/providers/n/networks/v";
    let association = "/subscriptions/S/resourceGroups/G/providers/N/networks/V/subnets/a|/other";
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
        // `flag` treats `false` as unset, which leaves only the constant.
        ("a|flag + =x", "false", "x"),
        // An Azure association joins two IDs with `|`. `parent` uses the first, here a subnet.
        ("a|parent", association, network),
        // `resource-group` is only known for a top-level resource, not for a nested subnet.
        ("a|resource-group", network, group),
        ("a|resource-group", association, "?"),
        // `ancestors` lists the prefixes of the ID, from the resource group to the ID itself.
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
