//! Tests for rating how well a resource type fits an attribute that refers to an object by name.
//! The attribute's targets are either a list of types, in which `*` allows others too, or are
//! guessed from the last words of its key.

use gantrycd_identity::mention::{Fit, KeyMeaning, TargetTypes, TypeWords};

#[test]
fn resource_type_is_matched_by_listed_types_or_by_the_last_words_of_the_key() {
    let by_key = |key| TargetTypes::to_nouns(&KeyMeaning::find(key));
    let key = TargetTypes::to_types(&["aws_kms_key"]);
    for (target_types, resource_type, fit) in [
        (key, "aws_kms_key", Fit::Type),
        (key, "aws_kms_alias", Fit::Type),
        (key, "aws_key_pair", Fit::Excluded),
        (
            TargetTypes::to_types(&["aws_lb", "*"]),
            "aws_elb",
            Fit::None,
        ),
        (by_key("ORDERS_TABLE"), "aws_dynamodb_table", Fit::LastWord),
        (by_key("LogGroup"), "x_log_group_v2", Fit::LastTwoWords),
        (by_key("LogGroup"), "aws_security_group", Fit::None),
        (by_key("DB_USER"), "aws_iam_user", Fit::None),
    ] {
        assert_eq!(target_types.fit(TypeWords::new(resource_type)), fit);
        assert_eq!(
            TargetTypes::parse(&target_types.to_string()),
            Some(target_types)
        );
    }
    // The stored form lists a hash of each type in hexadecimal.
    assert_eq!(key.to_string(), "2211,");
}
