//! Answers slow queries about one stack from the cache, so that the stack needs no plan.

use std::hash::Hash;

use gantrycd_base::cache::{Cache, Digest};
use gantrycd_plan::LazyStack;
use rayon::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::file_entries::{FileEntries, Lookup};
use crate::Snapshot;

impl Snapshot {
    /// Answers a query that depends only on a stack, from the cache if possible.
    pub fn query<T: Serialize + DeserializeOwned>(
        &self,
        kind: impl Hash,
        stack: &LazyStack,
        compute: impl FnOnce() -> T,
    ) -> T {
        let compute = || {
            let result = compute();
            // The parsed bodies of all stacks would need too much memory.
            stack.drop_inactive_bodies();
            result
        };
        match self.look_up_answer(kind, stack) {
            Some((_, Lookup::Found { result, .. })) => result,
            Some((entries, Lookup::Missing(key))) => {
                let result = compute();
                entries.insert(key, &result);
                result
            }
            Some((_, Lookup::Uncacheable)) | None => compute(),
        }
    }

    /// Like [`Self::query`], but only the cache is asked.
    pub(crate) fn cached_answer<T: DeserializeOwned>(
        &self,
        kind: impl Hash,
        stack: &LazyStack,
    ) -> Option<T> {
        match self.look_up_answer(kind, stack)?.1 {
            Lookup::Found { result, .. } => Some(result),
            Lookup::Missing(_) | Lookup::Uncacheable => None,
        }
    }

    fn look_up_answer<'a, T: DeserializeOwned>(
        &'a self,
        kind: impl Hash,
        stack: &'a LazyStack,
    ) -> Option<(FileEntries<'a>, Lookup<T>)> {
        let cache = self.outputs.cache.as_deref()?;
        let entries = FileEntries { cache, stack };
        let lookup = entries.look_up(Digest::new((kind, stack.digest?)));
        // An edit of these files must still reach the stack.
        if let Lookup::Found { files, .. } = &lookup {
            stack.read_log.extend(files);
        }
        Some((entries, lookup))
    }

    /// Stands for all stacks, with the files that they have read so far. `None` if one of them cannot
    /// be cached.
    pub fn digest_all_stacks(&self) -> Option<Digest> {
        let cache = self.outputs.cache.as_deref()?;
        let stacks = self.stacks.iter_lazy().as_slice().par_iter();
        let digests = stacks
            .map(|stack| FileEntries { cache, stack }.add_contents(stack.digest?, &stack.read_log));
        Some(Digest::new(digests.collect::<Option<Vec<_>>>()?))
    }

    /// Saves the cache after the first checks.
    pub fn save_cache(&self, cache: &Cache) {
        for file in self.files.values() {
            file.store_syntax_errors(cache);
        }
        cache.save();
    }
}
