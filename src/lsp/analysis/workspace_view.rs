//! The snapshot and the findings of one workspace, with the result of its last review.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Additions, Finding, Findings, FindingsByFile};
use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::is_remote;

use super::bases::Bases;
use super::coverage::CoverageStatus;
use super::workspaces::AnalysisResult;

#[derive(Clone)]
pub(crate) struct WorkspaceView {
    pub(crate) snapshot: Snapshot,
    pub(crate) findings: FindingsByFile,
    /// The repositories for which it answers. The workspace of a second checkout only reads the others.
    pub(crate) shown_roots: Vec<Arc<Path>>,
    repositories: OnceLock<Vec<Snapshot>>,
    pub(crate) bases: Bases,
    pub(super) may_be_behind: bool,
    pub(super) review: Arc<Additions>,
    /// Whether the review and the findings between stacks belong to this snapshot.
    pub(crate) is_compared: bool,
    /// Everything that the review could not compare.
    pub(crate) gaps: Vec<String>,
    /// The stacks whose stored states are older than their base.
    pub(crate) old_states: BTreeSet<StackId>,
    /// `None` if the client shows no status.
    pub(crate) coverage: Option<Arc<CoverageStatus>>,
}

impl WorkspaceView {
    pub(super) fn new(snapshot: &Snapshot, findings: FindingsByFile) -> Self {
        Self {
            snapshot: snapshot.clone(),
            findings,
            shown_roots: snapshot.tops().into_iter().map(Arc::from).collect(),
            repositories: OnceLock::new(),
            bases: Bases::default(),
            may_be_behind: false,
            review: Arc::default(),
            is_compared: true,
            gaps: Vec::new(),
            old_states: BTreeSet::new(),
            coverage: None,
        }
    }

    pub(super) fn show_findings(&mut self, findings: &mut Findings, result: &mut AnalysisResult) {
        self.snapshot = findings.snapshot().clone();
        self.findings = findings.by_file().clone();
        result.changed_files.append(&mut findings.take_changed());
        let old = self.snapshot.stacks.iter_lazy().filter(|stack| {
            let arrived_at = self
                .bases
                .find(&stack.directory)
                .and_then(|it| it.arrived_at);
            arrived_at.is_some_and(|time| stack.has_copy_older_than(time)) && is_remote(stack)
        });
        let old_states = old.map(|stack| stack.id).collect();
        result.all_files_changed |= old_states != self.old_states;
        self.old_states = old_states;
    }

    pub(super) fn show_review(&mut self, review: Additions, result: &mut AnalysisResult) {
        result.all_files_changed |= review.is_of_merge != self.review.is_of_merge
            || review.old_losses != self.review.old_losses;
        for review in [&review, &self.review] {
            let files = review.layers.iter().flat_map(|it| it.findings.files());
            result
                .changed_files
                .extend(files.map(|(path, _)| path.clone()));
        }
        for (path, findings) in self.findings.files() {
            if findings.iter().any(|it| {
                review.replaces(&self.snapshot, it) != self.review.replaces(&self.snapshot, it)
            }) {
                result.changed_files.insert(path.clone());
            }
        }
        self.review = Arc::new(review);
    }

    /// False for a path for which another workspace answers.
    pub(crate) fn shows(&self, path: &Path) -> bool {
        let top = self.snapshot.top_of(path);
        *top == *self.snapshot.root || self.shown_roots.iter().any(|it| **it == *top)
    }

    /// The stacks of each shown repository, with their names there. See [`Snapshot::of_repository`].
    pub(crate) fn repositories(&self) -> &[Snapshot] {
        let roots = self.shown_roots.iter();
        self.repositories
            .get_or_init(|| roots.map(|it| self.snapshot.of_repository(it)).collect())
    }

    /// The findings of `check`, and then those of the review, each with their snapshot.
    pub(crate) fn layers(&self) -> impl Iterator<Item = (&Snapshot, &FindingsByFile)> {
        let added = self
            .review
            .layers
            .iter()
            .map(|it| (&it.snapshot, &it.findings));
        [(&self.snapshot, &self.findings)].into_iter().chain(added)
    }

    /// The findings of a file that may get a fix, each list with its snapshot.
    pub(crate) fn list_current_findings(&self, path: &Path) -> Vec<(&Snapshot, Vec<&Finding>)> {
        let mut own = Vec::from_iter(self.findings.with_relocated(path));
        if self.review.is_of_merge || self.may_be_behind && !self.is_compared {
            // Their fixes may undo the work of a colleague.
            own.retain(|it| !it.is_cross_stack());
        }
        let mut lists = vec![(&self.snapshot, own)];
        // Otherwise the offsets of the review belong to an older text.
        if self.is_compared {
            let layers = self.review.layers.iter();
            lists.extend(
                layers.map(|it| (&it.snapshot, it.findings.with_relocated(path).collect())),
            );
        }
        lists
    }

    /// Whether a file shows findings that the running job may move or replace.
    pub(crate) fn awaits_comparison(&self, path: &Path) -> bool {
        let mut added = self
            .review
            .layers
            .iter()
            .flat_map(|it| it.findings.with_relocated(path));
        let mut own = self.findings.with_relocated(path);
        !self.is_compared
            && (added.next().is_some() || self.may_be_behind && own.any(Finding::is_cross_stack))
    }

    /// A state can have an apply of commits that the clone has not fetched yet.
    pub(crate) fn may_need_pull(&self, finding: &Finding) -> bool {
        self.bases
            .find(&finding.location.path)
            .is_some_and(|it| it.is_remote)
            && self.review.old_losses.contains(&finding.subject())
    }
}
