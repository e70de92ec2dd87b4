//! Keeps the results of slow queries, so that the owner of the results need not know the queries.
//!
//! For example, the list of the ids in a stack's arguments is built once, for all checks.

use std::any::{Any, TypeId};
use std::fmt;
use std::sync::OnceLock;

use elsa::sync::FrozenMap;

/// At most one result of each type. So each query needs a result type of its own.
#[derive(Default)]
pub struct QueryCache(FrozenMap<TypeId, Box<dyn Any + Send + Sync>>);

impl QueryCache {
    /// Runs `query` if this is the first call for its type. It may ask for other answers.
    pub fn get_or_init<T: Any + Send + Sync>(&self, query: impl FnOnce() -> T) -> &T {
        let key = TypeId::of::<T>();
        let cell = match self.0.get(&key) {
            Some(cell) => cell,
            None => self.0.insert(key, Box::new(OnceLock::<T>::new())),
        };
        let cell = cell.downcast_ref::<OnceLock<T>>();
        cell.expect("the type is the key").get_or_init(query)
    }

    /// Like [`Self::get_or_init`], for a query that works in parallel. While a thread of the pool
    /// waits, it takes on other tasks that may need the same answer, so it must hold no lock.
    pub fn get_or_compute<T: Any + Send + Sync>(&self, query: impl FnOnce() -> T) -> &T {
        self.get().unwrap_or_else(|| {
            let result = query();
            self.get_or_init(|| result)
        })
    }

    /// The stored result of a type. `None` if the query has not run yet.
    pub fn get<T: Any>(&self) -> Option<&T> {
        let cell = self.0.get(&TypeId::of::<T>())?;
        cell.downcast_ref::<OnceLock<T>>()?.get()
    }
}

impl fmt::Debug for QueryCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Answers").finish_non_exhaustive()
    }
}
