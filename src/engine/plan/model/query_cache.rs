//! A cache for expensive derived results, keyed by their Rust type. A stack or value can hold a
//! [`QueryCache`] without knowing which queries other modules will run on it.
//!
//! For example, the list of IDs in a stack's arguments is built once and then shared by all checks.

use std::any::{Any, TypeId};
use std::fmt;
use std::sync::OnceLock;

use elsa::sync::FrozenMap;

/// Stores at most one value per type, so each query needs its own result type.
#[derive(Default)]
pub struct QueryCache(FrozenMap<TypeId, Box<dyn Any + Send + Sync>>);

impl QueryCache {
    /// Returns the cached `T`, running `query` on the first call. `query` may use the cache for
    /// other types.
    pub fn get_or_init<T: Any + Send + Sync>(&self, query: impl FnOnce() -> T) -> &T {
        let key = TypeId::of::<T>();
        let cell = match self.0.get(&key) {
            Some(cell) => cell,
            None => self.0.insert(key, Box::new(OnceLock::<T>::new())),
        };
        let cell = cell.downcast_ref::<OnceLock<T>>();
        cell.expect("the type is the key").get_or_init(query)
    }

    /// Like [`Self::get_or_init`], but holds no lock while `query` runs, so it may run more than
    /// once.
    ///
    /// Use this for parallel queries. A waiting pool thread picks up other tasks, which would
    /// deadlock if they needed the same result.
    pub fn get_or_compute<T: Any + Send + Sync>(&self, query: impl FnOnce() -> T) -> &T {
        self.get().unwrap_or_else(|| {
            let result = query();
            self.get_or_init(|| result)
        })
    }

    /// Returns the cached `T`, or `None` if it hasn't been computed yet.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let cell = self.0.get(&TypeId::of::<T>())?;
        cell.downcast_ref::<OnceLock<T>>()?.get()
    }
}

impl fmt::Debug for QueryCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("QueryCache").finish_non_exhaustive()
    }
}
