//! Tracks each repository's *base*: the Git revision, such as `origin/main`, that the editor
//! compares the user's files with to tell new findings from existing ones.
//!
//! This module doesn't run Git. When a change on disk may have made a base stale, it records a
//! numbered request, which a background task answers. Answers to superseded requests are ignored.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::{BaseRevision, BaseRevisions};
use gantrycd_base::cache::Digest;
use gantrycd_base::files;
use gantrycd_inputs::git::Base;

use crate::session::BaseResult;

/// The base revision of each open repository, keyed by a directory in that repository.
#[derive(Clone, Default)]
pub(crate) struct Bases {
    /// The value of the `since` setting. If `None`, the base branch is detected automatically.
    pub(crate) revision: Option<String>,
    pub(crate) by_root: BTreeMap<PathBuf, RepositoryBase>,
    last_id: u64,
}

#[derive(Clone)]
pub(crate) struct RepositoryBase {
    pub(super) result: BaseResult,
    /// The ID of the pending request to read the base. While this is set, `result` may be out of
    /// date.
    pub(crate) request: Option<u64>,
    /// Digests of the files that triggered the last request. One save produces several file events,
    /// and these let us ignore the repeats.
    causes: Arc<HashMap<PathBuf, Digest>>,
}

impl RepositoryBase {
    pub(crate) fn base(&self) -> Option<&Arc<Base>> {
        self.result.as_ref().ok()?.as_ref()
    }
}

impl Bases {
    /// Starts tracking exactly the repositories in `roots`, and requests a base for each new one.
    /// If `since` has changed, all bases are requested again.
    pub(super) fn follow(&mut self, roots: BTreeSet<PathBuf>, since: &str) {
        if self.revision.as_deref().unwrap_or_default() != since {
            self.revision = Some(since.to_owned()).filter(|it| !it.is_empty());
            self.by_root.clear();
        }
        self.by_root.retain(|root, _| roots.contains(root));
        for root in roots {
            self.by_root.entry(root).or_insert_with(|| {
                self.last_id += 1;
                RepositoryBase {
                    result: Ok(None),
                    request: Some(self.last_id),
                    causes: Arc::default(),
                }
            });
        }
    }

    /// Requests a new read of each base that may be stale now that `paths` have changed on disk.
    /// This supersedes any pending request, whose answer might miss those changes.
    pub(super) fn note_changes(&mut self, mut paths: Vec<PathBuf>) {
        // Iterate in reverse, so that a nested repository takes its paths before its parent does.
        for (root, own) in self.by_root.iter_mut().rev() {
            let mut causes = HashMap::new();
            let mut is_outdated = false;
            for path in paths.extract_if(.., |path| path.starts_with(root)) {
                let digest = files::read(&path).ok().map(Digest::new);
                let is_known = digest.is_some() && own.causes.get(&path) == digest.as_ref()
                    || own.request.is_none()
                        && own.base().is_some_and(|it| it.change.still_differs(&path));
                is_outdated |= !is_known;
                causes.extend(digest.map(|digest| (path, digest)));
            }
            if is_outdated {
                self.last_id += 1;
                own.request = Some(self.last_id);
                own.causes = Arc::new(causes);
            }
        }
    }

    pub(super) fn receive(&mut self, mut answers: BTreeMap<u64, BaseResult>) {
        for own in self.by_root.values_mut() {
            if let Some(result) = own.request.and_then(|id| answers.remove(&id)) {
                own.result = result;
                own.request = None;
            }
        }
    }

    /// Returns the base of the innermost repository that contains `path`.
    pub(crate) fn find(&self, path: &Path) -> Option<&Arc<Base>> {
        let (_, own) = self
            .by_root
            .iter()
            .rfind(|(root, _)| path.starts_with(root))?;
        own.base()
    }

    /// Returns a copy with just the bases for `roots`, the repositories in one workspace.
    pub(super) fn select(&self, roots: &[PathBuf]) -> Self {
        let mut selected = self.clone();
        selected.by_root.retain(|root, _| roots.contains(root));
        selected
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&PathBuf, &Arc<Base>)> {
        self.by_root
            .iter()
            .filter_map(|(root, own)| Some((root, own.base()?)))
    }

    pub(super) fn to_revisions(&self) -> BaseRevisions {
        let revisions = self.iter().map(|(root, base)| {
            let revision = BaseRevision {
                name: base.name.clone(),
                outdated_submodules: base.change.outdated_submodules.clone(),
                arrived_at: base.arrived_at,
            };
            (root.clone(), revision)
        });
        BaseRevisions(revisions.collect())
    }

    pub(super) fn are_current(&self) -> bool {
        self.by_root.values().all(|it| it.request.is_none())
    }

    /// Whether both sets of bases have the same files, so that comparing against either has the
    /// same result.
    pub(super) fn have_same_files(&self, other: &Self) -> bool {
        let mut pairs = self.iter().zip(other.iter());
        self.iter().count() == other.iter().count()
            && pairs.all(|((_, a), (_, b))| Arc::ptr_eq(a, b) || a.has_same_files(b))
    }

    /// Whether a base branch has changes that the checkout lacks, or hasn't been read yet. If so, a
    /// finding may turn out to come from a colleague's work.
    pub(super) fn may_be_behind(&self) -> bool {
        self.by_root.values().any(|own| match own.base() {
            Some(base) => !base.change.newer.is_empty(),
            None => own.request.is_some(),
        })
    }

    pub(super) fn describe_failures(&self) -> impl Iterator<Item = String> {
        self.by_root.iter().filter_map(|(root, own)| {
            let error = own.result.as_ref().err()?;
            Some(match self.by_root.len() {
                1 => describe_failure(error),
                _ => format!(
                    "gantrycd cannot compare your changes in {} with a commit: {error}",
                    files::file_name(root)
                ),
            })
        })
    }
}

pub(super) fn describe_failure(reason: &str) -> String {
    format!("gantrycd cannot compare your changes with a commit: {reason}")
}
