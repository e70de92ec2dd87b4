//! Parsed bodies of a file. A syntax tree needs about twenty times the memory of its text, so bodies
//! are parsed on demand and dropped after the analysis.

use std::sync::Arc;

use gantrycd_language::syntax::Body;
use parking_lot::Mutex;

/// Bodies by the index of their block.
#[derive(Default, Debug)]
pub(super) struct BodyCache(Mutex<Vec<Option<Arc<Body>>>>);

impl BodyCache {
    pub(super) fn get(&self, index: usize) -> Option<Arc<Body>> {
        self.0.lock().get(index).cloned().flatten()
    }

    /// Like [`Self::get`], without a new reference. It holds the lock during `read`.
    pub(super) fn read<T>(&self, index: usize, read: impl FnOnce(&Body) -> T) -> Option<T> {
        self.0.lock().get(index)?.as_deref().map(read)
    }

    /// Returns the cached body if another thread was faster.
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
