//! Computes the keys for cached results.
//!
//! A key is a hash of everything that a result depends on, so a collision would return a wrong
//! result. [`Digest`] therefore feeds any `Hash` value into SHA-256 and keeps 128 bits.

use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// A collision-resistant hash of a value. Digests are only comparable within one build, because
/// `Hash` implementations aren't stable across builds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Digest([u8; 16]);

impl Digest {
    pub fn new(value: impl Hash) -> Self {
        let mut builder = DigestBuilder::default();
        builder.add(value);
        builder.build()
    }

    pub fn to_hex(self) -> String {
        format!("{:032x}", u128::from_be_bytes(self.0))
    }
}

/// Computes one digest from several values.
#[derive(Clone, Default)]
pub struct DigestBuilder(Sha256);

impl DigestBuilder {
    pub fn add(&mut self, value: impl Hash) {
        value.hash(self);
    }

    pub fn build(self) -> Digest {
        let mut start = [0; 16];
        start.copy_from_slice(&self.0.finalize()[..16]);
        Digest(start)
    }
}

impl Hasher for DigestBuilder {
    fn write(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn finish(&self) -> u64 {
        u128::from_le_bytes(self.clone().build().0) as u64
    }
}
