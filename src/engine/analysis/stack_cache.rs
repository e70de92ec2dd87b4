//! Takes the facts of unchanged stacks from the cache, so that these stacks need no plan.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dashmap::DashMap;
use rayon::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::base::cache::{Cache, Digest};
use crate::base::files::{self, FileStamp, FileVersion, ReadLog, normalize};
use crate::base::limits::Limit;
use crate::base::text::Source;
use crate::engine::claims::StackFacts;
use crate::engine::plan::{LazyStack, PinnedFiles, Stack, StackOutline};
use crate::identity::IdentityRegistry;
use crate::inputs::project::{StackInput, StateAddress, Workspace};

use super::Snapshot;
use super::file_entries::{FileEntries, Lookup};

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
    /// The files that cached stacks have read, by their content. Many stacks can read one file.
    contents: DashMap<Digest, Arc<[u8]>>,
    sources: DashMap<Arc<[u8]>, Source>,
}

/// The outline and the facts, and the files in which findings can be located.
type CachedStack = (StackOutline, StackFacts, Vec<PathBuf>);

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
            contents: DashMap::new(),
            sources: DashMap::new(),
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
        let lookup = to_key(&listed).map(|key| self.entries(&input).look_up::<CachedStack>(key));
        let free_key = match lookup {
            Some(Lookup::Found {
                result: (outline, facts, data_paths),
                key,
                files,
            }) => {
                if let Some(pinned) = self.pin_files(&input, &files, &data_paths) {
                    input.readable_states = states.select(&listed);
                    input.read_log.extend(&files);
                    let stack = LazyStack::deferred(
                        input,
                        (outline, key),
                        self.registry,
                        toolchain,
                        pinned,
                    );
                    return AnalysedStack { stack, facts };
                }
                // Its plan cannot wait, but the digest still finds its findings.
                let stack = plan(input);
                return AnalysedStack::new(
                    stack,
                    self.registry,
                    files.is_unchanged().then_some(key),
                );
            }
            Some(Lookup::Missing(key)) => Some(key),
            Some(Lookup::Uncacheable) | None => None,
        };

        let stack = plan(input);
        let read = stack.read_states();
        let key = if read == listed {
            free_key
        } else {
            to_key(&read)
        };
        let digest = key.and_then(|key| self.entries(&stack).add_contents(key, &stack.read_log));
        let analysed = AnalysedStack::new(stack, self.registry, digest);
        if let Some(key) = key {
            if listed.is_empty() && !read.is_empty() {
                self.cache.insert(list_key, &read);
            }
            let (stack, facts) = (&analysed.stack, &analysed.facts);
            let data_files = stack.data_files().into_iter().flatten();
            let data_paths = Vec::from_iter(data_files.map(|(path, _)| &**path));
            self.entries(stack)
                .insert(key, &(&stack.outline, facts, data_paths));
        }
        analysed
    }

    fn entries<'s>(&'s self, stack: &'s StackInput) -> FileEntries<'s> {
        FileEntries {
            cache: self.cache,
            stack,
        }
    }

    /// Keeps the files of a cached stack, because they could change before its plan. `None` if it has
    /// listed a directory, or if a file has changed already.
    fn pin_files(
        &self,
        stack: &StackInput,
        files: &ReadLog,
        data_paths: &[PathBuf],
    ) -> Option<PinnedFiles> {
        let mut pinned = PinnedFiles::default();
        let mut contents = BTreeMap::new();
        let boundary = LazyCell::new(|| stack.file_boundary());
        for (path, stamp) in files.stamps() {
            let version = match stamp {
                _ if !boundary.contains(&path, &stack.overlay) => continue,
                Some(stamp) => FileVersion::Content(self.read_content(&path, stamp)?),
                None => FileVersion::Missing,
            };
            contents.insert(normalize(&path), version);
        }
        for path in data_paths {
            let of_unit = stack
                .unit
                .as_ref()
                .and_then(|it| it.data_files.get(&**path));
            let source = match (of_unit, contents.get(path)) {
                (Some(source), _) => source.clone(),
                (None, Some(FileVersion::Content(bytes))) => self.decode(bytes)?,
                (None, _) => return None,
            };
            pinned.data_files.insert(path.as_path().into(), source);
        }
        if !contents.is_empty() {
            pinned.overlay = Some(stack.overlay.with_versions(contents));
        }
        Some(pinned)
    }

    /// The bytes that the digest of the file stands for.
    fn read_content(&self, path: &Path, stamp: FileStamp) -> Option<Arc<[u8]>> {
        let digest = self.cache.content_digest(path, stamp)?;
        if let Some(known) = self.contents.get(&digest) {
            return Some(known.clone());
        }
        if !Limit::FileSize.allows(usize::try_from(stamp.length).ok()?) {
            return None;
        }
        let bytes = files::read(path)
            .ok()
            .filter(|it| Digest::new(it) == digest)?;
        Some(self.contents.entry(digest).or_insert(bytes.into()).clone())
    }

    fn decode(&self, bytes: &Arc<[u8]>) -> Option<Source> {
        let text = str::from_utf8(bytes).ok()?;
        let source = self
            .sources
            .entry(bytes.clone())
            .or_insert_with(|| Source::new(text));
        Some(source.clone())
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
    pub(super) fn cached_answer<T: DeserializeOwned>(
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
