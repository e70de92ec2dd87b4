//! Caches each stack's analysis between runs, so that an unchanged stack needn't be planned again.
//! (Planning is our own prediction of the next apply, and doesn't run Terraform.)
//!
//! An entry holds the stack's facts, which the cross-stack checks compare, but not the findings of
//! those checks. It stays valid as long as the stack's code, variables and state are unchanged,
//! along with the outputs it reads through `terraform_remote_state`.
//!
//! Only evaluation reveals which files a function such as `file` reads, so a lookup has two steps:
//! one entry lists the files, and their contents form part of the result's key. A stack loaded from
//! the cache keeps those contents in memory in case it has to be planned later.

use std::path::PathBuf;
use std::sync::Arc;

use gantrycd_base::cache::{Cache, Digest};
use gantrycd_claims::StackFacts;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{ReadableStates, StackInput, StateAddress, Workspace};
use gantrycd_plan::{LazyStack, Stack, StackOutline, StackSummary};

use super::file_entries::{FileEntries, Lookup};
use super::pinned_files::FilePinner;
use crate::snapshot::Snapshot;

/// A stack that was just planned or loaded from the cache, together with the facts that the
/// cross-stack checks need.
pub(crate) struct AnalyzedStack {
    pub(crate) stack: LazyStack,
    pub(crate) facts: StackFacts,
}

impl AnalyzedStack {
    pub(crate) fn new(stack: Stack, registry: &IdentityRegistry, digest: Option<Digest>) -> Self {
        Self {
            facts: StackFacts::new(&stack),
            stack: LazyStack::planned(stack, registry, digest),
        }
    }
}

pub(crate) struct StackCache<'a> {
    cache: &'a Cache,
    settings: Digest,
    registry: &'a Arc<IdentityRegistry>,
    files: FilePinner<'a>,
}

/// A cache entry: the stack's outline and facts, plus the paths of its data files, which findings
/// can point into.
type CachedStack = (StackOutline, StackFacts, Vec<PathBuf>);

/// The upstream states that a stack reads. Only planning reveals which these are, so they are
/// listed in a cache entry of their own, and a digest of them goes into the result's key.
struct StateList {
    key: Digest,
    listed: Box<[StateAddress]>,
    readable: ReadableStates,
}

impl StateList {
    fn result_key(&self, read: &[StateAddress]) -> Option<Digest> {
        Some(Digest::new((self.key, self.readable.digest(read)?)))
    }
}

impl<'a> StackCache<'a> {
    /// Opens a workspace's cache for looking up stacks. Returns `None` if the workspace has no
    /// cache.
    pub(crate) fn new(workspace: &'a Workspace, snapshot: &'a Snapshot) -> Option<Self> {
        let cache = workspace.cache.as_deref()?;
        Some(Self {
            cache,
            settings: workspace.settings_digest(),
            registry: &snapshot.registry,
            files: FilePinner::new(cache),
        })
    }

    /// Sets a stack's summary, loading it from the cache if possible. The summary has a separate
    /// entry because computing it can read files that planning doesn't.
    pub(crate) fn summarize(&self, stack: &mut LazyStack) {
        let lookup = stack
            .digest
            .map(|it| self.entries(stack).look_up(Digest::new(("summary", it))));
        let (summary, digest) = match lookup {
            Some(Lookup::Found { result, key, files }) => {
                // Record these files as read, so that editing one still invalidates the stack.
                stack.read_log.extend(&files);
                (result, Some(key))
            }
            Some(Lookup::Missing(key)) => {
                let summary = StackSummary::new(stack);
                let digest = self.entries(stack).insert(key, &summary);
                (summary, digest)
            }
            Some(Lookup::Uncacheable) | None => (StackSummary::new(stack), None),
        };
        stack.set_summary(summary);
        stack.set_digest(digest);
    }

    /// Loads a stack and its facts from the cache. Calls `plan` on a cache miss, or if the files
    /// that the stack read can't be pinned in memory for planning it later.
    pub(crate) fn analyze(
        &self,
        mut input: StackInput,
        plan: impl FnOnce(StackInput) -> Stack,
    ) -> AnalyzedStack {
        let Some(inputs) = input.digest(self.cache) else {
            return AnalyzedStack::new(plan(input), self.registry, None);
        };
        let toolchain = input.read_toolchain();
        let list_key = Digest::new(("stack", self.settings, inputs, &toolchain));
        let states = StateList {
            key: list_key,
            listed: self.cache.get(list_key).unwrap_or_default(),
            readable: input.readable_states.clone(),
        };
        let key = states.result_key(&states.listed);
        let lookup = key.map(|key| self.entries(&input).look_up::<CachedStack>(key));
        let (result, key, files) = match lookup {
            Some(Lookup::Found { result, key, files }) => (result, key, files),
            Some(Lookup::Missing(key)) => return self.store(plan(input), &states, Some(key)),
            Some(Lookup::Uncacheable) | None => return self.store(plan(input), &states, None),
        };
        let (outline, facts, data_paths) = result;
        let Some(pinned) = self.files.pin(&input, &files, &data_paths) else {
            // Without pinned files, planning can't be deferred. If the files are unchanged, the
            // digest can still be used to look up the stack's cached findings.
            let stack = plan(input);
            return AnalyzedStack::new(stack, self.registry, files.is_unchanged().then_some(key));
        };
        input.readable_states = states.readable.select(&states.listed);
        input.read_log.extend(&files);
        let stack = LazyStack::deferred(input, (outline, key), self.registry, toolchain, pinned);
        AnalyzedStack { stack, facts }
    }

    /// Caches the outline and facts of a freshly planned stack. `free_key` is the key that the
    /// lookup missed, which is only used if the stack read exactly the states listed in `states`.
    fn store(&self, stack: Stack, states: &StateList, free_key: Option<Digest>) -> AnalyzedStack {
        let read = stack.read_states.clone();
        let key = if *read == *states.listed {
            free_key
        } else {
            states.result_key(&read)
        };
        let Some(key) = key else {
            return AnalyzedStack::new(stack, self.registry, None);
        };
        if states.listed.is_empty() && !read.is_empty() {
            self.cache.insert(states.key, &read);
        }
        let mut analyzed = AnalyzedStack::new(stack, self.registry, None);
        let AnalyzedStack { stack, facts } = &mut analyzed;
        let data_files = stack.data_files().into_iter().flatten();
        let data_paths: Vec<_> = data_files.map(|(path, _)| &**path).collect();
        let entry = (&stack.outline, facts, data_paths);
        stack.digest = self.entries(stack).insert(key, &entry);
        analyzed
    }

    fn entries<'s>(&'s self, stack: &'s StackInput) -> FileEntries<'s> {
        FileEntries {
            cache: self.cache,
            stack,
        }
    }
}
