//! Incrementally analyzes one workspace: a set of Terraform stacks that are compared with each
//! other, which may span all repositories in an editor window.
//!
//! Each analysis step replans the changed stacks and runs the single-stack checks. It also
//! schedules a background *job* for the cross-stack checks and the *review*, which compares the
//! findings with those of the base revision. A later step picks up the job's results.

use std::collections::{BTreeSet, HashSet};
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Draft, Interrupt, Snapshot, SnapshotDiff};
use gantrycd_checks::{CheckRunner, Medium};
use gantrycd_inputs::project::{Workspace, is_editable, is_same_arc, normalize};
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::state::LostRows;
use gantrycd_organization_index::elsewhere::IndexFacts;
use tower_lsp::ls_types::MessageType;

use super::bases::{Bases, describe_failure};
use super::cache_writer::CacheWriter;
use super::draft::{MIN_STACKS, SharedDraft, is_widely_shared};
use super::failure::Failure;
use super::job::{Job, KeptMerge, Outcome, ReviewJob, RunningJob};
use super::view::AnalysisView;
use super::workspace_view::WorkspaceView;
use super::workspaces::AnalysisResult;
use super::{Analysis, TYPING_PAUSE};
use crate::runtime::settle::Hold;
use crate::runtime::{clock, tasks};
use crate::session::Session;
use crate::session::file_events::FileChanges;

/// The mutable analysis state of one workspace, owned by the analysis thread.
pub(super) struct OpenWorkspace {
    pub(super) workspace: Workspace,
    analyzer: Analyzer,
    runner: CheckRunner,
    pub(super) view: WorkspaceView,
    cache_writer: CacheWriter,
    /// The data from the organization index that was last passed to the analyzer.
    index_facts: Option<Arc<IndexFacts>>,
    /// Whether a base revision is still being read from Git.
    awaits_base: bool,
    kept_merge: KeptMerge,
    job: JobState,
    review_failure: Option<String>,
    /// The messages about incomplete comparisons that the user has already been shown.
    reported_gaps: HashSet<String>,
}

enum JobState {
    Due,
    Running(RunningJob),
    Finished,
}

impl OpenWorkspace {
    /// Loads and analyzes a workspace whose files have been listed but not read. In the meantime,
    /// requests about open files can use a draft.
    pub(super) fn open(
        analysis: &Analysis,
        mut workspace: Workspace,
        all: &mut AnalysisView,
    ) -> Self {
        let session = &analysis.session;
        analysis.is_loading.send_replace(true);
        let started_at = clock::now();
        workspace.read_configuration();
        workspace.set_variables(&all.editor_settings.variables);
        for path in session.open_paths() {
            all.update_document(session, &path, [&mut workspace]);
        }
        let mut analyzer = Analyzer::default();
        let draft = Draft::new(workspace.clone(), &analyzer);
        analysis.offer_first_draft(SharedDraft::new(draft, all), started_at);
        tasks::block_on(Hold::Plans.wait_for_release());
        workspace.use_cache();
        workspace.load_all();
        let (snapshot, _) = analyzer.update(&mut workspace);
        let runner = CheckRunner::new(&snapshot, &all.editor_settings);
        let mut view = WorkspaceView::new(&snapshot, runner.by_file().clone());
        if session.capabilities().shows_status {
            view.coverage = Some(
                view.coverage
                    .unwrap_or_default()
                    .updated(&snapshot, &all.editor_settings),
            );
        }
        let mut cache_writer = CacheWriter::default();
        cache_writer.detach(&mut workspace);
        cache_writer.save();
        Self {
            workspace,
            analyzer,
            runner,
            view,
            cache_writer,
            index_facts: None,
            awaits_base: false,
            kept_merge: KeptMerge::default(),
            job: JobState::Finished,
            review_failure: None,
            reported_gaps: HashSet::new(),
        }
    }

