//! Keeps the answers of a stack to questions that depend on other stacks, so that it is planned
//! again only for a new question.
//!
//! One such question is which resources of `app` are replaced if an output of `network` gets a
//! certain value.

use std::collections::VecDeque;
use std::hash::Hash;

use gantrycd_base::cache::Digest;
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::file_entries::{FileEntries, Lookup};
use crate::snapshot::Snapshot;

/// The answers of one type that a version of a stack keeps in memory. A review and the trials of
/// fixes ask other questions than the current snapshot.
const RECENT_ANSWERS: usize = 8;

impl Snapshot {
    /// Returns the kept answer of a stack to a question, or computes and keeps it. `question` must
    /// stand for everything that the answer needs besides the stack.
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
        let answer = self.query_cache(question, stack, || {
            let answer = compute();
            // The parsed bodies of all stacks would need too much memory.
            stack.drop_inactive_bodies();
            answer
        });
        let mut recent = recent.lock();
        recent.truncate(RECENT_ANSWERS - 1);
        recent.push_front((question, answer.clone()));
        answer
    }

    fn query_cache<T: Serialize + DeserializeOwned>(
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
                // An edit of these files must still reach the stack.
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

    /// Saves the cache after the first checks.
    pub fn save_cache(&self) {
        if let Some(cache) = &self.cache {
            for file in self.files.values() {
                file.store_syntax_errors(cache);
            }
            cache.save();
        }
    }
}
