//! Represents objects for which we only know the hashes of the keys.
//!
//! Cached state stores the keys in a stack's outputs as hashes, because they may contain personal
//! data. An expression in a downstream stack can still look up an entry, as in
//! `outputs.subnets["app"]`, by hashing the key it asks for. It can't enumerate the keys, though.

use std::sync::Arc;

use gantrycd_base::text::KeyHash;

use super::value::{KeyLookup, PartialObject, Value, ValueData, ValueEntry};

/// All entries of an object, sorted by the hash of their key. The `key` field of each
/// [`ValueEntry`] is empty.
#[derive(Clone, PartialEq, Hash, Debug)]
pub(super) struct HashedEntries(Arc<[(KeyHash, ValueEntry)]>);

impl HashedEntries {
    pub(super) fn get(&self, key: &str) -> KeyLookup<'_> {
        let wanted = KeyHash::new(key);
        match self.0.binary_search_by_key(&wanted, |(hash, _)| *hash) {
            Ok(position) => KeyLookup::Entry(&self.0[position].1),
            Err(_) => KeyLookup::Absent,
        }
    }
}

impl Value {
    /// Creates an object or map with exactly these entries, whose keys are only known by their
    /// hashes.
    pub fn with_hashed_keys(entries: impl Iterator<Item = (KeyHash, Value)>) -> Self {
        let mut entries: Vec<_> = entries
            .map(|(hash, it)| (hash, ValueEntry::new("", it)))
            .collect();
        entries.sort_unstable_by_key(|(hash, _)| *hash);
        ValueData::Partial(Arc::new(PartialObject {
            entries: Default::default(),
            possible_keys: Arc::default(),
            may_have_more: !entries.is_empty(),
            hashed_entries: Some(HashedEntries(entries.into())),
        }))
        .into()
    }

    pub(super) fn has_hashed_keys(&self) -> bool {
        matches!(&self.data, ValueData::Partial(partial) if partial.hashed_entries.is_some())
    }

    /// Applies `change` to the values of an object with hashed keys, which [`Self::children`]
    /// doesn't include. Returns `None` for any other kind of value.
    pub(super) fn map_hashed_values(&self, change: impl Fn(&Value) -> Value) -> Option<ValueData> {
        let ValueData::Partial(partial) = &self.data else {
            return None;
        };
        let entries = partial
            .hashed_entries
            .as_ref()?
            .0
            .iter()
            .map(|(hash, entry)| (*hash, change(&entry.value)));
        Some(Self::with_hashed_keys(entries).data)
    }
}
