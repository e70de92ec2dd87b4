//! Decides whether an ARN identifies one object in one account. An ARN without an account is
//! refused, unless AWS never writes one for this kind of resource.

use crate::placeholder::is_placeholder;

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
    pub resource: &'a str,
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
        crate::contract::shared_rules::check_literal(text)?;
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
        if !region.is_empty() && !is_region && !is_placeholder(region) {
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
                Err("it has no account ID, so it may not be unique")
            };
        }
        if is_placeholder(account) {
            return Ok(arn);
        }
        if account.bytes().any(|b| b.is_ascii_alphabetic()) {
            return Err("it belongs to AWS, not to an account");
        }
        if !is_account(account) {
            return Err("its account ID is not 12 digits long");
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

/// Whether a text is an account id: twelve digits.
pub(super) fn is_account(text: &str) -> bool {
    text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// The prefix in `PREFIX-\w+-\d+`.
fn region_prefix(region: &str) -> Option<&str> {
    let mut parts = region.as_bytes().rsplitn(3, |byte| *byte == b'-');
    let number = parts.next()?;
    let area = parts.next()?;
    let prefix = parts.next()?;
    let is_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let is_valid = (!area.is_empty() && area.iter().all(is_word))
        && (!number.is_empty() && number.iter().all(u8::is_ascii_digit));
    is_valid.then(|| &region[..prefix.len()])
}
