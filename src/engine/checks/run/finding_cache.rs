//! Takes the findings of single stacks from the cache, so that these stacks need no plan.
//!
//! After an edit of `live/shop/main.tf`, the next `check` reuses the findings of `live/orders`.
//!
//! Settings, `allow` comments and the clock apply afterwards.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::cache::{Cache, Digest};
use gantrycd_base::files::read_ignore_patterns;
use gantrycd_inputs::project::StackId;

use crate::model::{Check, StackFindings};

#[derive(Clone)]
pub(super) struct FindingCache {
    cache: Arc<Cache>,
    /// The enabled checks, the symbolic links, and the files that git ignores. No fix edits those,
    /// and the help of a finding can depend on its fix.
    workspace: Digest,
}

impl FindingCache {
    /// Opens the cache for the enabled checks. Returns `None` if no finding can be cached.
    pub(super) fn new(snapshot: &Snapshot, checks: &[&Check]) -> Option<Self> {
        let cache = snapshot.cache.clone()?;
        let codes: Vec<_> = checks.iter().map(|check| check.code).collect();
        let directories = snapshot.editable_files().filter_map(|it| it.path.parent());
        let links: BTreeMap<_, _> = (*snapshot.symlinks).iter().collect();
        Some(Self {
            cache,
            workspace: Digest::new((codes, links, read_ignore_patterns(directories))),
        })
    }

    pub(super) fn get_or_check(
        &self,
        snapshot: &Snapshot,
        stack: StackId,
        check: impl FnOnce() -> StackFindings,
    ) -> StackFindings {
        match snapshot.stacks.get_lazy(stack).and_then(|it| it.digest) {
            // Unsaved edits move the finding about a deleted block.
            Some(digest) if !snapshot.has_deleted_blocks() => {
                let key = Digest::new((self.workspace, digest));
                self.cache.get_or_insert(key, check)
            }
            _ => check(),
        }
    }
}
