//! Tests for recognizing host names, image repositories, service accounts and bucket URLs that
//! refer to a cloud object. Each is normalized and hashed, so that it can be matched to the object.

use gantrycd_identity::IdHash;
use gantrycd_identity::internals::Name;

/// Returns the hash of the normalized name in `text`, or `None` if it doesn't name an object.
fn hash(text: &str) -> Option<IdHash> {
    Name::find(text).map(|name| name.id)
}

/// Each case is a normalized name, and other spellings that must be reduced to it.
#[test]
fn different_spellings_of_a_host_or_bucket_name_have_the_same_hash() {
    for (name, spellings) in [
        (
            "web-12.eu-west-1.elb.amazonaws.com",
            &[
                "dualstack.Web-12.eu-west-1.elb.amazonaws.com.",
                "https://web-12.eu-west-1.elb.amazonaws.com:8443/health?a=b",
            ][..],
        ),
        (
            "shop.c1a2.eu-west-1.rds.amazonaws.com",
            &[
                "shop.c1a2.eu-west-1.rds.amazonaws.com:5432",
                "postgres://app:p@ss@shop.c1a2.eu-west-1.rds.amazonaws.com/shop",
                "jdbc:sqlserver://shop.c1a2.eu-west-1.rds.amazonaws.com;user=app",
            ],
        ),
        (
            "111122223333.dkr.ecr.eu-west-1.amazonaws.com/shop/api",
            &[
                "111122223333.dkr.ecr.eu-west-1.amazonaws.com/shop/api:1.2",
                "111122223333.dkr.ecr.eu-west-1.amazonaws.com/shop/api@sha256:0a",
            ],
        ),
        (
            "europe-docker.pkg.dev/shop-1/images",
            &["europe-docker.pkg.dev/shop-1/images/api:1"],
        ),
        (
            "api@shop-1.iam.gserviceaccount.com",
            &[
                "serviceAccount:api@shop-1.iam.gserviceaccount.com",
                "projects/-/serviceAccounts/api@shop-1.iam.gserviceaccount.com",
            ],
        ),
        ("arn:aws:s3:::logs", &["s3://logs", "s3://logs/2024/"]),
        ("projects/_/buckets/logs", &["gs://logs/a.zip"]),
    ] {
        for spelling in spellings {
            let is_regional = false;
            assert_eq!(
                hash(spelling),
                Some(IdHash::new(name, is_regional)),
                "{spelling}"
            );
        }
    }
}

#[test]
fn emails_service_hosts_and_patterns_are_not_taken_for_references_to_a_cloud_object() {
    for text in [
        // People, and a service account that no longer exists.
        "al@shop.example",
        "user:al@shop.example",
        "al@mail.cloudfront.net",
        "deleted:serviceAccount:api@shop-1.iam.gserviceaccount.com?uid=1",
        // AWS services rather than objects.
        "ec2.amazonaws.com",
        "monitoring.rds.amazonaws.com",
        "com.amazonaws.eu-west-1.s3",
        // A pattern, a host in another domain, and prose.
        "*.cloudfront.net",
        "d1.cloudfront.net.shop.example",
        "see https://d1.cloudfront.net",
        // The name of the repository, queue or bucket is missing or unknown.
        "111122223333.dkr.ecr.eu-west-1.amazonaws.com",
        "https://sqs.eu-west-1.amazonaws.com/111122223333/",
        "s3://${bucket}/a",
        // An IP range.
        "10.0.0.0/16",
    ] {
        assert_eq!(hash(text), None, "{text}");
    }
}
