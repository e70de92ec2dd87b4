//! Stores findings by file and by source, so that they can be updated incrementally after an edit.
//!
//! A *source* is whatever was checked to produce a finding, such as one file or one object that
//! several stacks share. When a source is checked again, its new findings replace its old ones in
//! every file. For example, renaming a new bucket in one stack also removes the duplicate finding
//! from the other stack's file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::SharedKey;
use imbl::OrdMap;
use rayon::prelude::*;
use rustc_hash::{FxHashMap, FxHashSet};

use super::allow::{is_accepted, may_be_accepted_elsewhere};
use super::shared_state_losses::SharedStateLosses;
use crate::model::Finding;
use crate::model::stack_findings::FindingKey;
use crate::rules::tags::declaration_does_not_reach::drop_notes_at_duplicates;

/// The part of the workspace that was checked to produce a finding.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum FindingSource {
    /// A single file.
    File(Arc<Path>),
    /// All the stacks that report a finding with this key, whose reports are merged.
    Stacks(FindingKey),
    /// The resources and stacks that use one shared object or state.
    Shared(SharedKey),
    /// The workspace as a whole.
    Workspace,
}

/// Maps each file to the findings that are located or may be caused there, sorted by location.
/// Cheap to clone.
#[derive(Clone, Default)]
pub struct FindingsByFile(OrdMap<Arc<Path>, Arc<[Arc<Finding>]>>);

impl FindingsByFile {
    /// Returns a copy with only the findings that satisfy `is_wanted`.
    pub fn filtered(&self, is_wanted: impl Fn(&Finding) -> bool) -> Self {
        let files = self.0.iter().map(|(path, findings)| {
            let wanted = findings.iter().filter(|it| is_wanted(it));
            (path.clone(), wanted.cloned().collect::<Arc<[_]>>())
        });
        Self(files.filter(|(_, wanted)| !wanted.is_empty()).collect())
    }

    /// Returns the findings whose primary location is in a file.
    pub fn in_file(&self, path: &Path) -> impl Iterator<Item = &Finding> {
        self.list(path)
            .iter()
            .map(Arc::as_ref)
            .filter(move |finding| *finding.location.path == *path)
    }

    /// Returns the findings located in a file, plus those in other files that this file may be
    /// causing.
    pub fn list(&self, path: &Path) -> &[Arc<Finding>] {
        self.0.get(path).map_or(&[], |it| it)
    }

    /// Iterates over the files that have findings, sorted by path. Each comes with the same
    /// findings as in [`Self::list`].
    pub fn files(&self) -> impl Iterator<Item = (&Arc<Path>, &[Arc<Finding>])> {
        self.0.iter().map(|(path, findings)| (path, &**findings))
    }

    /// Returns every finding once, sorted by file and location.
    pub fn all(&self) -> impl Iterator<Item = &Finding> {
        self.all_shared().map(Arc::as_ref)
    }

    pub(super) fn all_shared(&self) -> impl Iterator<Item = &Arc<Finding>> {
        self.files().flat_map(|(path, findings)| {
            findings
                .iter()
                .filter(move |finding| finding.location.path == *path)
        })
    }
}

/// Lists the files in which a finding can be shown: the one it is located in, and those that
/// contain its causes.
pub(crate) fn list_files(finding: &Finding) -> BTreeSet<&Arc<Path>> {
    finding
        .causes
        .locations()
        .chain([&finding.location])
        .map(|location| &location.path)
        .collect()
}

type FindingsBySource = BTreeMap<Arc<FindingSource>, Vec<Arc<Finding>>>;

