//! Lists the duplicates and the overlaps for the keys of cached findings.

use std::collections::BTreeSet;

use crate::base::cache::Digest;
use crate::inputs::project::StackId;

use super::{ClaimIndex, Conflict, SharedKey};

impl ClaimIndex {
    /// Each duplicate and each key with overlaps: a digest of the result, and the stacks in it.
    pub(crate) fn digests(&self) -> impl Iterator<Item = (SharedKey, Digest, BTreeSet<StackId>)> {
        let duplicates = self.duplicates.iter().map(|(key, group)| {
            let stacks = group.all_rows().map(|row| row.stack).collect();
            (SharedKey::Object(key.clone()), Digest::new(group), stacks)
        });
        let overlaps = self.overlaps.iter().map(|(key, overlaps)| {
            let rows = overlaps.iter().flat_map(Conflict::parties);
            let stacks = rows.map(|row| row.stack).collect();
            (SharedKey::Overlap(*key), Digest::new(overlaps), stacks)
        });
        duplicates.chain(overlaps)
    }
}
