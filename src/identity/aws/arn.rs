//! Decides whether an ARN identifies one object in one account. An ARN without an account is
//! refused, unless AWS never writes one for this kind of resource.

use crate::stand_in::is_stand_in;

/// The fields of an ARN that identifies one object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Arn<'a> {
    /// `aws`, `aws-cn`, …
    pub(crate) partition: &'a str,
    /// `s3`, `iam`, …
    pub(crate) service: &'a str,
    /// May be empty.
    pub(crate) region: &'a str,
    /// Twelve digits, or a stand-in. Empty only if the ARN is unique without an account.
    pub account: &'a str,
    /// Never empty. May contain `:` and `/`.
    pub(crate) resource: &'a str,
}

impl<'a> Arn<'a> {
    /// Splits an ARN into its fields without checking them, which is much faster.
    pub fn split(text: &'a str) -> Option<Self> {
        let (partition, rest) = text.strip_prefix("arn:")?.split_once(':')?;
        let (service, rest) = rest.split_once(':')?;
        let (region, rest) = rest.split_once(':')?;
        let (account, resource) = rest.split_once(':')?;
        Some(Self {
            partition,
            service,
            region,
            account,
            resource,
        })
    }

    /// Parses an ARN. It is accepted exactly as it is, or refused.
    ///
    /// # Errors
    /// The reason why it is refused.
    pub fn parse(text: &'a str) -> Result<Self, &'static str> {
        crate::shared_rules::check_literal(text)?;
        let arn = Self::split(text).ok_or("it does not have the six fields of an ARN")?;
        let Arn {
            partition,
            service,
            region,
            account,
            resource,
        } = arn;
        let Some((_, region_prefixes)) = PARTITIONS.iter().find(|(name, _)| *name == partition)
        else {
            return Err("its partition does not exist");
        };
        let in_service = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
        if service.is_empty() || !service.bytes().all(in_service) {
            return Err("its service is invalid");
        }
        let is_region = region_prefix(region).is_some_and(|it| region_prefixes.contains(&it));
        if !region.is_empty() && !is_region && !is_stand_in(region) {
            return Err("its region is not in its partition");
        }
        if resource.is_empty() {
            return Err("it names no resource");
        }
        if account.is_empty() {
            // objects of two accounts may have the same ARN
            return if arn.is_unique_without_account() {
                Ok(arn)
            } else {
                Err("it has no account, so it may not be unique")
            };
        }
        if is_stand_in(account) {
            return Ok(arn);
        }
        if account.bytes().any(|b| b.is_ascii_alphabetic()) {
            return Err("it belongs to AWS, not to an account");
        }
        if !is_account(account) {
            return Err("its account does not have twelve digits");
        }
        Ok(arn)
    }

    /// Whether AWS never writes an account in this kind of ARN. In any other ARN, the account may
    /// be missing because of the provider's setting `skip_requesting_account_id`.
    fn is_unique_without_account(&self) -> bool {
        let starts = |prefixes: &[&str]| prefixes.iter().any(|it| self.resource.starts_with(it));
        match (self.service, self.region.is_empty()) {
            ("s3", true) => true,
            ("route53", true) => starts(&[
                "hostedzone/",
                "healthcheck/",
                "delegationset/",
                "queryloggingconfig/",
                "trafficpolicy/",
                "trafficpolicyinstance/",
                "cidrcollection/",
            ]),
            ("sso", true) => starts(&["permissionSet/", "instance/"]),
            ("identitystore", true) => starts(&["group/"]),
            ("ec2", false) => starts(&["image/ami-", "snapshot/snap-"]),
            ("apigateway", false) => starts(&["/restapis/", "/apis/", "/domainnames/"]),
            _ => false,
        }
    }
}

/// The partitions, with the prefixes of their regions.
const PARTITIONS: &[(&str, &[&str])] = &[
    (
        "aws",
        &["us", "eu", "ap", "sa", "ca", "me", "af", "il", "mx"],
    ),
    ("aws-cn", &["cn"]),
    ("aws-us-gov", &["us-gov"]),
    ("aws-iso", &["us-iso"]),
    ("aws-iso-b", &["us-isob"]),
    ("aws-iso-e", &["eu-isoe"]),
    ("aws-iso-f", &["us-isof"]),
    ("aws-eusc", &["eusc-de"]),
];

/// The partition of a region. `None` if AWS has no region of this shape.
pub(super) fn partition_of_region(region: &str) -> Option<&'static str> {
    let prefix = region_prefix(region)?;
    let (partition, _) = PARTITIONS.iter().find(|(_, it)| it.contains(&prefix))?;
    Some(partition)
}

/// Twelve digits.
pub(super) fn is_account(text: &str) -> bool {
    text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// The prefix in `PREFIX-\w+-\d+`.
fn region_prefix(region: &str) -> Option<&str> {
    let mut parts = region.as_bytes().rsplitn(3, |byte| *byte == b'-');
    let (number, area, prefix) = (parts.next()?, parts.next()?, parts.next()?);
    let is_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let is_valid = (!area.is_empty() && area.iter().all(is_word))
        && (!number.is_empty() && number.iter().all(u8::is_ascii_digit));
    is_valid.then(|| &region[..prefix.len()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepted_arns() {
        for arn in [
            // every partition, in its own region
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
            // global services
            "arn:aws:iam::111122223333:role/path/r",
            "arn:aws:iam::000000000000:role/emulated",
            "arn:aws:organizations::111122223333:account/o-abcde12345/222233334444",
            // unique without an account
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
            // legal within RESOURCE
            "arn:aws:lambda:eu-west-1:111122223333:function:f:$LATEST",
            "arn:aws:apigateway:eu-west-1::/apis/a/stages/$default",
            "arn:aws:dlm:eu-west-1:111122223333:policy/a b",
            "arn:aws:logs:eu-west-1:111122223333:log-group:/a:b/c",
        ] {
            assert!(Arn::parse(arn).is_ok(), "{arn}: {:?}", Arn::parse(arn));
        }
    }

    #[test]
    fn refused_arns() {
        for (reason, arns) in [
            ("its value is sensitive", &["(sensitive value)"][..]),
            (
                "it has surrounding white space or a control character",
                &[
                    " arn:aws:s3:::b",
                    "arn:aws:s3:::b ",
                    "arn:aws:s3:::b\n",
                    "arn:aws:s3:::a\u{7}b",
                    "arn:aws:s3:::a\u{85}b",
                ][..],
            ),
            (
                "it has a pattern or a placeholder",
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
                "its account does not have twelve digits",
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
                "it has no account, so it may not be unique",
                &[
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
}
