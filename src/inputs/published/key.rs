//! Computes the keys that identify cloud objects, stacks and states in the organization index, the
//! database that repositories publish to.
//!
//! Two repositories that refer to the same object compute the same key, which is how they find each
//! other's records. The keys are a stored format, so the way they are computed must not change.

use std::fmt;

use gantrycd_identity::SENSITIVE;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The first 16 bytes of the SHA-256 hash of some strings, separated by zero bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct IndexKey(pub Uuid);

impl IndexKey {
    pub fn new<'a>(parts: impl IntoIterator<Item = &'a str>) -> Self {
        let mut hash = Sha256::new();
        for (position, part) in parts.into_iter().enumerate() {
            if position > 0 {
                hash.update([0]);
            }
            hash.update(part);
        }
        let mut bytes = [0; 16];
        bytes.copy_from_slice(&hash.finalize()[..16]);
        Self(Uuid::from_bytes(bytes))
    }

    /// Computes the key of a cloud object from its type and identity.
    pub fn for_object(resource_type: &str, realm: Option<&str>, id: &str) -> Self {
        let realm = realm.map(|realm| format!("={realm}"));
        Self::new([resource_type, &realm.unwrap_or_default(), id])
    }

    /// Returns the placeholder to publish instead of an ID that contains a sensitive name. It
    /// embeds the object's key, so that a fresh clone can still look the object up.
    pub fn to_hidden_id(self) -> String {
        format!("{SENSITIVE} {self}")
    }

    pub fn from_hidden_id(id: &str) -> Option<Self> {
        let key = id.strip_prefix(SENSITIVE)?.strip_prefix(' ')?;
        Uuid::try_parse(key).ok().map(Self)
    }

    /// Computes the key of a stack. `name` is relative to the repository root.
    pub fn for_stack(repository: &str, name: &str) -> Self {
        Self::new([repository, name])
    }

    /// Computes the key of a state from its lineage.
    pub fn for_lineage(lineage: &str) -> Self {
        Self::new([lineage])
    }

    /// Computes the key of a state that has no lineage, from the stack and instance that it is
    /// published under.
    pub fn for_instance(repository: &str, name: &str, instance: &str) -> Self {
        Self::new([repository, name, instance])
    }
}

impl fmt::Display for IndexKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.simple().fmt(f)
    }
}
