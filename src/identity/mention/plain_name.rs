//! Recognises a text that can be the plain name of an object, such as `deploy` or `alias/data`.

use std::net::Ipv4Addr;

use compact_str::CompactString;
use gantrycd_base::text::secrets::is_switch;
use serde::{Deserialize, Serialize};

use super::IdHash;
use super::keys::WORDS;
use crate::search::{NAME_TAG, TextHash};

/// A longer text is a script, a key or a certificate.
const MAX_LENGTH: usize = 255;

/// A shorter number or run of characters is often equal by chance.
const MIN_CODE_LENGTH: usize = 6;

/// How likely it is that two unrelated objects have a name. The likeliest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum NameShape {
    /// `main`, `default`
    Common,
    /// `orders`, `PAY_PER_REQUEST`
    Word,
    /// `PABCDEF`, `1234567`
    Code,
    /// `orders-api`, `/shop/db`, a private address
    Compound,
    /// `Z0123ABC`, a GUID, a public address
    Random,
}

/// The hash of a name in its normal form, in which case and outer slashes do not count.
#[derive(Clone, Copy)]
pub struct PlainName {
    pub id: IdHash,
    pub shape: NameShape,
}

impl PlainName {
    /// Reads a text as a plain name. Returns `None` for a sentence, a pattern, a switch, a small
    /// number, a URL with a path, or the address of a person.
    pub fn find(text: &str) -> Option<Self> {
        let name = normalize(text)?;
        let shape = find_shape(name)?;
        let mut lower = CompactString::from(name);
        lower.make_ascii_lowercase();
        let is_common = shape == NameShape::Word && WORDS.common_names.contains(&*lower);
        Some(Self {
            id: IdHash::for_name(lower.as_bytes()),
            shape: if is_common { NameShape::Common } else { shape },
        })
    }

    /// Stands for the tag `Name`, which AWS shows as the name of an object.
    pub fn for_name_tag(value: TextHash) -> Self {
        Self::for_tag(TextHash::for_tag(NAME_TAG), value)
    }

    /// Stands for a tag by which a search finds an object. A state has only the hashes of tags.
    pub fn for_tag(key: TextHash, value: TextHash) -> Self {
        let bytes = [key, value].map(|hash| u32::from(hash).to_le_bytes());
        Self {
            id: IdHash::for_name(bytes.as_flattened()),
            shape: NameShape::Word,
        }
    }
}

/// Whether the name in a text is an IP address or a host name, without a path.
pub(super) fn is_address(text: &str) -> bool {
    let is_host = |name: &str| {
        let domain = name.rsplit_once('.');
        domain.is_some_and(|(_, last)| WORDS.top_level_domains.contains(last))
            && !name.contains('/')
    };
    text.contains('.')
        && normalize(text).is_some_and(|name| is_host(name) || name.parse::<Ipv4Addr>().is_ok())
}

fn normalize(text: &str) -> Option<&str> {
    let is_allowed =
        |byte: u8| matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'+'..=b':' | b'_' | b'|' | b'"');
    if !(2..=MAX_LENGTH).contains(&text.len()) || !text.bytes().all(is_allowed) {
        return None;
    }
    let mut name = text.strip_suffix("/32").unwrap_or(text);
    if let Some((start, rest)) = name.split_once(':') {
        // These are times, and the ids of objects that no stack manages.
        if start == "arn" || start.starts_with(|first: char| first.is_ascii_digit()) {
            return None;
        }
        if let Some(address) = rest.strip_prefix("//") {
            // The path of a URL can be a token, as that of a webhook is.
            if address.trim_end_matches('/').contains('/') {
                return None;
            }
            name = address;
        } else if !rest.contains(':') && !has_random_part(rest) {
            // The rest is a version or a port, as in `api:3`.
            name = start;
        }
    }
    let name = name.trim_start_matches('/').trim_end_matches(['.', '/']);
    (name.len() >= 2 && !is_switch(name)).then_some(name)
}

fn find_shape(name: &str) -> Option<NameShape> {
    // Each text of each state comes here, so one pass finds all kinds of characters.
    let mut has_lower = false;
    let mut has_upper = false;
    let mut has_digit = false;
    let mut has_separator = false;
    for byte in name.bytes() {
        match byte {
            b'a'..=b'z' => has_lower = true,
            b'A'..=b'Z' => has_upper = true,
            b'0'..=b'9' => has_digit = true,
            _ => has_separator = true,
        }
    }
    if (has_lower || has_upper) && has_digit && has_random_part(name) {
        return Some(NameShape::Random);
    }
    match (has_lower, has_separator) {
        (true, true) => Some(NameShape::Compound),
        (true, false) => Some(NameShape::Word),
        (false, false) if name.len() >= MIN_CODE_LENGTH => Some(NameShape::Code),
        _ if has_upper => Some(NameShape::Word),
        // Other digits are a version, a range or a small number.
        _ => find_address_shape(name.parse().ok()?),
    }
}

fn find_address_shape(address: Ipv4Addr) -> Option<NameShape> {
    if address.is_unspecified() || address.is_loopback() || address.is_link_local() {
        None
    } else if address.is_private() {
        Some(NameShape::Compound)
    } else {
        Some(NameShape::Random)
    }
}

fn has_random_part(text: &str) -> bool {
    let mut parts = text.as_bytes().split(|byte| !byte.is_ascii_alphanumeric());
    parts.any(|part| part.len() >= MIN_CODE_LENGTH && part.iter().any(u8::is_ascii_digit))
}
