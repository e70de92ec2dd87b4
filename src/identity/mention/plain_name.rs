//! Decides whether a string could be an object's plain name, such as `deploy` or `alias/data`.
//!
//! Stacks often refer to each other's objects by name rather than by ID. Candidate names are
//! normalized and hashed so that they can be matched across stacks without being stored. Each also
//! gets a [`NameShape`], because two stacks that both contain `main` are much less likely to be
//! related than two that contain `Z0123ABC`.

use std::net::Ipv4Addr;

use compact_str::CompactString;
use gantrycd_base::text::secrets::is_switch;
use gantrycd_language::eval::{Part, has_holes, list_holes, split_holes};
use serde::{Deserialize, Serialize};

use super::IdHash;
use super::keys::WORDS;
use crate::search::{NAME_TAG, TextHash};

/// Longer strings are assumed to be scripts, keys or certificates.
const MAX_LENGTH: usize = 255;

/// The minimum length of a code or a random-looking part. Shorter ones often match by chance.
const MIN_CODE_LENGTH: usize = 6;

/// How distinctive a name is, ordered from most to least likely to be shared by unrelated objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum NameShape {
    /// A very common name, such as `main` or `default`.
    Common,
    /// A word or constant, such as `orders` or `PAY_PER_REQUEST`.
    Word,
    /// A run of uppercase letters or of digits, such as `PABCDEF` or `1234567`.
    Code,
    /// A name with separators, such as `orders-api` or `/shop/db`, or a private IP address.
    Compound,
    /// A random-looking name, such as `Z0123ABC` or a GUID, or a public IP address.
    Random,
}

/// The hash and shape of a normalized name. Case and leading or trailing slashes are ignored.
#[derive(Clone, Copy)]
pub struct PlainName {
    pub id: IdHash,
    pub shape: NameShape,
}

impl PlainName {
    /// Interprets a string as a plain name. Returns `None` for a sentence, a pattern, a Boolean
    /// word such as `enabled`, a small number, a URL with a path, or an email address.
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

    /// Whether a string is a name that unrelated objects are unlikely to share.
    pub fn is_distinctive(text: &str) -> bool {
        Self::find(text).is_some_and(|name| name.shape != NameShape::Common)
    }

    pub fn has_several_parts(&self) -> bool {
        self.shape >= NameShape::Compound
    }

    /// Returns a synthetic name for the `Name` tag, which AWS displays as an object's name.
    pub fn for_name_tag(value: TextHash) -> Self {
        Self::for_tag(TextHash::for_tag(NAME_TAG), value)
    }

    /// Returns a synthetic name for a tag by which a data source can look up an object. It is built
    /// from hashes, because only the hashes of tags are kept from the state.
    pub fn for_tag(key: TextHash, value: TextHash) -> Self {
        let bytes = [key, value].map(|hash| u32::from(hash).to_le_bytes());
        Self {
            id: IdHash::for_name(bytes.as_flattened()),
            shape: NameShape::Word,
        }
    }
}

/// Whether a string normalizes to an IPv4 address or a hostname without a path.
pub(super) fn is_address(text: &str) -> bool {
    let is_host = |name: &str| {
        let domain = name.rsplit_once('.');
        domain.is_some_and(|(_, last)| WORDS.top_level_domains.contains(last))
            && !name.contains('/')
    };
    text.contains('.')
        && normalize(text).is_some_and(|name| is_host(name) || name.parse::<Ipv4Addr>().is_ok())
}

/// Whether a string consists of allowed bytes, apart from holes for inputs. Such a hole is hashed like
/// text, so two names are equal if they are built from the same inputs in the same way.
pub(crate) fn is_spelled_with(text: &str, is_allowed: impl Fn(u8) -> bool + Copy) -> bool {
    text.bytes().all(is_allowed)
        || has_holes(text)
            && split_holes(text).all(|part| match part {
                Part::Text(text) => text.bytes().all(is_allowed),
                Part::Hole(hole) => hole.is_input(),
            })
}

fn text_length(text: &str) -> usize {
    text.len() - list_holes(text).map(|it| it.as_str().len()).sum::<usize>()
}

fn normalize(text: &str) -> Option<&str> {
    let is_allowed =
        |byte: u8| matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'+'..=b':' | b'_' | b'|' | b'"');
    let is_too_long = text.len() > MAX_LENGTH && text_length(text) > MAX_LENGTH;
    if text.len() < 2 || is_too_long || !is_spelled_with(text, is_allowed) {
        return None;
    }
    let mut name = text.trim_suffix("/32");
    if let Some((start, rest)) = name.split_once(':') {
        // Reject timestamps, and ARNs that weren't recognized as IDs because no stack manages their
        // objects.
        if start == "arn" || start.starts_with(|first: char| first.is_ascii_digit()) {
            return None;
        }
        if let Some(address) = rest.strip_prefix("//") {
            // A URL's path can be a secret token, as in a webhook.
            if address.trim_end_matches('/').contains('/') {
                return None;
            }
            name = address;
        } else if !rest.contains(':') && !has_random_part(rest) {
            // Drop a version or port, as in `api:3`.
            name = start;
        }
    }
    let name = name.trim_start_matches('/').trim_end_matches(['.', '/']);
    (name.len() >= 2 && !is_switch(name)).then_some(name)
}

fn find_shape(name: &str) -> Option<NameShape> {
    // This runs for every string in every state file, so classify the characters in a single pass.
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
    if has_holes(name) {
        return Some(NameShape::Compound);
    }
    if (has_lower || has_upper) && has_digit && has_random_part(name) {
        return Some(NameShape::Random);
    }
    match (has_lower, has_separator) {
        (true, true) => Some(NameShape::Compound),
        (true, false) => Some(NameShape::Word),
        (false, false) if name.len() >= MIN_CODE_LENGTH => Some(NameShape::Code),
        _ if has_upper => Some(NameShape::Word),
        // Without letters, anything but an IP address is a version, a range or a small number.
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
