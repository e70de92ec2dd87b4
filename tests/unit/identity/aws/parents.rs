//! Tests for linking a setting, such as an IAM role's inline policy, to its parent object, such as
//! the role. The setting's ID names the parent in one of its keys, as in `name=n&role=r`.

use gantrycd_identity::ParentObject;
use gantrycd_identity::internals::{find_parent, find_reference, has_key, load_all_rows};
use indoc::indoc;

#[test]
fn every_child_resource_type_names_its_parent_object_in_its_id() {
    // `load_all_rows` lists the built-in resource types. For a setting, `find_parent` returns its
    // parent's type and the key that names the parent, and `has_key` checks that its ID has that
    // key.
    for (type_name, resource_type) in load_all_rows() {
        if let Some((parent, key)) = find_parent(resource_type) {
            assert!(has_key(resource_type, key), "{type_name}");
            // `find_reference` returns the same, unless the type is itself the parent of a setting.
            assert_eq!(
                find_reference(type_name),
                Some((parent, key)),
                "{type_name} is both a setting and a parent"
            );
        }
    }
}

/// Each line is a setting's type and ID, then `==` if it belongs to the parent that follows or `!=`
/// if it doesn't, and then that parent's type and ID. A setting's ID usually has the form
/// `aws:ACCOUNT:REGION:KEY=VALUE&…`, with percent-encoded values. The `!=` lines differ in the
/// account, the name and the region, respectively.
#[test]
fn child_resource_is_matched_to_its_parent_object_by_name_account_and_region() {
    let table = indoc! {"
        aws_iam_role_policy aws:ACCOUNT::name=n&role=a%3Db == aws_iam_role arn:aws:iam::ACCOUNT:role/path/a=b
        aws_iam_role_policy aws:444455556666::name=n&role=r != aws_iam_role arn:aws:iam::ACCOUNT:role/r
        aws_route53_record aws:ACCOUNT::name=n&type=A&zone_id=Z == aws_route53_zone arn:aws:route53:::hostedzone/Z
        aws_apigatewayv2_route aws:ACCOUNT:REGION:api_id=a&id=i == aws_apigatewayv2_api arn:aws:apigateway:REGION::/apis/a
        aws_ecr_lifecycle_policy aws:ACCOUNT:REGION:repository=a/b == aws_ecr_repository arn:aws:ecr:REGION:ACCOUNT:repository/a/b
        aws_ecr_lifecycle_policy aws:ACCOUNT:REGION:repository=b != aws_ecr_repository arn:aws:ecr:REGION:ACCOUNT:repository/a/b
        aws_lambda_permission aws:ACCOUNT:us-east-1:function_name=f != aws_lambda_function FUNCTION
        aws_lambda_permission aws:ACCOUNT:REGION:function_name=FUNCTION == aws_lambda_function FUNCTION
        aws_sqs_queue_policy https://sqs.REGION.amazonaws.com/ACCOUNT/q == aws_sqs_queue arn:aws:sqs:REGION:ACCOUNT:q
    "};
    let table = table.replace("FUNCTION", "arn:aws:lambda:REGION:ACCOUNT:function:f");
    let table = table
        .replace("ACCOUNT", "111122223333")
        .replace("REGION", "eu-west-1");
    for line in table.trim().lines() {
        let words: Vec<_> = line.split(' ').collect();
        let [setting_type, setting_id, operator, parent_type, parent_id] = words[..] else {
            panic!("{line}");
        };
        // `for_claim` maps a type and ID to a parent object: for a setting its parent, and for a
        // parent the object itself.
        let of_setting = ParentObject::for_claim(setting_type, setting_id).unwrap();
        let parent = ParentObject::for_claim(parent_type, parent_id).unwrap();
        assert_eq!(of_setting == parent, operator == "==", "{line}");
    }
}