    /// Reloads the changed files. Returns the paths that are relevant to the comparison with the
    /// base revision, or the repository roots if it isn't known which files changed.
    pub(super) fn reload(
        &mut self,
        files: &FileChanges,
        result: &mut AnalysisResult,
    ) -> Vec<PathBuf> {
        if *files == FileChanges::None {
            return Vec::new();
        }
        result.has_new_directories |= files.reload(&mut self.workspace);
        self.kept_merge = KeptMerge::default();
        let roots = self.workspace.versioned_roots();
        let FileChanges::Paths(paths) = files else {
            return roots;
        };
        let snapshot = &self.view.snapshot;
        let read = snapshot.stacks.iter_lazy().flat_map(|it| it.read_paths());
        let read: HashSet<_> = read.map(|it| normalize(&it)).collect();
        let is_needed = |path: &&PathBuf| {
            roots.contains(path)
                || snapshot.file(path).is_some()
                || path.ancestors().any(|it| read.contains(it))
        };
        let reloaded = self
            .workspace
            .pending_changes
            .files
            .iter()
            .map(|it| it.to_path_buf());
        let needed = paths.iter().filter(is_needed).cloned().chain(reloaded);
        needed.filter(|it| is_editable(it)).collect()
    }

    /// Schedules a new review and discards the kept merge. Call this for any change that doesn't
    /// show up in a snapshot diff.
    pub(super) fn schedule_review(&mut self) {
        self.kept_merge = KeptMerge::default();
        self.job = JobState::Due;
    }

    pub(super) fn set_index_facts(&mut self, facts: Option<&Arc<IndexFacts>>) {
        if !is_same_arc(facts, self.index_facts.as_ref()) {
            self.index_facts = facts.cloned();
            let applied = facts.cloned().unwrap_or_default();
            applied.apply(&mut self.workspace, &mut self.analyzer);
            self.schedule_review();
        }
    }

    pub(super) fn set_bases(&mut self, bases: Bases, result: &mut AnalysisResult) {
        let has_waited = std::mem::replace(&mut self.awaits_base, !bases.are_current());
        self.view.may_be_behind = bases.may_be_behind();
        if self.awaits_base {
            // Wait for Git. With the stale bases, a newly saved file would appear unchanged from
            // the base revision.
            return;
        }
        let has_base = bases.iter().next().is_some();
        if has_waited && has_base || !bases.have_same_files(&self.view.bases) {
            if has_base {
                let overlay = self
                    .workspace
                    .build_overlay(ReviewJob::list_base_versions(&bases, &self.workspace));
                self.analyzer.set_base(&mut self.workspace, Some(&overlay));
            } else {
                self.analyzer.set_base(&mut self.workspace, None);
                self.view.show_review(None, result);
            }
            self.schedule_review();
        }
        self.view.bases = bases;
    }

    pub(super) fn offer_draft_if_slow(&self, analysis: &Analysis, all: &AnalysisView) {
        let snapshot = &self.view.snapshot;
        let changes = &self.workspace.pending_changes;
        let mut files = changes.files.iter();
        if snapshot.stacks.len() >= MIN_STACKS
            && (changes.states_or_listing
                || changes.editor_variables
                || files.len().max(changes.stacks.len()) >= MIN_STACKS
                || files.any(|path| snapshot.stacks_affected_by(path).len() >= MIN_STACKS))
        {
            analysis.offer_draft(SharedDraft::new(
                Draft::new(self.workspace.clone(), &self.analyzer),
                all,
            ));
        }
    }

    /// Replans the changed stacks and runs their single-stack checks. Returns whether any stacks or
    /// files have changed.
    pub(super) fn update(
        &mut self,
        session: &Arc<Session>,
        all: &mut AnalysisView,
        result: &mut AnalysisResult,
    ) -> bool {
        if self.workspace.pending_changes.stored_states {
            self.cache_writer.attach(&mut self.workspace);
        }
        let has_new_index = self.workspace.pending_changes.other_stacks;
        let (snapshot, diff) = self.plan(session, all, &result.edited_documents);
        self.cache_writer.detach(&mut self.workspace);
        self.runner
            .update_single_stack(&snapshot, &diff, &all.editor_settings);
        self.view.show_findings(&mut self.runner, result);
        let has_new_stacks = has_new_index
            || !diff.stacks.is_empty()
            || !diff.shared.is_empty()
            || !diff.renewed.is_empty();
        result.stacks_changed |= has_new_stacks;
        let has_changed = has_new_stacks || !diff.files.is_empty();
        if has_changed {
            self.job = JobState::Due;
        }
        has_changed
    }

