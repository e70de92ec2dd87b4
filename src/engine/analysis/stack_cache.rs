//! Takes the facts of unchanged stacks from the cache, so that these stacks need no plan.

use std::hash::Hash;
use std::sync::Arc;

use rayon::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::base::cache::{Cache, Digest};
use crate::engine::claims::StackFacts;
use crate::engine::plan::{LazyStack, Stack, StackOutline};
use crate::identity::IdentityRegistry;
use crate::inputs::project::{StackInput, StateAddress, Workspace};

use super::Snapshot;

/// A stack with new inputs.
pub(super) struct AnalysedStack {
    pub(super) stack: LazyStack,
    pub(super) facts: StackFacts,
}

impl AnalysedStack {
    pub(super) fn new(stack: Stack, registry: &IdentityRegistry, digest: Option<Digest>) -> Self {
        Self {
            facts: StackFacts::new(&stack),
            stack: LazyStack::planned(stack, registry, digest),
        }
    }
}

pub(super) struct StackCache<'a> {
    cache: &'a Cache,
    settings: Digest,
    registry: &'a Arc<IdentityRegistry>,
}

impl<'a> StackCache<'a> {
    /// `None` if no stack can be cached.
    pub(super) fn new(workspace: &'a Workspace, snapshot: &'a Snapshot) -> Option<Self> {
        let cache = workspace.cache.as_deref()?;
        let files = Vec::from_iter(snapshot.files.values());
        files
            .into_par_iter()
            .for_each(|file| file.restore_syntax_errors(cache));
        Some(Self {
            cache,
            settings: workspace.settings_digest(),
            registry: &snapshot.registry,
        })
    }

    /// Calls `plan` only if the cache does not have the stack.
    pub(super) fn analyse(
        &self,
        mut input: StackInput,
        plan: impl FnOnce(StackInput) -> Stack,
    ) -> AnalysedStack {
        let Some(inputs) = input.digest(self.cache) else {
            return AnalysedStack::new(plan(input), self.registry, None);
        };
        let toolchain = input.read_toolchain();
        // Only a plan shows which states a stack reads. So one entry lists them, and the key of the
        // results includes them.
        let list_key = Digest::new(("stack", self.settings, inputs, &toolchain));
        let states = input.readable_states.clone();
        let to_key = |read: &[StateAddress]| Some(Digest::new((list_key, states.digest(read)?)));
        let listed: Box<[StateAddress]> = self.cache.get(list_key).unwrap_or_default();
        if let Some(key) = to_key(&listed)
            && let Some((outline, facts)) = self.cache.get::<(StackOutline, StackFacts)>(key)
        {
            input.readable_states = states.select(&listed);
            let stack = LazyStack::deferred(input, (outline, key), self.registry, toolchain);
            return AnalysedStack { stack, facts };
        }
        let stack = plan(input);
        let read = stack.read_states();
        let Some(key) = to_key(&read) else {
            return AnalysedStack::new(stack, self.registry, None);
        };
        let files = stack.read_log.stamps();
        if !files.is_empty() {
            // This stack reads files, which could change before a deferred plan. So each run plans it.
            let boundary = stack.file_boundary();
            let contents = files.iter().map(|(path, stamp)| match stamp {
                // The cache must not get the hash of a file that no function may read.
                Some(_) if !boundary.contains(path, &stack.overlay) => None,
                Some(stamp) => Some((path, Some(self.cache.content_digest(path, *stamp)?))),
                None => Some((path, None)),
            });
            let digest = contents
                .collect::<Option<Vec<_>>>()
                .map(|contents| Digest::new((key, contents)));
            return AnalysedStack::new(stack, self.registry, digest);
        }
        if listed.is_empty() && !read.is_empty() {
            self.cache.insert(list_key, &read);
        }
        let analysed = AnalysedStack::new(stack, self.registry, Some(key));
        self.cache
            .insert(key, &(&analysed.stack.outline, &analysed.facts));
        analysed
    }
}

impl Snapshot {
    /// Answers a query that depends only on a stack, from the cache if possible.
    pub(super) fn query<T: Serialize + DeserializeOwned>(
        &self,
        kind: impl Hash,
        stack: &LazyStack,
        compute: impl FnOnce() -> T,
    ) -> T {
        let Some((cache, key)) = self.locate_answer(kind, stack) else {
            return compute();
        };
        cache.get(key).unwrap_or_else(|| {
            let result = compute();
            if !stack.has_read_further_files() {
                cache.insert(key, &result);
            }
            result
        })
    }

    /// Like [`Self::query`], but only the cache is asked.
    pub(super) fn cached_answer<T: DeserializeOwned>(
        &self,
        kind: impl Hash,
        stack: &LazyStack,
    ) -> Option<T> {
        let (cache, key) = self.locate_answer(kind, stack)?;
        cache.get(key)
    }

    fn locate_answer(&self, kind: impl Hash, stack: &LazyStack) -> Option<(&Cache, Digest)> {
        let cache = self.outputs.cache.as_deref()?;
        Some((cache, Digest::new((kind, stack.digest?))))
    }

    /// Saves the cache after the first checks.
    pub(crate) fn save_cache(&self, cache: &Cache) {
        for file in self.files.values() {
            file.store_syntax_errors(cache);
        }
        cache.save();
    }
}

impl LazyStack {
    /// `None` if a result that depends on this stack must not be cached.
    pub(super) fn cacheable_digest(&self) -> Option<Digest> {
        if self.has_read_further_files() {
            None
        } else {
            self.digest
        }
    }
}
