//! Takes findings from the cache, so that their stacks need no plan.
//!
//! The findings of one stack depend only on that stack. Duplicates and overlaps also depend on its
//! neighbours. Two stacks are neighbours if they share a duplicate or an overlap. Other findings are not
//! cached here. Settings, `allow` comments and the clock apply afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, output_owners_digest};
use gantrycd_base::cache::{Cache, Digest, DigestBuilder};
use gantrycd_base::files::read_ignore_patterns;
use gantrycd_base::text::writes_for_editor;
use gantrycd_claims::{Conflict, SharedKey};
use gantrycd_inputs::project::StackId;
use rustc_hash::FxHashMap;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{Check, Finding};

/// A key with more overlaps is not cached, because each of them would store all its victims.
const MAX_OVERLAPS: usize = 64;

#[derive(Clone)]
pub(super) struct FindingCache {
    cache: Arc<Cache>,
    /// The enabled checks, the symbolic links, and the files that git ignores. No fix edits those, and
    /// the help of a finding can depend on its fix.
    workspace: Digest,
}

impl FindingCache {
    /// `None` if no finding can be cached.
    pub(super) fn new(snapshot: &Snapshot, checks: &[&Check]) -> Option<Self> {
        let cache = snapshot.cache.clone()?;
        let codes = Vec::from_iter(checks.iter().map(|check| check.code));
        let directories = snapshot.editable_files().filter_map(|it| it.path.parent());
        let links = BTreeMap::from_iter(&*snapshot.symlinks);
        Some(Self {
            cache,
            workspace: Digest::new((codes, links, read_ignore_patterns(directories))),
        })
    }
}

/// The cached result, or else the computed one. The key is `None` if the result cannot be cached.
pub(super) fn cached<T: Serialize + DeserializeOwned>(
    cache: Option<&FindingCache>,
    key: Option<Digest>,
    compute: impl FnOnce() -> T,
) -> T {
    match cache.zip(key) {
        Some((FindingCache { cache, workspace }, key)) => {
            cache.get_or_insert(Digest::new((workspace, key)), compute)
        }
        None => compute(),
    }
}

pub(super) fn stack_key(snapshot: &Snapshot, stack: StackId) -> Option<Digest> {
    let digest = snapshot.stacks.get_lazy(stack)?.digest?;
    // Unsaved edits move the finding about a deleted block.
    (!snapshot.has_deleted_blocks()).then_some(digest)
}

/// The keys of the findings about duplicates and overlaps in one snapshot.
pub(super) struct SharedKeys<'a> {
    snapshot: &'a Snapshot,
    /// Each duplicate and overlap: its own digest, and its stacks.
    shared: FxHashMap<SharedKey, (Digest, BTreeSet<StackId>)>,
    /// The digest of each stack together with its neighbours, and with the owners of its outputs.
    neighbourhoods: FxHashMap<StackId, Option<Digest>>,
}

impl<'a> SharedKeys<'a> {
    /// `None` if none of these findings can be cached.
    pub(super) fn new(snapshot: &'a Snapshot) -> Option<Self> {
        if snapshot.cache.is_none()
            || snapshot.has_deleted_blocks()
            || snapshot.claims_elsewhere().is_some()
            || snapshot.revision.is_some()
        {
            return None;
        }
        let mut parts: FxHashMap<StackId, Vec<Option<Digest>>> = FxHashMap::default();
        let mut shared = FxHashMap::default();
        for (key, digest, stacks) in snapshot.claims.digests() {
            let members = stacks
                .iter()
                .map(|id| snapshot.stacks.get_lazy(*id)?.digest);
            let members: Option<Vec<_>> = members.collect();
            let part = members.map(|members| Digest::new((digest, members, writes_for_editor())));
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
            let broken = Vec::from_iter(snapshot.claims.broken_reads_of(stack.id));
            let inputs = stack.digest.zip(output_owners_digest(snapshot, stack.id));
            let digest = inputs.zip(parts).map(|it| {
                Digest::new((it, callers, broken, snapshot.claims.is_searched(stack.id)))
            });
            (stack.id, digest)
        });
        Some(Self {
            snapshot,
            neighbourhoods: neighbourhoods.collect(),
            shared,
        })
    }

    pub(super) fn find(&self, key: &SharedKey) -> Option<Digest> {
        // Any stack can have the id of a removed object in an argument.
        let removed = &self.snapshot.claims.removed_objects;
        if key.object().is_some_and(|object| removed.contains(object)) {
            return None;
        }
        if let SharedKey::Overlap(key) = key
            && self.snapshot.claims.overlaps_of_key(*key).len() > MAX_OVERLAPS
        {
            return None;
        }
        let (conflict, stacks) = self.shared.get(key)?;
        let stacks = self.stacks_digest(stacks)?;
        Some(Digest::new((conflict, stacks)))
    }

    fn stacks_digest(&self, stacks: &BTreeSet<StackId>) -> Option<Digest> {
        let mut builder = DigestBuilder::default();
        for stack in stacks {
            builder.add((*self.neighbourhoods.get(stack)?)?);
        }
        Some(builder.build())
    }
}

/// The findings about one object or key, as the cache stores them. Many can have one conflict.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct PackedFindings {
    conflicts: Vec<Arc<Conflict>>,
    /// Each has the position of its conflict in place of the conflict.
    findings: Vec<(Finding, Option<usize>)>,
}

impl PackedFindings {
    pub(super) fn new(findings: impl Iterator<Item = Finding>) -> Self {
        let mut packed = Self::default();
        for mut finding in findings {
            let position = finding.conflict.take().map(|conflict| {
                if packed.conflicts.last() != Some(&conflict) {
                    packed.conflicts.push(conflict);
                }
                packed.conflicts.len() - 1
            });
            packed.findings.push((finding, position));
        }
        packed
    }

    pub(super) fn unpack(self) -> Vec<Finding> {
        let findings = self
            .findings
            .into_iter()
            .map(|(finding, position)| Finding {
                conflict: position.map(|position| self.conflicts[position].clone()),
                ..finding
            });
        findings.collect()
    }
}
