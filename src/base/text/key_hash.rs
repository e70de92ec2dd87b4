//! Hashes the map keys in a stack's outputs.
//!
//! We need to know which keys an output contains, to notice when one that another stack reads is
//! removed. Keys can be personal data, such as user names, so we keep a hash instead of the key
//! itself.

use std::fmt;

use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;

/// The hash of a key in an output value. It is stored in cached state, so the algorithm must never
/// change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct KeyHash(u64);

impl KeyHash {
    /// Hashes `key` using SipHash-1-3 with an all-zero SipHash key.
    pub fn new(key: &str) -> Self {
        Self(SipHasher13::new().hash(key.as_bytes()))
    }

    /// Parses the hexadecimal form written by [`fmt::Display`].
    pub fn parse(text: &str) -> Option<Self> {
        u64::from_str_radix(text, 16).ok().map(Self)
    }
}

impl fmt::Display for KeyHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}
