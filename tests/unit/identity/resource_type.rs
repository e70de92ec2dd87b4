//! Tests for the nouns that messages use for objects, such as "bucket" for `aws_s3_bucket`.

use gantrycd_identity::internals::{load_all_rows, load_all_rules};
use gantrycd_identity::object_noun;

#[test]
fn messages_have_a_singular_noun_for_every_resource_type() {
    for (resource_type, noun) in [
        // By default, the noun is the last word of the type.
        ("aws_s3_bucket", "bucket"),
        ("aws_kms_alias", "alias"),
        // The provider tables define these nouns.
        ("aws_security_group", "security group"),
        ("aws_s3_bucket_ownership_controls", "ownership rule"),
        ("aws_backup_region_settings", "setting"),
        // A last word that contains a digit isn't used.
        ("aws_datasync_location_s3", "object"),
        // An unlisted type can inherit a noun by its suffix.
        ("google_new_iam_member", "grant"),
        // A plural isn't used either.
        ("other_things", "object"),
    ] {
        assert_eq!(object_noun(resource_type), noun);
    }
    // No noun in the tables is a plural, although a few singulars end in `s`.
    for (name, entry) in load_all_rows() {
        let noun = entry.noun.unwrap_or_default();
        let is_singular = ["address", "analysis", "bus"]
            .iter()
            .any(|it| noun.ends_with(it));
        assert!(is_singular || !noun.ends_with('s'), "{name}");
    }
}

/// An overlap rule describes how two resources conflict. A conflict over a whole object uses the
/// type's noun, so a rule only needs its own if the conflict is over one part, such as a listener's
/// port.
#[test]
fn conflict_rule_overrides_the_noun_in_messages_only_for_a_part_such_as_a_port() {
    // Leave out the rules for inline lists, whose noun names one element. Also leave out the rules
    // from provider files, which are recognized by their non-empty `types`.
    let rules =
        load_all_rules().filter(|rule| rule.list.is_none() && rule.types.names().is_empty());
    let mut nouns = Vec::from_iter(rules.filter_map(|rule| rule.noun));
    nouns.sort_unstable();
    nouns.dedup();
    assert_eq!(
        nouns,
        [
            "DNS record",
            "alias",
            "collection priority",
            "port",
            "rule priority",
            "stage"
        ]
    );
}
