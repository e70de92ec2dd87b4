//! Recognizes Azure IDs in attribute values, so that we can tell when one stack refers to an object
//! that another stack manages.
//!
//! Two forms are accepted: resource IDs (`/subscriptions/GUID/…`) and the URLs of Key Vault keys,
//! secrets and certificates. Both are lowercased and stripped of trailing slashes before they are
//! compared.

use gantrycd_language::eval::Hole;

use super::PREFIX;
use crate::mention::{IdRules, NormalId};

pub(super) const ID_RULES: IdRules = IdRules {
    normalize: |text| {
        let id = find_resource_id(text).or_else(|| find_vault_item(text))?;
        Some(NormalId::new(id.trim_end_matches('/').to_lowercase()))
    },
    own_attributes: &["id"],
    computed: include_str!("computed.json"),
};

const GUID_LENGTH: usize = 36;

/// Returns `text` if it has the form `/subscriptions/GUID/…`, where the GUID may be guessed.
fn find_resource_id(text: &str) -> Option<&str> {
    let (prefix, path) = text.as_bytes().split_at_checked(PREFIX.len())?;
    let has_guid = || {
        path.get(GUID_LENGTH) == Some(&b'/')
            && (path[..GUID_LENGTH].iter()).all(|byte| byte.is_ascii_hexdigit() || *byte == b'-')
    };
    let is_id = prefix.eq_ignore_ascii_case(PREFIX.as_bytes())
        && (has_guid() || path.starts_with(Hole::SCOPE.as_str().as_bytes()));
    is_id.then_some(text)
}

/// Extracts the ID of a Key Vault key, secret or certificate, `https://VAULT/KIND/NAME`. Any
/// version is dropped, because an update adds a new version and keeps the old ones.
fn find_vault_item(text: &str) -> Option<&str> {
    let (host, path) = text.strip_prefix("https://")?.split_once('/')?;
    let (kind, item) = path.split_once('/')?;
    let version = item.find('/').map_or(0, |start| item.len() - start);
    let is_item = matches!(kind, "keys" | "secrets" | "certificates");
    (is_item && host.ends_with(".vault.azure.net")).then(|| &text[..text.len() - version])
}
