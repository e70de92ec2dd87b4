//! Converts Terraform's resource identity into a gantrycd ID, for the AWS types that are identified
//! this way instead of by their ARN.
//!
//! Since version 1.12, Terraform and OpenTofu record an `identity` object next to a resource's
//! attributes in the state. It is flattened to `aws:ACCOUNT:REGION:KEY=VALUE&KEY=VALUE`, so that it
//! can be compared across stacks like any other ID.

use percent_encoding::percent_encode_byte;

use super::arn::{is_account, partition_of_region};
use crate::{IdentityKeys, NamedTexts, NoIdentity, SENSITIVE};

pub(super) const ACCOUNT: &str = "account_id";
pub(super) const REGION: &str = "region";

/// Builds the ID for a Terraform identity, or rejects an identity that might not refer to a single
/// object. `keys` is the expected schema for the resource type.
pub(super) fn to_id(identity: &NamedTexts, keys: &IdentityKeys) -> Result<String, NoIdentity> {
    let refuse = |reason: &str| Err(NoIdentity::UnanchoredIdentity(reason.into()));
    // An unknown key means that the schema has changed, so our ID could cover several objects.
    if let Some((key, _)) = identity.iter().find(|(key, _)| !keys.contains(key)) {
        return refuse(&format!("it has the unknown key {key:?}"));
    }
    if let Some((key, _)) = identity.iter().find(|(_, value)| *value == SENSITIVE) {
        return refuse(&format!("its {key} is sensitive"));
    }
    let value = |key: &str| identity.get(key).map_or("", |it| it.as_str());
    if let Some(key) = keys.required.iter().find(|key| value(key).is_empty()) {
        return refuse(&format!("it has no {key}"));
    }
    let account = value(ACCOUNT);
    let region = value(REGION);
    if !is_account(account) {
        return refuse("its account ID is not 12 digits long");
    }
    if !region.is_empty() && partition_of_region(region).is_none() {
        return refuse("its region is not an AWS region");
    }
    let pairs: Vec<_> = identity
        .iter()
        .filter(|(key, value)| ![ACCOUNT, REGION].contains(key) && !value.is_empty())
        .map(|(key, value)| format!("{key}={}", escape(value)))
        .collect();
    if pairs.is_empty() && !keys.optional.is_empty() {
        return refuse(&format!("it has no {}", keys.optional.join(" or ")));
    }
    Ok(format!("aws:{account}:{region}:{}", pairs.join("&")))
}

/// Percent-encodes `%`, the separators `&` and `=`, whitespace and control characters.
fn escape(value: &str) -> String {
    let mut escaped = String::with_capacity(value.len());
    for c in value.chars() {
        if matches!(c, '%' | '&' | '=') || c.is_whitespace() || c.is_control() {
            escaped.extend(c.encode_utf8(&mut [0; 4]).bytes().map(percent_encode_byte));
        } else {
            escaped.push(c);
        }
    }
    escaped
}
