//! Caches the parsed bodies of one configuration file's top-level blocks, and can be shared between
//! threads.
//!
//! A syntax tree takes about twenty times as much memory as its source text, so `ConfigFile` parses
//! each body on demand and clears this cache after the analysis.

use std::sync::Arc;

use gantrycd_language::syntax::Body;
use parking_lot::Mutex;

/// The parsed bodies of one file, by block index.
#[derive(Default, Debug)]
pub(super) struct BodyCache(Mutex<Vec<Option<Arc<Body>>>>);

impl BodyCache {
    pub(super) fn get(&self, index: usize) -> Option<Arc<Body>> {
        self.0.lock().get(index).cloned().flatten()
    }

    /// Calls `read` on a cached body while holding the lock, which avoids the `Arc` clone in
    /// [`Self::get`].
    pub(super) fn read<T>(&self, index: usize, read: impl FnOnce(&Body) -> T) -> Option<T> {
        self.0.lock().get(index)?.as_deref().map(read)
    }

    /// Caches `body` and returns it. If another thread got there first, returns that thread's body
    /// instead.
    pub(super) fn insert(&self, index: usize, body: Body) -> Arc<Body> {
        let mut bodies = self.0.lock();
        if bodies.len() <= index {
            bodies.resize(index + 1, None);
        }
        bodies[index].get_or_insert_with(|| body.into()).clone()
    }

    pub(super) fn clear(&self) {
        *self.0.lock() = Vec::new();
    }
}
