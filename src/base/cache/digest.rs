//! The key of a cached result.

use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// Stands for a value. Other values have other digests, but only within one build.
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

/// Computes the digest of several values.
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
