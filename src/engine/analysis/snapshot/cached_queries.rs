//! Caches the results of per-stack queries whose inputs come from other stacks, so that a stack is
//! only planned again when those inputs change.
//!
//! One such query is which resources in `app` are replaced if an output of `network` takes a
//! particular value. Recent results are kept in memory, in front of the on-disk cache.

use std::collections::VecDeque;
use std::hash::Hash;

use gantrycd_base::cache::Digest;
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::file_entries::{FileEntries, Lookup};
use crate::snapshot::Snapshot;

/// How many results of each type one version of a stack keeps in memory. One isn't enough, because
/// comparing with the base revision and validating fixes run different queries than the current
/// snapshot does.
const RECENT_ANSWERS: usize = 8;

impl Snapshot {
    /// Returns the cached result of a query about `stack`, or computes and caches it. `question` is
    /// the cache key, and must cover everything that `compute` depends on apart from the stack
    /// itself.
    pub fn query<T>(&self, question: impl Hash, stack: &LazyStack, compute: impl FnOnce() -> T) -> T
    where
        T: Clone + Send + Serialize + DeserializeOwned + 'static,
    {
        let question = Digest::new(question);
        let recent = stack
            .query_cache
            .get_or_init(Mutex::<VecDeque<(Digest, T)>>::default);
        if let Some((_, answer)) = recent.lock().iter().find(|(known, _)| *known == question) {
            return answer.clone();
        }
        let answer = self.query_disk_cache(question, stack, || {
            let answer = compute();
            // Keeping the parsed block bodies of every stack would use too much memory.
            stack.drop_inactive_bodies();
            answer
        });
        let mut recent = recent.lock();
        recent.truncate(RECENT_ANSWERS - 1);
        recent.push_front((question, answer.clone()));
        answer
    }

    fn query_disk_cache<T: Serialize + DeserializeOwned>(
        &self,
        question: Digest,
        stack: &LazyStack,
        compute: impl FnOnce() -> T,
    ) -> T {
        let Some((cache, digest)) = self.cache.as_deref().zip(stack.digest) else {
            return compute();
        };
        let entries = FileEntries { cache, stack };
        match entries.look_up(Digest::new((question, digest))) {
            Lookup::Found { result, files, .. } => {
                // Record the files that the cached result depends on, so that editing them still
                // updates the stack.
                stack.read_log.extend(&files);
                result
            }
            Lookup::Missing(key) => {
                let result = compute();
                entries.insert(key, &result);
                result
            }
            Lookup::Uncacheable => compute(),
        }
    }

    /// Writes the cache to disk, including each file's syntax errors. Call this after the first
    /// round of checks.
    pub fn save_cache(&self) {
        if let Some(cache) = &self.cache {
            for file in self.files.values() {
                file.store_syntax_errors(cache);
            }
            cache.save();
        }
    }
}
