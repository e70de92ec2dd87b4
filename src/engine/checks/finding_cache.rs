//! Takes findings and fixes from the cache, so that their stacks need no plan.
//!
//! The findings of one stack depend only on that stack. Duplicates, overlaps and most fixes also depend
//! on its neighbours. Two stacks are neighbours if they share a duplicate or an overlap. Other fixes
//! and the verdicts of trials depend on all stacks. Other findings are not cached here. Settings,
//! `allow` comments and the clock apply afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, output_owners_digest};
use gantrycd_base::cache::{Cache, Digest, DigestBuilder};
use gantrycd_base::files::read_ignore_patterns;
use gantrycd_claims::{Conflict, Harm, SharedKey};
use gantrycd_inputs::project::{StackId, is_module_file};
use gantrycd_inputs::settings::Settings;
use rustc_hash::FxHashMap;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::findings::enabled_checks;
use super::{Check, CheckScope, Finding, Fix, FixData};

/// A key with more overlaps is not cached, because each of them would store all its victims.
const MAX_OVERLAPS: usize = 64;

/// The keys of findings and fixes in one snapshot. A key is `None` if its result cannot be cached.
pub struct FindingCache<'a> {
    cache: &'a Cache,
    snapshot: &'a Snapshot,
    /// The enabled checks, the symbolic links, and the files that git ignores. No fix edits those.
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
    pub fn new(cache: &'a Cache, snapshot: &'a Snapshot, editor: &Settings) -> Option<Self> {
        if snapshot.has_deleted_blocks() || snapshot.claims_elsewhere().is_some() {
            return None;
        }
        let settings = snapshot.merged_settings(editor);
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
            let broken = Vec::from_iter(snapshot.claims.broken_reads_of(stack.id));
            let inputs = stack.digest.zip(output_owners_digest(snapshot, stack.id));
            let digest = inputs.zip(parts).map(|it| {
                Digest::new((it, callers, broken, snapshot.claims.is_searched(stack.id)))
            });
            (stack.id, digest)
        });
        let directories = snapshot.editable_files().filter_map(|it| it.path.parent());
        let (links, ignored) = (
            BTreeMap::from_iter(&*snapshot.symlinks),
            read_ignore_patterns(directories),
        );
        Some(Self {
            cache,
            snapshot,
            workspace: Digest::new((codes, links, ignored)),
            realms: Digest::new(Vec::from_iter(snapshot.realms().keys())),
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
        if let SharedKey::Overlap(key) = key
            && self.snapshot.claims.overlaps_of_key(*key).len() > MAX_OVERLAPS
        {
            return None;
        }
        let (conflict, stacks) = self.shared.get(key)?;
        let stacks = self.stacks_digest(stacks)?;
        Some(Digest::new(("shared", self.workspace, conflict, stacks)))
    }

    /// The key of the [local fixes](has_local_fixes) of some findings in one file.
    pub(super) fn local_fixes_key(&self, path: &Path, findings: &[&Finding]) -> Option<Digest> {
        let file = self.snapshot.file(path).filter(|_| !findings.is_empty())?;
        let stacks = self.stacks_digest(&self.snapshot.stacks_affected_by(path))?;
        let mut builder = DigestBuilder::default();
        builder.add(("fixes", self.workspace, self.realms, file.digest(), stacks));
        for &finding in findings {
            builder.add(digest_without_parties(finding)?);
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

    /// The key of the fixes that are not local.
    pub(super) fn other_fixes_key(&self, findings: &[&Finding]) -> Option<Digest> {
        let mut builder = self.start_key_for_all_stacks("other fixes")?;
        for finding in findings {
            let file = self.snapshot.file(&finding.location.path);
            builder.add((digest_without_parties(finding)?, file.map(|it| it.digest())));
        }
        Some(builder.build())
    }

    /// The key of the verdicts of some fixes.
    pub(super) fn trials_key(&self, fixes: &[&Fix]) -> Option<Digest> {
        let mut builder = self.start_key_for_all_stacks("trials")?;
        for fix in fixes {
            builder.add(postcard::to_allocvec(fix).ok()?);
            for edit in &fix.edits {
                builder.add(self.snapshot.file(&edit.location.path)?.digest());
            }
        }
        Some(builder.build())
    }

    /// For a result that can involve any stack.
    fn start_key_for_all_stacks(&self, kind: &str) -> Option<DigestBuilder> {
        // An older revision decides which objects move.
        if self.snapshot.revision.is_some() {
            return None;
        }
        let mut builder = DigestBuilder::default();
        builder.add((kind, self.workspace, self.snapshot.digest_all_stacks()?));
        Some(builder)
    }

    fn stacks_digest(&self, stacks: &BTreeSet<StackId>) -> Option<Digest> {
        let mut builder = DigestBuilder::default();
        for stack in stacks {
            builder.add((*self.neighbourhoods.get(stack)?)?);
        }
        Some(builder.build())
    }
}

/// A conflict can have thousands of parties. The digests of their stacks must stand for them.
fn digest_without_parties(finding: &Finding) -> Option<Digest> {
    let mut own = finding.clone();
    let conflict = own.conflict.take();
    let conflict = conflict
        .as_ref()
        .map(|it| (&it.subject, it.harm, it.timing));
    Some(Digest::new((conflict, postcard::to_allocvec(&own).ok()?)))
}

/// Whether the fixes of a finding depend only on its file, the stacks of that file, and their
/// neighbours.
pub(super) fn has_local_fixes(finding: &Finding) -> bool {
    let Some(conflict) = &finding.conflict else {
        // A realm that comes from elsewhere can be corrected in a module of further stacks.
        if finding.fix_data == FixData::PassedRealm {
            return false;
        }
        let scope = Check::by_code(finding.code).map(|check| &check.scope);
        return match scope {
            Some(CheckScope::Stack(_) | CheckScope::StackOrFile(..)) => true,
            Some(CheckScope::File(_)) => is_module_file(&finding.location.path),
            _ => false,
        };
    };
    // The fix that restores a name plans all stacks that use the edited literal.
    match conflict.overlap_use() {
        Some(used) => !used.is_removal(),
        None => conflict.duplicate_key().is_some() && !conflict.harm.is_some_and(Harm::is_loss),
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

/// Like [`cached`], for a result that may read further files. It is not stored if it does.
pub(super) fn cached_if_key_stays<T: Serialize + DeserializeOwned>(
    cache: Option<&FindingCache>,
    key: impl Fn(&FindingCache) -> Option<Digest>,
    compute: impl FnOnce() -> T,
) -> T {
    let Some((keys, first_key)) = cache.and_then(|it| Some((it, key(it)?))) else {
        return compute();
    };
    keys.cache.get(first_key).unwrap_or_else(|| {
        let result = compute();
        if key(keys) == Some(first_key) {
            keys.cache.insert(first_key, &result);
        }
        result
    })
}
