//! Tests for the nouns that messages use for objects, such as "bucket" for `aws_s3_bucket`.

use gantrycd_identity::internals::{load_all_rows, load_all_rules};
use gantrycd_identity::object_noun;

#[test]
fn each_type_has_a_singular_noun() {
    for (resource_type, noun) in [
        ("aws_s3_bucket", "bucket"),
        ("aws_kms_alias", "alias"),
        ("aws_security_group", "security group"),
        ("aws_s3_bucket_ownership_controls", "ownership rule"),
        ("aws_backup_region_settings", "setting"),
        ("aws_datasync_location_s3", "object"),
        ("google_new_iam_member", "grant"),
        ("other_things", "object"),
    ] {
        assert_eq!(object_noun(resource_type), noun);
    }
    for (name, row) in load_all_rows() {
        let noun = row.noun.unwrap_or_default();
        let is_singular = ["address", "analysis", "bus"]
            .iter()
            .any(|it| noun.ends_with(it));
        assert!(is_singular || !noun.ends_with('s'), "{name}");
    }
}

/// A conflict over a whole object uses the type's noun. A rule only needs its own if the conflict
/// is over one part, such as a listener's port.
#[test]
fn cloud_overlap_rules_define_nouns_only_for_parts_of_an_object() {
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