    /// Plans the stacks affected by the pending changes.
    ///
    /// After a keystroke in a widely shared module, this first waits for a pause in typing. Another
    /// keystroke in the same file restarts the planning, since it makes all of those plans
    /// obsolete.
    fn plan(
        &mut self,
        session: &Arc<Session>,
        all: &mut AnalysisView,
        edited: &BTreeSet<Arc<Path>>,
    ) -> (Snapshot, SnapshotDiff) {
        let mut changed = edited.intersection(&self.workspace.pending_changes.files);
        let Some(path) = changed
            .find(|it| is_widely_shared(&self.view.snapshot, it))
            .cloned()
        else {
            return self.analyzer.update(&mut self.workspace);
        };
        self.job = JobState::Due;
        loop {
            let version = all.document_versions.get(&path).copied();
            let is_outdated = {
                let session = session.clone();
                let path = path.clone();
                move || session.documents.get(&path).map(|it| it.version) != version
            };
            tasks::block_on(async {
                clock::pause(TYPING_PAUSE).await;
                Hold::Plans.wait_for_release().await;
            });
            if !is_outdated()
                && let Some(result) = self
                    .analyzer
                    .try_update(&mut self.workspace, &Interrupt::when(is_outdated))
            {
                return result;
            }
            all.update_document(session, &path, [&mut self.workspace]);
        }
    }

    pub(super) fn awaits_job(&self) -> bool {
        !matches!(self.job, JobState::Finished)
    }

    pub(super) fn start_due_job(&mut self, session: &Arc<Session>, editor: &Arc<Settings>) {
        if !matches!(self.job, JobState::Due) {
            return;
        }
        let has_base = !self.awaits_base && self.view.bases.iter().next().is_some();
        let job = Job {
            runner: self.runner.clone(),
            editor: editor.clone(),
            coverage: self.view.coverage.clone(),
            review: has_base.then(|| ReviewJob {
                workspace: self.workspace.clone(),
                analyzer: self.analyzer.fork(),
                bases: self.view.bases.clone(),
                kept_merge: self.kept_merge.clone(),
            }),
        };
        self.job = JobState::Running(job.start(session.clone()));
    }

    /// Applies the results that the background job has sent so far. Any change cancels the job, so
    /// they belong to the latest snapshot.
    pub(super) fn take_outcomes(&mut self, result: &mut AnalysisResult) {
        while let JobState::Running(job) = &self.job
            && let Ok(outcome) = job.outcomes.try_recv()
        {
            match outcome.unwrap_or_else(|panic| resume_unwind(panic)) {
                Outcome::Checked(runner) => {
                    self.runner = *runner;
                    self.cache_writer.save();
                }
                Outcome::Reviewed(Ok(review)) => {
                    self.review_failure = None;
                    self.view.show_review(review, result);
                }
                Outcome::Reviewed(Err(panic)) if panic.is::<LostRows>() => resume_unwind(panic),
                Outcome::Reviewed(Err(panic)) => {
                    self.review_failure = Some(describe_failure(&Failure::from_panic(panic).0));
                    self.view.show_review(None, result);
                }
                Outcome::Finished(coverage) => {
                    self.view.coverage = coverage;
                    self.job = JobState::Finished;
                    result.has_stale_decorations = true;
                }
            }
        }
    }

    /// Returns the view at the end of an analysis step. It also collects what the comparison with
    /// the base revision couldn't cover, and warns the user once about each important item.
    pub(super) fn finish(&mut self, session: &Session) -> WorkspaceView {
        let is_compared = !self.awaits_base && !self.awaits_job();
        let view = &mut self.view;
        view.is_compared = is_compared;
        // State makes up for most of what an incomplete base misses, so if every stack has state,
        // listing those items in the status is enough.
        let lacks_states = view
            .snapshot
            .stacks
            .iter_lazy()
            .any(|it| it.state.is_none());
        let failures = view
            .bases
            .describe_failures()
            .chain(self.review_failure.clone());
        let of_git = view.bases.iter().flat_map(|(_, it)| it.change.gaps.clone());
        let of_review = view
            .problems
            .review
            .iter()
            .flat_map(|review| &review.gaps)
            .map(|it| {
                (
                    it.message.describe(Medium::Editor),
                    it.hides_edits && lacks_states,
                )
            });
        let gaps = failures
            .map(|it| (it, true))
            .chain(of_git.map(|it| (it, lacks_states)));
        view.gaps.clear();
        for (gap, is_urgent) in gaps.chain(of_review) {
            if is_urgent && self.reported_gaps.insert(gap.clone()) {
                session.notify(MessageType::WARNING, gap.clone());
            }
            view.gaps.push(gap);
        }
        view.clone()
    }
}