/// Holds the current findings and lets them be replaced one source at a time. Changes only appear
/// in `by_file` after `commit`.
#[derive(Clone, Default)]
pub(super) struct FindingStore {
    pub(super) by_file: FindingsByFile,
    by_source: FxHashMap<Arc<Path>, FindingsBySource>,
    files_of_source: FxHashMap<Arc<FindingSource>, Vec<Arc<Path>>>,
    uncommitted_files: FxHashSet<Arc<Path>>,
    shared_state_losses: SharedStateLosses,
    /// The files with a finding that a comment in another file could suppress.
    files_allowed_elsewhere: BTreeSet<Arc<Path>>,
    /// The files whose findings have changed since the last call to `take_changed`.
    changed_files: FxHashSet<Arc<Path>>,
    /// See [`Self::reveal_accepted_losses`].
    shows_accepted_losses: bool,
    /// Whether to keep the `data-loss` findings that a `shared-state` finding explains.
    pub(super) shows_shared_state_losses: bool,
}

/// The result of `commit` for one file.
struct FileCommit {
    path: Arc<Path>,
    /// Whether the file has any findings, including suppressed ones.
    has_findings: bool,
    may_be_allowed_elsewhere: bool,
    /// The file's new list of findings, or `None` if it is unchanged.
    new_list: Option<Arc<[Arc<Finding>]>>,
}

impl FindingStore {
    /// Whether storing this result could change anything. Most sources have no findings either
    /// before or after, and can be skipped.
    pub(super) fn is_changed_by(&self, (source, findings): &(FindingSource, Vec<Finding>)) -> bool {
        !findings.is_empty() || self.files_of_source.contains_key(source)
    }

    /// Replaces all the findings from one source.
    pub(super) fn replace(&mut self, source: &FindingSource, findings: Vec<Finding>) {
        if self.shared_state_losses.update(source, &findings) {
            self.uncommitted_files
                .extend(self.by_source.keys().cloned());
        }
        for path in self.files_of_source.remove(source).unwrap_or_default() {
            if let Some(sources) = self.by_source.get_mut(&path) {
                sources.remove(source);
            }
            self.uncommitted_files.insert(path);
        }
        if findings.is_empty() {
            return;
        }
        let source = Arc::new(source.clone());
        let mut files = Vec::new();
        for finding in findings.into_iter().map(Arc::new) {
            for path in list_files(&finding) {
                let sources = self.by_source.entry(path.clone()).or_default();
                // Nearly every source has just one finding per file.
                let list = sources.entry(source.clone()).or_insert_with(|| {
                    files.push(path.clone());
                    Vec::with_capacity(1)
                });
                list.push(finding.clone());
            }
        }
        self.uncommitted_files.extend(files.iter().cloned());
        self.files_of_source.insert(source, files);
    }

    /// Applies `update` to a source's findings in one file, removing those for which it returns
    /// `None`.
    pub(super) fn update_in_file(
        &mut self,
        source: &FindingSource,
        path: &Arc<Path>,
        update: impl Fn(&Finding) -> Option<Finding>,
    ) {
        if let Some(findings) = self
            .by_source
            .get_mut(path)
            .and_then(|it| it.get_mut(source))
        {
            *findings = findings
                .iter()
                .filter_map(|it| update(it))
                .map(Arc::new)
                .collect();
            self.uncommitted_files.insert(path.clone());
        }
    }

    /// Estimates how many resource instances and stacks a source's findings involve.
    pub(super) fn party_count(&self, source: &FindingSource) -> usize {
        let files = self
            .files_of_source
            .get(source)
            .map_or_default(Vec::as_slice);
        let findings = files
            .first()
            .and_then(|path| self.by_source.get(path)?.get(source));
        let conflict = findings.and_then(|findings| findings.first()?.conflict.as_ref());
        files
            .len()
            .max(conflict.map_or(0, |conflict| conflict.consumers.len()))
    }

    /// Makes the next `commit` recompute the files whose findings could be suppressed from another
    /// file.
    pub(super) fn outdate_dependent_files(&mut self) {
        self.uncommitted_files
            .extend(std::mem::take(&mut self.files_allowed_elsewhere));
    }

    /// Makes the next `commit` keep the losses that an `allow` comment accepts.
    pub(super) fn reveal_accepted_losses(&mut self) {
        self.shows_accepted_losses = true;
        for (path, sources) in &self.by_source {
            if sources.values().flatten().any(|it| !it.losses.is_empty()) {
                self.uncommitted_files.insert(path.clone());
            }
        }
    }

