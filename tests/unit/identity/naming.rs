//! Tests for finding the argument that holds a resource's own name, and for checking whether an ID
//! ends in that name.

use gantrycd_identity::naming::{id_has_name, is_name_argument};

/// Each case is a resource type, an argument, and whether it holds that resource's own name.
#[test]
fn argument_that_names_the_resource_is_told_apart_from_one_that_names_its_parent() {
    for (resource_type, argument, expected) in [
        ("aws_lambda_function", "function_name", true),
        ("aws_s3_bucket", "bucket", true),
        ("aws_db_instance", "db_instance_identifier", true),
        ("google_bigquery_dataset", "dataset_id", true),
        // These name another object, such as the parent. `net` is only part of the word `subnet`.
        ("aws_subnet", "vpc_id", false),
        ("aws_subnet", "net_id", false),
        ("aws_s3_object", "bucket", false),
        ("azurerm_key_vault", "resource_group_name", false),
    ] {
        assert_eq!(
            is_name_argument(resource_type, argument),
            expected,
            "{argument}"
        );
    }
}

#[test]
fn object_name_matches_the_end_of_a_cloud_id_only_after_a_separator() {
    assert!(id_has_name("arn:aws:ssm:r:1:parameter/app/db", "/app/db"));
    // Case and a trailing dot are ignored.
    assert!(id_has_name("/subscriptions/s/resourcegroups/shop", "Shop"));
    assert!(id_has_name("shop.test", "shop.test."));
    // A hyphen isn't a separator, and an empty name matches nothing.
    assert!(!id_has_name("arn:aws:s3:::old-shop", "shop"));
    assert!(!id_has_name("arn:aws:s3:::", ""));
    // A multi-byte character must not cause a panic.
    assert!(!id_has_name("ä", "a"));
}
