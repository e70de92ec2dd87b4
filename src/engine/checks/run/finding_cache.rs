//! Caches the results of single-stack checks between runs, so that an unchanged stack doesn't have
//! to be planned again just to check it.
//!
//! For example, after an edit to `live/shop/main.tf`, the next `check` reuses the findings for
//! `live/orders`. The cache key is a digest of the stack's inputs and of a few workspace-wide
//! facts. Settings, `allow` comments and anything that depends on the current time are applied
//! afterward.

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
    /// A digest of the enabled checks, the symbolic links and Git's ignore patterns. The last two
    /// affect which files a fix may edit, and a finding's help text can depend on its fix.
    workspace: Digest,
}

impl FindingCache {
    /// Opens the cache for the enabled checks. Returns `None` if the snapshot has no cache.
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
            // Bypass the cache once a block has been deleted in the editor, because the location of
            // findings about that block then depends on the edits.
            Some(digest) if !snapshot.has_deleted_blocks() => {
                let key = Digest::new((self.workspace, digest));
                self.cache.get_or_insert(key, check)
            }
            _ => check(),
        }
    }
}
