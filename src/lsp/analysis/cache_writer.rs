//! Saves the predicted plans of stacks to the on-disk cache, so that the language server doesn't
//! have to recompute them the next time it starts.
//!
//! Using the cache means hashing each stack's inputs, which is too slow for every keystroke. The
//! workspace therefore only has access to it during the first analysis and during updates that
//! follow a state fetch.

use std::sync::Arc;
use std::thread::{Builder, JoinHandle};

use gantrycd_base::cache::Cache;
use gantrycd_inputs::project::Workspace;

use crate::runtime::tasks::Work;

#[derive(Default)]
pub(super) struct CacheWriter {
    unsaved: Option<Arc<Cache>>,
    saving: Option<JoinHandle<()>>,
}

impl CacheWriter {
    /// Lends the cache to `workspace` for its next update, opening it if necessary.
    pub(super) fn attach(&mut self, workspace: &mut Workspace) {
        if self.unsaved.is_none() {
            // Wait for a running save before reopening the cache, or the next save would drop its
            // entries.
            if let Some(saving) = self.saving.take() {
                _ = saving.join();
            }
            self.unsaved = Cache::open_default(&workspace.root)
                .inspect(Cache::keep_all)
                .map(Arc::new);
        }
        workspace.cache = self.unsaved.clone();
    }

    /// Takes the cache back from `workspace` after an update. The resulting snapshot can still use
    /// it.
    pub(super) fn detach(&mut self, workspace: &mut Workspace) {
        if let Some(cache) = workspace.cache.take() {
            self.unsaved = Some(cache);
        }
    }

    /// Writes any unsaved cache to disk on a background thread.
    pub(super) fn save(&mut self) {
        if let Some(cache) = self.unsaved.take() {
            let work = Work::start();
            let save = move || {
                cache.save();
                drop(work);
            };
            // If the thread can't be spawned, the only consequence is a slower next start.
            self.saving = Builder::new().spawn(save).ok();
        }
    }
}
