//! Tests for finding the argument that holds a resource's own name, and for checking whether an ID
//! ends in that name.

use gantrycd_identity::naming::{id_has_name, is_name_argument};

#[test]
fn name_argument_must_refer_to_the_resource_itself() {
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
fn name_matches_the_end_of_an_id_only_after_a_separator() {
    assert!(id_has_name("arn:aws:ssm:r:1:parameter/app/db", "/app/db"));
    assert!(id_has_name("/subscriptions/s/resourcegroups/shop", "Shop"));
    assert!(id_has_name("shop.test", "shop.test."));
    assert!(!id_has_name("arn:aws:s3:::old-shop", "shop"));
    assert!(!id_has_name("arn:aws:s3:::", ""));
    // A multi-byte character must not cause a panic.
    assert!(!id_has_name("ä", "a"));
}
