//! Tests for which ARNs can serve as an identity. They must be well formed and name exactly one
//! object.

use gantrycd_identity::Arn;

#[test]
fn arns_that_name_exactly_one_object_are_accepted() {
    for arn in [
        // Each partition, with its own regions.
        "arn:aws:sqs:eu-west-1:111122223333:q",
        "arn:aws:sqs:us-east-1:111122223333:q",
        "arn:aws:sqs:ap-southeast-2:111122223333:q",
        "arn:aws:sqs:sa-east-1:111122223333:q",
        "arn:aws:sqs:ca-central-1:111122223333:q",
        "arn:aws:sqs:me-south-1:111122223333:q",
        "arn:aws:sqs:af-south-1:111122223333:q",
        "arn:aws:sqs:il-central-1:111122223333:q",
        "arn:aws:sqs:mx-central-1:111122223333:q",
        "arn:aws-cn:sqs:cn-north-1:111122223333:q",
        "arn:aws-us-gov:sqs:us-gov-west-1:111122223333:q",
        "arn:aws-iso:sqs:us-iso-east-1:111122223333:q",
        "arn:aws-iso-b:sqs:us-isob-east-1:111122223333:q",
        "arn:aws-iso-e:sqs:eu-isoe-west-1:111122223333:q",
        "arn:aws-iso-f:sqs:us-isof-south-1:111122223333:q",
        "arn:aws-eusc:sqs:eusc-de-east-1:111122223333:q",
        // Global services have no region.
        "arn:aws:iam::111122223333:role/path/r",
        "arn:aws:iam::000000000000:role/emulated",
        "arn:aws:organizations::111122223333:account/o-abcde12345/222233334444",
        // These are unique even without an account ID.
        "arn:aws:s3:::bucket",
        "arn:aws-us-gov:s3:::bucket",
        "arn:aws:route53:::hostedzone/Z1",
        "arn:aws:route53:::healthcheck/a",
        "arn:aws:route53:::delegationset/a",
        "arn:aws:route53:::queryloggingconfig/a",
        "arn:aws:route53:::trafficpolicy/a",
        "arn:aws:route53:::trafficpolicyinstance/a",
        "arn:aws:route53:::cidrcollection/a",
        "arn:aws:sso:::permissionSet/ssoins-1/ps-1",
        "arn:aws:sso:::instance/ssoins-1",
        "arn:aws:identitystore:::group/g",
        "arn:aws:ec2:eu-west-1::image/ami-0123456789abcdef0",
        "arn:aws:ec2:eu-west-1::snapshot/snap-0123456789abcdef0",
        "arn:aws:apigateway:eu-west-1::/restapis/a1b2c3d4e5",
        "arn:aws:apigateway:eu-west-1::/apis/a1b2c3d4e5",
        "arn:aws:apigateway:eu-west-1::/domainnames/example.com",
        // The resource part may contain `$`, `:` and spaces.
        "arn:aws:lambda:eu-west-1:111122223333:function:f:$LATEST",
        "arn:aws:apigateway:eu-west-1::/apis/a/stages/$default",
        "arn:aws:dlm:eu-west-1:111122223333:policy/a b",
        "arn:aws:logs:eu-west-1:111122223333:log-group:/a:b/c",
    ] {
        assert!(Arn::parse(arn).is_ok(), "{arn}: {:?}", Arn::parse(arn));
    }
}

#[test]
fn malformed_or_ambiguous_arns_are_rejected_with_a_reason() {
    for (reason, arns) in [
        ("its value is sensitive", &["(sensitive value)"][..]),
        (
            "it has leading or trailing whitespace, or contains a control character",
            &[
                " arn:aws:s3:::b",
                "arn:aws:s3:::b ",
                "arn:aws:s3:::b\n",
                "arn:aws:s3:::a\u{7}b",
                "arn:aws:s3:::a\u{85}b",
            ][..],
        ),
        (
            "it contains a wildcard or a placeholder",
            &[
                "arn:aws:s3:::b/*",
                "arn:aws:s3:::b?",
                "arn:aws:s3:::${b}",
                "arn:aws:s3:::%{b}",
                "arn:aws:s3:::{b",
                "arn:aws:s3:::b}",
                "arn:aws:s3:::<b",
                "arn:aws:s3:::b>",
                "arn:aws:s3:::b...",
            ][..],
        ),
        (
            "it does not have the six fields of an ARN",
            &[
                "arn:aws:s3",
                "arn:aws:s3::",
                "subnet-0abc",
                "ARN:aws:s3:::b",
                "urn:aws:iam::111122223333:role/r",
            ][..],
        ),
        (
            "its partition does not exist",
            &[
                "arn::iam::111122223333:role/r",
                "arn:minio:s3:::b",
                "arn:aws-xx:s3:::b",
            ][..],
        ),
        (
            "its service is invalid",
            &["arn:aws::::b", "arn:aws:S3:::b", "arn:aws:s_3:::b"][..],
        ),
        (
            "its region is not in its partition",
            &[
                "arn:aws:sqs:elasticmq:000000000000:q",
                "arn:aws:sqs:us-gov-west-1:111122223333:q",
                "arn:aws:sqs:cn-north-1:111122223333:q",
                "arn:aws-cn:sqs:eu-west-1:111122223333:q",
                "arn:aws-iso:sqs:us-isob-east-1:111122223333:q",
                "arn:aws:sqs:eu-west:111122223333:q",
                "arn:aws:sqs:eu-west-1a:111122223333:q",
                "arn:aws:sqs:eu--1:111122223333:q",
            ][..],
        ),
        (
            "it belongs to AWS, not to an account",
            &[
                "arn:aws:iam::aws:policy/ReadOnlyAccess",
                "arn:aws:iam::aws-managed:x",
                "arn:aws:cloudfront::cloudfront:x",
                "arn:aws:x::third-party:x",
            ][..],
        ),
        (
            "its account ID is not 12 digits long",
            &[
                "arn:aws:iam::12345677:role/r",
                "arn:aws:iam::1111222233334:role/r",
                "arn:aws:iam::１１１１２２２２３３３３:role/r",
            ][..],
        ),
        (
            "it names no resource",
            &["arn:aws:iam::111122223333:", "arn:aws:s3:::"][..],
        ),
        (
            "it has no account ID, so it may not be unique",
            &[
                // Each resembles an ARN that is unique without an account, but has the wrong
                // service, resource type or region.
                "arn:aws:iam:::role/r",
                "arn:aws:s3:eu-west-1::b",
                "arn:aws:route53:eu-west-1::hostedzone/Z1",
                "arn:aws:route53:::change/C1",
                "arn:aws:sso:::application/a",
                "arn:aws:identitystore:::user/u",
                "arn:aws:ec2:::image/ami-1",
                "arn:aws:ec2:eu-west-1::image/x",
                "arn:aws:ec2:eu-west-1::instance/i-1",
                "arn:aws:apigateway:::/restapis/a",
                "arn:aws:apigateway:eu-west-1::/vpclinks/a",
            ][..],
        ),
    ] {
        for arn in arns {
            assert_eq!(Arn::parse(arn), Err(reason), "{arn:?}");
        }
    }
}
