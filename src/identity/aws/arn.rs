//! Parses ARNs, and decides whether one identifies a single object and can therefore serve as a
//! resource's identity.
//!
//! Mistaking two objects for one would report a false duplicate, so parsing is strict. It rejects
//! wildcards and objects owned by AWS itself. It also rejects ARNs without an account, except for
//! kinds that never include one, such as `arn:aws:s3:::logs`.

use gantrycd_language::eval::is_hole;

/// The fields of an ARN: `arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE`. The guarantees on the
/// fields hold after [`Self::parse`], but not after [`Self::split`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Arn<'a> {
    /// The partition, such as `aws` or `aws-cn`.
    pub(crate) partition: &'a str,
    /// The service, such as `s3` or `iam`.
    pub(crate) service: &'a str,
    /// The region, which may be empty.
    pub(crate) region: &'a str,
    /// A twelve-digit account ID, or a hole for an unknown one. Empty only if the ARN is
    /// unique without an account.
    pub account: &'a str,
    /// The rest of the ARN, which is never empty and may contain `:` and `/`.
    pub resource: &'a str,
}

impl<'a> Arn<'a> {
    /// Splits an ARN into its fields without validating them, which is much faster than
    /// [`Self::parse`].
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

    /// Parses an ARN that identifies a single object. The input isn't trimmed or normalized.
    ///
    /// # Errors
    /// Returns the reason why the ARN was rejected.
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
        if !region.is_empty() && !is_region && !is_hole(region) {
            return Err("its region is not in its partition");
        }
        if resource.is_empty() {
            return Err("it names no resource");
        }
        if account.is_empty() {
            // Without an account, objects in two different accounts could have the same ARN.
            return if arn.is_unique_without_account() {
                Ok(arn)
            } else {
                Err("it has no account ID, so it may not be unique")
            };
        }
        if is_hole(account) {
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

    /// Whether this is a kind of ARN that never includes an account. In other ARNs, the account may
    /// be missing just because the provider sets `skip_requesting_account_id`.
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

/// The AWS partitions, each with the prefixes of its region names.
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

/// Returns the partition that a region belongs to, or `None` if the name doesn't look like an AWS
/// region.
pub(super) fn partition_of_region(region: &str) -> Option<&'static str> {
    let prefix = region_prefix(region)?;
    let (partition, _) = PARTITIONS.iter().find(|(_, it)| it.contains(&prefix))?;
    Some(partition)
}

/// Whether a string is a twelve-digit account ID.
pub(super) fn is_account(text: &str) -> bool {
    text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Extracts `PREFIX` from a region name of the form `PREFIX-\w+-\d+`, such as `us-gov` from
/// `us-gov-west-1`.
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
