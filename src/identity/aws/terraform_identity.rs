//! Turns the `identity` that Terraform and OpenTofu record since 1.12 into an id:
//! `aws:ACCOUNT:REGION:KEY=VALUE&KEY=VALUE`.

use percent_encoding::percent_encode_byte;

use super::arn::{is_account, partition_of_region};
use crate::{IdentityKeys, NamedTexts, NoIdentity, SENSITIVE};

pub(super) const ACCOUNT: &str = "account_id";
pub(super) const REGION: &str = "region";

/// The id for a Terraform identity.
pub(super) fn to_id(identity: &NamedTexts, keys: &IdentityKeys) -> Result<String, NoIdentity> {
    let refuse = |reason: &str| Err(NoIdentity::UnanchoredIdentity(reason.into()));
    // In another schema, one of our ids could cover several objects.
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

/// Percent-encodes separators and invisible characters.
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
