use gantrycd_identity::ParentObject;
use gantrycd_identity::internals::{find_parent, find_reference, has_key, load_all_rows};
use indoc::indoc;

#[test]
fn each_setting_has_the_key_of_its_parent() {
    for (setting, row) in load_all_rows() {
        if let Some((parent, key)) = find_parent(row) {
            assert!(has_key(row, key), "{setting}");
            assert_eq!(
                find_reference(setting),
                Some((parent, key)),
                "{setting} is a parent too"
            );
        }
    }
}

#[test]
fn settings_name_their_parents() {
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
        let parent = |at: usize| ParentObject::for_claim(words[at], words[at + 1]).unwrap();
        assert_eq!(parent(0) == parent(3), words[2] == "==", "{line}");
    }
}
