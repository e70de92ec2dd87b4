//! Indexes the results of a review by file, for use in an editor. A review compares the workspace
//! with its base revision in Git, and marks each finding as new or existing.
//!
//! A finding is listed under every file it touches: if `prod.tfvars` renames a bucket declared in
//! `main.tf`, it appears in both. The editor shows all new findings, plus the existing ones that
//! `check` would also report without a base revision.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::Path;
use std::ptr;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_language::eval::Location;
use gantrycd_plan::LazyStack;

use crate::evidence::outdated_copies::awaits_fetch;
use crate::model::{Finding, Phrase, Severity};
use crate::review::edits::anchor_at_edits;
use crate::review::merged_branch::is_in_checkout;
use crate::review::{ComparisonGap, Review, ReviewedFinding};
use crate::run::{FindingsByFile, list_files};

/// A review whose findings are filtered for an editor and indexed by file.
pub struct EditorReview {
    pub(super) snapshot: Snapshot,
    /// The findings that a plain `check` reported when the review started.
    pub(super) checkout: FindingsByFile,
    by_file: BTreeMap<Arc<Path>, Vec<Arc<Entry>>>,
    pub gaps: Vec<ComparisonGap>,
    /// The stacks in the base revision that call a module which hasn't been downloaded.
    pub older_callers: Vec<Arc<LazyStack>>,
}

#[derive(PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) finding: Finding,
    pub(super) is_new: bool,
    /// The edit at which to show a new finding if none of its own locations was edited. See
    /// `anchor_at_edits`.
    pub(super) edit: Option<Location>,
}

impl EditorReview {
    pub fn new(review: Review) -> Self {
        let is_wanted = select_wanted(&review);
        let Review {
            snapshot,
            findings,
            gaps,
            older_callers,
            checkout,
            ..
        } = review;
        let new = findings.iter().filter(|it| it.is_new).map(|it| &it.finding);
        let mut edits: HashMap<_, _> = anchor_at_edits(&snapshot, new)
            .map(|edit| (ptr::from_ref(edit.finding), edit.location))
            .collect();
        let edits: Vec<_> = findings
            .iter()
            .map(|it| edits.remove(&ptr::from_ref(&it.finding)))
            .collect();

        let mut by_file: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for ((reviewed, edit), is_wanted) in findings.into_iter().zip(edits).zip(is_wanted) {
            if !is_wanted && edit.is_none() {
                continue;
            }
            let entry = Arc::new(Entry {
                is_new: reviewed.is_new,
                finding: fit_to_editor(&snapshot, reviewed),
                edit,
            });
            for path in entry.list_files(&snapshot) {
                by_file.entry(path.clone()).or_default().push(entry.clone());
            }
        }
        for (own, renamed) in snapshot.merge.iter().flat_map(|it| &it.renamed) {
            // The merge with the base branch renamed this file, but the user still edits it under
            // its old name.
            if let Some(entries) = by_file.remove(renamed) {
                by_file.insert(own.clone(), entries);
            }
        }
        Self {
            snapshot,
            checkout,
            by_file,
            gaps,
            older_callers,
        }
    }

