//! The analysis results that the editor shows for one workspace, a set of Terraform stacks that are
//! compared with each other.
//!
//! The snapshot and single-stack findings are updated after each edit. Cross-stack findings and the
//! *review* (the comparison with the base revision) come from a background job and can lag behind,
//! so fixes that depend on them are withheld until the job catches up.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{
    CheckRunner, EditorProblems, EditorReview, FileProblems, FindingsByFile, is_cross_stack,
};

use super::bases::Bases;
use super::coverage::CoverageStatus;
use super::workspaces::AnalysisResult;

#[derive(Clone)]
pub(crate) struct WorkspaceView {
    pub(crate) snapshot: Snapshot,
    pub(crate) problems: EditorProblems,
    /// The repositories that this workspace shows results for. A workspace for a second checkout
    /// also loads the other repositories, but only to compare against them.
    pub(crate) shown_roots: Vec<Arc<Path>>,
    repositories: OnceLock<Vec<Snapshot>>,
    pub(crate) bases: Bases,
    pub(super) may_be_behind: bool,
    /// Whether the review and the cross-stack findings are up to date with `snapshot`.
    pub(crate) is_compared: bool,
    /// Messages describing what couldn't be compared with the base revision.
    pub(crate) gaps: Vec<String>,
    /// How many resources could be checked. `None` if the client doesn't show a status.
    pub(crate) coverage: Option<Arc<CoverageStatus>>,
}

impl WorkspaceView {
    pub(crate) fn new(snapshot: &Snapshot, findings: FindingsByFile) -> Self {
        Self {
            snapshot: snapshot.clone(),
            problems: EditorProblems::new(snapshot, findings),
            shown_roots: snapshot
                .top_directories()
                .into_iter()
                .map(Arc::from)
                .collect(),
            repositories: OnceLock::new(),
            bases: Bases::default(),
            may_be_behind: false,
            is_compared: true,
            gaps: Vec::new(),
            coverage: None,
        }
    }

    pub(super) fn show_findings(&mut self, runner: &mut CheckRunner, result: &mut AnalysisResult) {
        self.snapshot = runner.snapshot().clone();
        self.problems.snapshot = self.snapshot.clone();
        self.problems.bases = self.bases.to_revisions();
        self.problems.findings = runner.by_file().clone();
        result.changed_files.append(&mut runner.take_changed());
        let old = self.snapshot.stacks.iter_lazy().filter(|stack| {
            let arrived_at = self
                .bases
                .find(&stack.directory)
                .and_then(|it| it.arrived_at);
            arrived_at.is_some_and(|time| stack.has_cached_state_older_than(time))
                && stack.has_remote_state()
        });
        let old_states = old.map(|stack| stack.id).collect();
        result.all_files_changed |= old_states != self.problems.old_states;
        self.problems.old_states = old_states;
    }

    pub(super) fn show_review(
        &mut self,
        review: Option<Arc<EditorReview>>,
        result: &mut AnalysisResult,
    ) {
        match (&review, &self.problems.review) {
            (Some(new), Some(old)) => result.changed_files.extend(new.list_changed_files(old)),
            (None, None) => {}
            _ => result.all_files_changed = true,
        }
        self.problems.review = review;
    }

    /// Returns the problems in a file that are current enough to offer fixes for.
    pub(crate) fn current_problems(&self, path: &Path) -> FileProblems<'_> {
        if self.awaits_review() {
            // Other fixes might refer to outdated text, or undo a colleague's work.
            return self.problems.of_single_stacks(path);
        }
        self.problems.in_file(path).swap_remove(0)
    }

    /// Whether a file has findings whose fixes won't be available until the background job
    /// finishes.
    pub(crate) fn awaits_comparison(&self, path: &Path) -> bool {
        if !self.awaits_review() {
            return false;
        }
        let lists = self.problems.in_file(path);
        lists
            .iter()
            .flat_map(|list| &list.anchors)
            .any(|anchor| is_cross_stack(anchor.finding) || !anchor.is_own())
            || self
                .problems
                .findings
                .list(path)
                .iter()
                .any(|finding| is_cross_stack(finding))
    }

    fn awaits_review(&self) -> bool {
        !self.is_compared && (self.problems.review.is_some() || self.may_be_behind)
    }

    /// Whether this workspace is responsible for `path`, instead of just loading it to compare
    /// against.
    pub(crate) fn shows(&self, path: &Path) -> bool {
        let top = self.snapshot.top_directory_of(path);
        *top == *self.snapshot.root || self.shown_roots.iter().any(|it| **it == *top)
    }

    /// Returns a snapshot for each of `shown_roots`, with stack names relative to that repository.
    /// See [`Snapshot::of_repository`].
    pub(crate) fn repositories(&self) -> &[Snapshot] {
        let roots = self.shown_roots.iter();
        self.repositories
            .get_or_init(|| roots.map(|it| self.snapshot.of_repository(it)).collect())
    }
}