    /// Returns the findings from all sources except `source`, including uncommitted and suppressed
    /// ones.
    pub(super) fn all_except(&self, source: &FindingSource) -> impl Iterator<Item = &Finding> {
        let lists = self.by_source.values().flatten();
        lists
            .filter(move |(other, _)| ***other != *source)
            .flat_map(|(_, findings)| findings)
            .map(Arc::as_ref)
    }

    /// Rebuilds the entries in `by_file` for the files with uncommitted changes, leaving out
    /// suppressed findings and those that a shared state explains.
    pub(super) fn commit(&mut self, snapshot: &Snapshot) {
        let paths: Vec<_> = std::mem::take(&mut self.uncommitted_files)
            .into_iter()
            .collect();
        let lists = paths.into_par_iter().with_min_len(16).map(|path| {
            let sources = self.by_source.get(&path).into_iter().flatten();
            let all = sources.flat_map(|(_, findings)| findings);
            let mut shown: Vec<_> = all
                .clone()
                .filter(|it| {
                    self.shows_accepted_losses && !it.losses.is_empty()
                        || !is_accepted(snapshot, it)
                })
                .filter(|it| {
                    self.shows_shared_state_losses && it.is_data_loss()
                        || !self.shared_state_losses.explain(snapshot, it)
                })
                .collect();
            drop_notes_at_duplicates(&mut shown);
            shown.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
            let has_changed = !shown.iter().copied().eq(self.by_file.list(&path));
            FileCommit {
                has_findings: all.clone().next().is_some(),
                may_be_allowed_elsewhere: all.clone().any(|it| may_be_accepted_elsewhere(it)),
                new_list: has_changed.then(|| shown.into_iter().cloned().collect()),
                path,
            }
        });
        for commit in lists.collect::<Vec<_>>() {
            let path = commit.path;
            if !commit.has_findings {
                self.by_source.remove(&path);
            }
            if commit.may_be_allowed_elsewhere {
                self.files_allowed_elsewhere.insert(path.clone());
            }
            let Some(findings) = commit.new_list else {
                continue;
            };
            self.changed_files.insert(path.clone());
            if findings.is_empty() {
                self.by_file.0.remove(&path);
            } else {
                self.by_file.0.insert(path, findings);
            }
        }
    }

    /// Lists the sources that have findings in a file.
    pub(super) fn sources(&self, path: &Path) -> impl Iterator<Item = &FindingSource> {
        self.by_source
            .get(path)
            .into_iter()
            .flat_map(|it| it.keys().map(Arc::as_ref))
    }

    /// Records that a file was edited. The edit may have changed `allow` comments, or which of a
    /// finding's locations it is shown at, so the other files of its findings are marked as changed
    /// too.
    pub(super) fn mark_edited(&mut self, path: &Arc<Path>) {
        self.uncommitted_files.insert(path.clone());
        let files = self
            .by_file
            .list(path)
            .iter()
            .flat_map(|finding| list_files(finding));
        self.changed_files.extend(files.cloned());
    }

    /// Marks the target of each symbolic link with findings as changed, because the target shows
    /// those findings too.
    pub(super) fn mark_link_targets(&mut self, snapshot: &Snapshot) {
        let targets = self
            .by_file
            .0
            .keys()
            .filter_map(|path| snapshot.symlinks.get(path));
        self.changed_files.extend(targets.cloned());
    }

    /// Marks the files whose findings differ from those in `before`, the store that this one
    /// replaces.
    pub(super) fn mark_differences(&mut self, before: FindingStore) {
        let paths = before.by_file.0.keys().chain(self.by_file.0.keys());
        let differing = paths.filter(|path| before.by_file.list(path) != self.by_file.list(path));
        self.changed_files = differing.cloned().collect();
        self.changed_files.extend(before.changed_files);
    }

    /// Returns the files whose findings have changed or moved since the last call.
    pub(super) fn take_changed(&mut self) -> BTreeSet<Arc<Path>> {
        std::mem::take(&mut self.changed_files)
            .into_iter()
            .collect()
    }
}
