//! Lists the duplicates and the overlaps for the keys of cached findings.

use std::collections::BTreeSet;

use gantrycd_base::cache::Digest;
use gantrycd_inputs::project::StackId;

use super::{ClaimIndex, SharedKey};

impl ClaimIndex {
    /// Each duplicate and each key with overlaps: its digest, and the stacks that decide it.
    pub fn digests(&self) -> impl Iterator<Item = (SharedKey, Digest, BTreeSet<StackId>)> {
        let duplicates = self.duplicates.iter().map(|(key, group)| {
            let stacks = group.all_rows().map(|row| row.stack).collect();
            (SharedKey::Object(key.clone()), Digest::new(group), stacks)
        });
        // The overlaps of a key follow from its users, and can be far slower to hash.
        let overlaps = self.overlaps.keys().map(|key| {
            let stacks = self.rows_with_key(*key).map(|row| row.stack).collect();
            (SharedKey::Overlap(*key), Digest::new(key), stacks)
        });
        duplicates.chain(overlaps)
    }
}