    /// Returns the findings that have a location in the file at `path`.
    pub(super) fn list(&self, path: &Path) -> &[Arc<Entry>] {
        self.by_file.get(path).map_or(&[], Vec::as_slice)
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &Arc<Path>> {
        self.by_file.keys()
    }

    /// Returns the files whose problems may have changed since the `previous` review.
    pub fn list_changed_files(&self, previous: &Self) -> BTreeSet<Arc<Path>> {
        let mut changed = BTreeSet::new();
        let checked = self.checkout.files().map(|(path, _)| path);
        for path in self.files().chain(previous.files()).chain(checked) {
            // Even an unchanged finding can move to another line when the base revision or the tip
            // of its branch changes.
            let depends_on_base = self.list(path).iter().any(|entry| entry.is_new)
                || self.snapshot.is_merged(path)
                || previous.snapshot.is_merged(path);
            if depends_on_base
                || self.list(path) != previous.list(path)
                || !previous.is_current_for(path, self.snapshot.checkout(), &self.checkout)
            {
                changed.insert(path.clone());
                // Editing one of a finding's causes can remove the underline from another.
                let others = self
                    .list(path)
                    .iter()
                    .flat_map(|entry| list_files(&entry.finding));
                changed.extend(others.cloned());
            }
        }
        changed
    }

    /// Whether a file still has the same text and findings as when the review started.
    pub(super) fn is_current_for(
        &self,
        path: &Path,
        snapshot: &Snapshot,
        findings: &FindingsByFile,
    ) -> bool {
        let has_same_text = match (self.snapshot.checkout().source(path), snapshot.source(path)) {
            (Some(old), Some(new)) => old.is_same(new),
            (old, new) => old.is_none() && new.is_none(),
        };
        has_same_text && self.checkout.list(path) == findings.list(path)
    }
}

impl Entry {
    /// Returns the files that contain the finding's locations, including the symlinks and symlink
    /// targets through which an editor may have opened them.
    fn list_files<'a>(&'a self, snapshot: &'a Snapshot) -> BTreeSet<&'a Arc<Path>> {
        let Finding {
            location, parties, ..
        } = &self.finding;
        let mut files = list_files(&self.finding);
        files.extend(self.edit.as_ref().map(|edit| &edit.path));
        let targets: Vec<_> = files
            .iter()
            .filter_map(|path| snapshot.symlinks.get(*path))
            .collect();
        files.extend(targets);
        let stacks: HashSet<_> = parties.iter().map(|party| party.stack).collect();
        let links = snapshot.links_to(snapshot.resolve_symlink(&location.path));
        files.extend(links.filter(|link| {
            let users = snapshot
                .file(link)
                .map_or_default(|file| snapshot.nodes_of_file(file));
            stacks.is_empty() || users.iter().any(|user| stacks.contains(&user.stack))
        }));
        files
    }
}

/// Decides for each of the review's findings whether to show it. We show new findings, and existing
/// ones that a plain `check` also reports for the checkout.
fn select_wanted(review: &Review) -> Vec<bool> {
    let snapshot = &review.snapshot;
    let own: HashSet<_> = review.checkout.all().map(Finding::subject).collect();
    let is_wanted = |reviewed: &ReviewedFinding| {
        let finding = &reviewed.finding;
        if snapshot.merge.is_none() {
            return reviewed.is_new || reviewed.is_proven;
        }
        let is_own = reviewed.is_proven && own.contains(&finding.subject());
        if !reviewed.is_new && !is_own {
            return false;
        }
        // If the finding points to text that only exists on the base branch, skip it when another
        // side of the same conflict is visible in the checkout.
        is_in_checkout(snapshot, &finding.location)
            || (reviewed.is_new || finding.conflict.is_some())
                && !review.findings.iter().any(|other| {
                    is_other_side(finding, &other.finding)
                        && is_in_checkout(snapshot, &other.finding.location)
                })
    };
    review.findings.iter().map(is_wanted).collect()
}

fn is_other_side(finding: &Finding, other: &Finding) -> bool {
    finding.object().is_some() && other.object() == finding.object()
        || finding.conflict.is_some() && other.conflict == finding.conflict && !finding.is_cause()
}

/// Adapts a finding that only the review reports. `branch-behind` becomes a warning in a stack that
/// the user has edited, since they are about to apply it.
///
/// If an involved stack's state is still waiting to be fetched, advice to set `scopes` is dropped.
fn fit_to_editor(snapshot: &Snapshot, reviewed: ReviewedFinding) -> Finding {
    let mut finding = reviewed.finding;
    if reviewed.is_proven {
        return finding;
    }
    let stack = finding.stack().zip(snapshot.revision.as_ref());
    if finding.is_merge_advice()
        && !finding.has_custom_severity
        && stack.is_some_and(|(stack, revision)| revision.edits(stack))
    {
        finding.severity = finding.severity.max(Severity::Warning);
    }
    let parties = finding.conflict.iter().flat_map(|it| it.parties());
    if parties
        .filter_map(|party| snapshot.stacks.get_lazy(party.stack))
        .any(|stack| awaits_fetch(stack))
    {
        for note in finding.text.notes.iter_mut().filter(|it| it.advises_scopes) {
            note.rest = Phrase::default();
        }
    }
    finding
}
