use gantrycd_support::fixture::check_identities;

#[test]
fn types_without_their_own_arn() {
    let table = "
aws_s3_bucket_policy.x HERE @bucket=a&b=c%d␣é\u{7}/*      => PREFIX:bucket=a%26b%3Dc%25d%20é%07/*
aws_lambda_permission.x HERE @statement_id=s @qualifier= @function_name=f => PREFIX:function_name=f&statement_id=s
aws_cloudwatch_log_resource_policy.x HERE @policy_name=p => PREFIX:policy_name=p
aws_cloudwatch_log_resource_policy.x HERE @policy_name=  => unanchored-identity by terraform-identity
aws_nat_gateway.x HERE @id=nat-1 all-realm=r             => PREFIX:id=nat-1 in realm r
aws_s3_bucket_policy.x HERE                              => unanchored-identity by terraform-identity
aws_s3_bucket_policy.x HERE @bucket=b @region=elasticmq  => unanchored-identity by terraform-identity
aws_s3_bucket_policy.x HERE @bucket=b @account_id=1      => unanchored-identity by terraform-identity
aws_s3_bucket_policy.x HERE @bucket=b @new=              => unanchored-identity by terraform-identity
aws_iam_role_policy.x HERE @role=r @name=n               => unanchored-identity by terraform-identity
aws_s3_bucket_policy.x arn=arn:aws:s3:::b                => no-recorded-identity by terraform-identity
data.aws_s3_bucket_policy.x HERE @bucket=b               => no-arn by arn
aws_s3_bucket.x HERE @bucket=b arn=b                     => unanchored-arn by arn
aws_iam_access_key.x @account_id=111122223333 @id=k      => no-arn by arn
aws_secretsmanager_secret_version.x HERE @secret_id=s @version_id=v => PREFIX:secret_id=s&version_id=v
aws_route53_zone_association.x @account_id=111122223333 @zone_id=Z @vpc_id=v => aws:111122223333::vpc_id=v&zone_id=Z
data.aws_secretsmanager_secret_rotation.x .secret_id=arn:aws:s3:::s => arn:aws:s3:::s
aws_iam_policy_attachment.x .policy_arn=arn:aws:iam::aws:policy/P   => unanchored-arn by arn-attribute
aws_iam_policy_attachment.x arn=arn:aws:s3:::b                      => no-arn by arn-attribute
aws_sqs_queue_policy.x                                              => no-id by queue-url
";
    let table = table.replace("HERE", "@account_id=111122223333 @region=eu-west-1");
    check_identities(&table.replace("PREFIX", "aws:111122223333:eu-west-1"));
}

#[test]
fn queue_urls() {
    for (url, is_accepted) in [
        (
            "https://sqs.eu-west-1.amazonaws.com/111122223333/q.fifo",
            true,
        ),
        (
            "https://sqs.cn-north-1.amazonaws.com.cn/111122223333/q",
            true,
        ),
        (
            "https://sqs.eu-west-1.amazonaws.com.cn/111122223333/q",
            false,
        ),
        ("https://sqs.elasticmq.amazonaws.com/111122223333/q", false),
        ("https://sqs.eu-west-1.amazonaws.com/1111/q", false),
        ("https://sqs.eu-west-1.amazonaws.com/111122223333/", false),
        (
            "https://sqs.eu-west-1.amazonaws.com/111122223333/a/b",
            false,
        ),
        ("http://localhost:4566/000000000000/q", false),
    ] {
        let expected = if is_accepted {
            url
        } else {
            "unanchored-id by queue-url"
        };
        check_identities(&format!(
            "aws_sqs_queue_policy.x .queue_url={url} => {expected}"
        ));
    }
}
