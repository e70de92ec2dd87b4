//! The hashes by which repositories meet in the index. They are a stored format.

use std::fmt;

use gantrycd_identity::SENSITIVE;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The first 16 bytes of SHA-256 over some texts, with a zero byte between them.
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

    /// The key of a cloud object.
    pub fn for_object(resource_type: &str, realm: Option<&str>, id: &str) -> Self {
        let realm = realm.map(|realm| format!("={realm}"));
        Self::new([resource_type, &realm.unwrap_or_default(), id])
    }

    /// The text that is published in place of an id with a sensitive name. It has the key of the
    /// object, so that a fresh clone can still ask for it.
    pub fn to_hidden_id(self) -> String {
        format!("{SENSITIVE} {self}")
    }

    pub fn from_hidden_id(id: &str) -> Option<Self> {
        let key = id.strip_prefix(SENSITIVE)?.strip_prefix(' ')?;
        Uuid::try_parse(key).ok().map(Self)
    }

    /// The key of a stack. `name` is relative to the root of the repository.
    pub fn for_stack(repository: &str, name: &str) -> Self {
        Self::new([repository, name])
    }

    /// The key of a state with a lineage.
    pub fn for_lineage(lineage: &str) -> Self {
        Self::new([lineage])
    }

    /// The key of a state without a lineage.
    pub fn for_instance(repository: &str, name: &str, instance: &str) -> Self {
        Self::new([repository, name, instance])
    }
}

impl fmt::Display for IndexKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.simple().fmt(f)
    }
}
