//! Takes the facts of unchanged stacks from the cache, so that these stacks need no plan.
//!
//! An entry fits while the code, the variables and the state of its stack stay the same, and so do
//! the outputs that the stack reads with `terraform_remote_state`.
//!
//! Only an evaluation shows which files a function such as `file` reads. So one entry lists them,
//! and their contents lead to the result. A cached stack keeps these contents for its later plan.
//! The findings between stacks are not cached.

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

/// A stack with new inputs.
pub(crate) struct AnalysedStack {
    pub(crate) stack: LazyStack,
    pub(crate) facts: StackFacts,
}

impl AnalysedStack {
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

/// The outline and the facts, and the files in which findings can be located.
type CachedStack = (StackOutline, StackFacts, Vec<PathBuf>);

/// The states of other stacks that a stack reads. Only a plan shows which states a stack reads. So
/// one entry lists them, and the key of the results includes them.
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
    /// Opens the cache of a workspace for its stacks. Returns `None` if the workspace has no cache.
    pub(crate) fn new(workspace: &'a Workspace, snapshot: &'a Snapshot) -> Option<Self> {
        let cache = workspace.cache.as_deref()?;
        Some(Self {
            cache,
            settings: workspace.settings_digest(),
            registry: &snapshot.registry,
            files: FilePinner::new(cache),
        })
    }

    /// Gives a stack its summary. That reads further files than a plan does, so it has its own
    /// entry.
    pub(crate) fn summarize(&self, stack: &mut LazyStack) {
        let lookup = stack
            .digest
            .map(|it| self.entries(stack).look_up(Digest::new(("summary", it))));
        let (summary, digest) = match lookup {
            Some(Lookup::Found { result, key, files }) => {
                // An edit of these files must still reach the stack.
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

    /// Takes a stack and its facts from the cache. Calls `plan` only if the cache does not have the
    /// stack.
    pub(crate) fn analyse(
        &self,
        mut input: StackInput,
        plan: impl FnOnce(StackInput) -> Stack,
    ) -> AnalysedStack {
        let Some(inputs) = input.digest(self.cache) else {
            return AnalysedStack::new(plan(input), self.registry, None);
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
            // Its plan cannot wait, but the digest still finds its findings.
            let stack = plan(input);
            return AnalysedStack::new(stack, self.registry, files.is_unchanged().then_some(key));
        };
        input.readable_states = states.readable.select(&states.listed);
        input.read_log.extend(&files);
        let stack = LazyStack::deferred(input, (outline, key), self.registry, toolchain, pinned);
        AnalysedStack { stack, facts }
    }

    /// Stores the outline and the facts of a planned stack. `free_key` is the key for a stack that
    /// has read the listed states.
    fn store(&self, stack: Stack, states: &StateList, free_key: Option<Digest>) -> AnalysedStack {
        let read = stack.read_states.clone();
        let key = if *read == *states.listed {
            free_key
        } else {
            states.result_key(&read)
        };
        let Some(key) = key else {
            return AnalysedStack::new(stack, self.registry, None);
        };
        if states.listed.is_empty() && !read.is_empty() {
            self.cache.insert(states.key, &read);
        }
        let mut analysed = AnalysedStack::new(stack, self.registry, None);
        let AnalysedStack { stack, facts } = &mut analysed;
        let data_files = stack.data_files().into_iter().flatten();
        let data_paths: Vec<_> = data_files.map(|(path, _)| &**path).collect();
        let entry = (&stack.outline, facts, data_paths);
        stack.digest = self.entries(stack).insert(key, &entry);
        analysed
    }

    fn entries<'s>(&'s self, stack: &'s StackInput) -> FileEntries<'s> {
        FileEntries {
            cache: self.cache,
            stack,
        }
    }
}
