//! Stores the plans of the first analysis and those that follow a fetch, so that the next start makes none.
//!
//! A key press must not wait for digests, so the workspace has the cache only during these updates.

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
    /// Gives the workspace a cache for its next update.
    pub(super) fn attach(&mut self, workspace: &mut Workspace) {
        if self.unsaved.is_none() {
            // Otherwise, the next save would drop the entries of this one.
            if let Some(saving) = self.saving.take() {
                _ = saving.join();
            }
            self.unsaved = Cache::open_default(&workspace.root)
                .inspect(Cache::keep_all)
                .map(Arc::new);
        }
        workspace.cache = self.unsaved.clone();
    }

    /// Ends an update. Its snapshot still uses the cache.
    pub(super) fn detach(&mut self, workspace: &mut Workspace) {
        if let Some(cache) = workspace.cache.take() {
            self.unsaved = Some(cache);
        }
    }

    /// Saves in the background.
    pub(super) fn save(&mut self) {
        if let Some(cache) = self.unsaved.take() {
            let work = Work::start();
            let save = move || {
                cache.save();
                drop(work);
            };
            // If the system refuses the thread, only the next start is slower.
            self.saving = Builder::new().spawn(save).ok();
        }
    }
}
