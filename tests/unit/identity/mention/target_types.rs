//! Tests for rating how well a resource type fits an attribute that refers to an object by name. A
//! role and a bucket can both be called `deploy`, so the attribute has to narrow it down. Its
//! target types are either listed explicitly, or guessed from the last words of its name.

use gantrycd_identity::mention::{Fit, KeyMeaning, TargetTypes, TypeWords};

/// Each case is an attribute's target types, a candidate resource type, and how well it fits. From
/// best to worst, the candidate is a listed `Type`, shares the attribute's `LastTwoWords` or
/// `LastWord`, has no connection to it (`None`), or is `Excluded` by the list.
#[test]
fn resource_types_that_an_attribute_refers_to_are_listed_or_guessed_from_its_name() {
    let guessed_from = |attribute| TargetTypes::to_nouns(&KeyMeaning::find(attribute));
    let only_kms_keys = TargetTypes::to_types(&["aws_kms_key"]);
    for (target_types, resource_type, fit) in [
        (only_kms_keys, "aws_kms_key", Fit::Type),
        // A KMS alias can be used wherever its key can.
        (only_kms_keys, "aws_kms_alias", Fit::Type),
        (only_kms_keys, "aws_key_pair", Fit::Excluded),
        // `*` allows other types too, so this one is neither a match nor excluded.
        (
            TargetTypes::to_types(&["aws_lb", "*"]),
            "aws_elb",
            Fit::None,
        ),
        (
            guessed_from("ORDERS_TABLE"),
            "aws_dynamodb_table",
            Fit::LastWord,
        ),
        // A version suffix is ignored.
        (
            guessed_from("LogGroup"),
            "x_log_group_v2",
            Fit::LastTwoWords,
        ),
        // `group` and `user` are too vague to match on their own.
        (guessed_from("LogGroup"), "aws_security_group", Fit::None),
        (guessed_from("DB_USER"), "aws_iam_user", Fit::None),
    ] {
        assert_eq!(target_types.fit(TypeWords::new(resource_type)), fit);
        // The targets survive a round trip through their stored form.
        assert_eq!(
            TargetTypes::parse(&target_types.to_string()),
            Some(target_types)
        );
    }
    // The stored form lists a hash of each type in hexadecimal.
    assert_eq!(only_kms_keys.to_string(), "2211,");
}
