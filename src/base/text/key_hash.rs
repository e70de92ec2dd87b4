//! The hash that stands for a key of an output, because keys can name people.

use std::fmt;

use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;

/// Inventories store it, so it must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct KeyHash(u64);

impl KeyHash {
    /// Hashes a text by SipHash-1-3 with a zero key.
    pub fn new(key: &str) -> Self {
        Self(SipHasher13::new().hash(key.as_bytes()))
    }

    /// Reads the text that [`fmt::Display`] writes.
    pub fn parse(text: &str) -> Option<Self> {
        u64::from_str_radix(text, 16).ok().map(Self)
    }
}

impl fmt::Display for KeyHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}
