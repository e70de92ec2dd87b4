//! The snapshot and the findings of one workspace, with the result of its last review.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{
    CheckRunner, EditorProblems, EditorReview, FileProblems, FindingsByFile, is_cross_stack,
};
use gantrycd_network::fetch::is_remote;

use super::bases::Bases;
use super::coverage::CoverageStatus;
use super::workspaces::AnalysisResult;

#[derive(Clone)]
pub(crate) struct WorkspaceView {
    pub(crate) snapshot: Snapshot,
    pub(crate) problems: EditorProblems,
    /// The repositories for which it answers. The workspace of a second checkout only reads the others.
    pub(crate) shown_roots: Vec<Arc<Path>>,
    repositories: OnceLock<Vec<Snapshot>>,
    pub(crate) bases: Bases,
    pub(super) may_be_behind: bool,
    /// Whether the review and the findings between stacks belong to this snapshot.
    pub(crate) is_compared: bool,
    /// Everything that the review could not compare.
    pub(crate) gaps: Vec<String>,
    /// `None` if the client shows no status.
    pub(crate) coverage: Option<Arc<CoverageStatus>>,
}

impl WorkspaceView {
    pub(super) fn new(snapshot: &Snapshot, findings: FindingsByFile) -> Self {
        Self {
            snapshot: snapshot.clone(),
            problems: EditorProblems::new(snapshot, findings),
            shown_roots: snapshot.tops().into_iter().map(Arc::from).collect(),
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
            arrived_at.is_some_and(|time| stack.has_copy_older_than(time)) && is_remote(stack)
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

    /// The problems of a file that may get a fix.
    pub(crate) fn current_problems(&self, path: &Path) -> FileProblems<'_> {
        if self.awaits_review() {
            // The other fixes may refer to an older text, or undo the work of a colleague.
            return self.problems.of_single_stacks(path);
        }
        self.problems.in_file(path).swap_remove(0)
    }

    /// Whether a file has findings that get their fixes only after the running job.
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

    /// Whether this workspace answers for a path, and no other one.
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
}
