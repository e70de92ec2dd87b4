//! Takes findings and fixes from the cache, so that their stacks need no plan.
//!
//! The findings of one stack depend only on that stack. Fixes, duplicates and overlaps also depend
//! on its neighbours. Two stacks are neighbours if they share a duplicate or an overlap. Other
//! findings are not cached. Settings, `allow` comments and the clock apply afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use rustc_hash::FxHashMap;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::base::cache::{Cache, Digest, DigestBuilder};
use crate::engine::analysis::Snapshot;
use crate::engine::claims::{Harm, SharedKey};
use crate::inputs::project::StackId;
use crate::inputs::settings::Settings;

use super::findings::enabled_checks;
use super::{Check, CheckScope, Finding};

/// The keys of findings and fixes in one snapshot. A key is `None` if its result cannot be cached.
pub(crate) struct FindingCache<'a> {
    cache: &'a Cache,
    snapshot: &'a Snapshot,
    /// The enabled checks, and the symbolic links.
    workspace: Digest,
    /// The realms of all stacks. Fixes suggest them.
    realms: Digest,
    /// Each duplicate and overlap: its own digest, and its stacks.
    shared: FxHashMap<SharedKey, (Digest, BTreeSet<StackId>)>,
    /// The digest of each stack together with its neighbours, and with the owners of its outputs.
    neighbourhoods: FxHashMap<StackId, Option<Digest>>,
}

impl<'a> FindingCache<'a> {
    /// `editor` are the settings of an editor. `None` if no finding can be cached.
    pub(crate) fn new(cache: &'a Cache, snapshot: &'a Snapshot, editor: &Settings) -> Option<Self> {
        if snapshot.has_deleted_blocks() || snapshot.claims_elsewhere().is_some() {
            return None;
        }
        let settings = Settings::merged(snapshot, editor);
        let codes = Vec::from_iter(enabled_checks(&settings).map(|check| check.code));
        let mut parts: FxHashMap<StackId, Vec<Option<Digest>>> = FxHashMap::default();
        let mut shared = FxHashMap::default();
        for (key, digest, stacks) in snapshot.claims.digests() {
            let members = stacks
                .iter()
                .map(|id| snapshot.stacks.get_lazy(*id)?.digest);
            let members: Option<Vec<_>> = members.collect();
            let part = members.map(|members| Digest::new((digest, members)));
            for stack in &stacks {
                parts.entry(*stack).or_default().push(part);
            }
            shared.insert(key, (digest, stacks));
        }
        let neighbourhoods = snapshot.stacks.iter_lazy().map(|stack| {
            let parts = parts.remove(&stack.id).unwrap_or_default();
            let parts: Option<Vec<_>> = parts.into_iter().collect();
            let callers = stack
                .module()
                .map(|it| snapshot.nodes_of_directory(&it.directory).len());
            let inputs = stack.digest.zip(snapshot.output_owners_digest(stack.id));
            let digest = inputs.zip(parts).map(|it| Digest::new((it, callers)));
            (stack.id, digest)
        });
        Some(Self {
            cache,
            snapshot,
            workspace: Digest::new((codes, BTreeMap::from_iter(&*snapshot.symlinks))),
            realms: Digest::new(Vec::from_iter(snapshot.realms().into_keys())),
            neighbourhoods: neighbourhoods.collect(),
            shared,
        })
    }

    pub(super) fn stack_key(&self, stack: StackId) -> Option<Digest> {
        let stack = self.snapshot.stacks.lazy(stack).digest?;
        Some(Digest::new(("findings", self.workspace, stack)))
    }

    pub(super) fn shared_key(&self, key: &SharedKey) -> Option<Digest> {
        // Any stack can have the id of a removed object in an argument.
        let removed = &self.snapshot.claims.removed_objects;
        if key.object().is_some_and(|object| removed.contains(object)) {
            return None;
        }
        let (conflict, stacks) = self.shared.get(key)?;
        let stacks = self.stacks_digest(stacks)?;
        Some(Digest::new(("shared", self.workspace, conflict, stacks)))
    }

    /// Stands for a file, and for the stacks that use it.
    pub(super) fn file_digest(&self, path: &Path) -> Option<Digest> {
        let file = self.snapshot.file(path)?.digest();
        let stacks = self.stacks_digest(&self.snapshot.stacks_affected_by(path))?;
        Some(Digest::new((file, stacks)))
    }

    /// The key of the fixes of some findings. `file` is the [`Self::file_digest`] of their location.
    pub(super) fn fixes_key(&self, file: Digest, findings: &[Finding]) -> Option<Digest> {
        let mut builder = DigestBuilder::default();
        builder.add(("fixes", self.workspace, self.realms, file));
        for finding in findings {
            let scope = &Check::by_code(finding.code)?.scope;
            let conflict = finding.conflict.as_ref();
            if !matches!(scope, CheckScope::Stack(_) | CheckScope::StackOrFile(..))
                && finding.object().is_none()
                && conflict.is_none_or(|it| it.relation().is_none())
            {
                return None;
            }
            // The fix that restores a name plans all stacks that use the edited literal.
            let is_removal = conflict.is_some_and(|it| match it.overlap_use() {
                Some(used) => used.is_removal(),
                None => it.harm.is_some_and(Harm::is_loss),
            });
            if is_removal {
                return None;
            }
            builder.add(postcard::to_allocvec(finding).ok()?);
            if let Some(stack) = finding.stack() {
                builder.add((*self.neighbourhoods.get(&stack)?)?);
            }
            for related in &finding.related {
                let file = self.snapshot.file(&related.location.path);
                builder.add(file.map(|it| (it.digest(), self.snapshot.nodes_of_file(it).len())));
            }
        }
        Some(builder.build())
    }

    fn stacks_digest(&self, stacks: &BTreeSet<StackId>) -> Option<Digest> {
        let mut builder = DigestBuilder::default();
        for stack in stacks {
            builder.add((*self.neighbourhoods.get(stack)?)?);
        }
        Some(builder.build())
    }
}

/// The cached result, or else the computed one.
pub(super) fn cached<T: Serialize + DeserializeOwned>(
    cache: Option<&FindingCache>,
    key: impl FnOnce(&FindingCache) -> Option<Digest>,
    compute: impl FnOnce() -> T,
) -> T {
    match cache.and_then(|it| Some((it.cache, key(it)?))) {
        Some((cache, key)) => cache.get_or_insert(key, compute),
        None => compute(),
    }
}
