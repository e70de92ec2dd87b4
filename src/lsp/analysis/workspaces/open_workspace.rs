//! The analysis of one workspace. While it is loaded for the first time, the stacks of open files come
//! first.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

use gantrycd_analysis::{Analyzer, Draft, Snapshot, SnapshotDiff};
use gantrycd_base::durations::adjustable;
use gantrycd_checks::Findings;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{Workspace, is_editable, is_same_arc};
use gantrycd_inputs::settings::{Settings, WorkspaceExtent};
use gantrycd_network::elsewhere::IndexFacts;
use tokio::time::Instant;

use super::AnalysisResult;
use super::cache_writer::CacheWriter;
use crate::analysis::comparison::{BaseStatus, Comparison};
use crate::analysis::decorations::{SentHeadlines, StaleDecorations, UnsentChanges};
use crate::analysis::draft::{MIN_STACKS, SharedDraft, is_widely_shared};
use crate::analysis::view::AnalysisView;
use crate::analysis::workspace_view::WorkspaceView;
use crate::main_loop::TYPING_PAUSE;
use crate::session::{Session, SessionChanges};
use crate::sources::file_watcher::FileChanges;

pub(super) struct OpenWorkspace {
    pub(super) workspace: Workspace,
    analyzer: Analyzer,
    cache_writer: CacheWriter,
    /// The facts from the organization index that the analyzer has.
    index_facts: Option<Arc<IndexFacts>>,
    /// `None` until all states are loaded.
    pub(super) findings: Option<Findings>,
    pub(super) view: Option<Arc<WorkspaceView>>,
    opened_at: Instant,
    /// Whether the stacks of open files get a step of their own, before the others are loaded.
    pub(super) starts_with_open_files: bool,
    unsent_changes: UnsentChanges,
    sent_headlines: SentHeadlines,
    pub(super) comparison: Comparison,
}

impl OpenWorkspace {
    /// Reads the stacks of open files. The others are loaded later.
    pub(super) fn open(session: &Session, root: &Path, extent: WorkspaceExtent) -> Self {
        let registry = Arc::new(IdentityRegistry::built_in());
        let progress = session.loading.progress.clone();
        let opened_at = Instant::now();
        let mut workspace = Workspace::list(root, extent, registry, progress);
        workspace.read_configuration_for(session.open_directories());
        workspace.use_cache();
        // The client may have opened documents while the files were read.
        workspace.load_first(session.open_directories());
        Self {
            opened_at,
            starts_with_open_files: !workspace.is_loaded(),
            workspace,
            analyzer: Analyzer::default(),
            cache_writer: CacheWriter::default(),
            index_facts: None,
            findings: None,
            view: None,
            unsent_changes: UnsentChanges::default(),
            sent_headlines: SentHeadlines::default(),
            comparison: Comparison::default(),
        }
    }

    /// Reads changed files again. Returns whether the watched directories may have changed.
    pub(super) fn reload(&mut self, session: &Session, changes: &SessionChanges) -> bool {
        let has_new_listing = changes.files.reload(&mut self.workspace);
        let status = find_base_status(session, changes, &self.workspace);
        self.comparison.note_change_on_disk(status);
        if changes.files != FileChanges::None || changes.editor_settings.is_some() {
            self.comparison.forget_merge();
        }
        has_new_listing
    }

    pub(super) fn run_cross_stack_checks(&mut self, result: &mut AnalysisResult) {
        let (Some(findings), Some(view)) = (&mut self.findings, &self.view) else {
            return;
        };
        findings.update_cross_stack(&view.snapshot);
        self.cache_writer.save();
        result
            .stale_decorations
            .merge(self.unsent_changes.take(&view.snapshot));
        let mut changed = findings.take_changed();
        self.sent_headlines.add_changed_files(&changed);
        result.stale_decorations.lenses |= self.sent_headlines.update(findings.by_file());
        result.changed_files.append(&mut changed);
        self.view = Some(Arc::new(view.updated(&view.snapshot, findings)));
    }

    /// The last snapshot, if its analysis can be slow.
    pub(super) fn large_snapshot(&self) -> Option<&Snapshot> {
        let snapshot = self.view.as_ref().map(|view| &view.snapshot);
        snapshot.filter(|it| it.stacks.len() >= MIN_STACKS)
    }

    pub(super) fn build_draft(&self, view: &AnalysisView) -> SharedDraft {
        let mut draft = SharedDraft::new(Draft::new(self.workspace.clone(), &self.analyzer), view);
        draft.loading_since = self.findings.is_none().then_some(self.opened_at);
        draft
    }

    /// Prepares the first analysis, and offers drafts for its duration.
    pub(super) fn read_remaining_modules(&mut self, session: &Session, view: &AnalysisView) {
        if self.starts_with_open_files || self.findings.is_some() {
            return;
        }
        if !self.workspace.is_loaded() {
            // This draft is ready earlier than the next one, and has fewer stacks to discover.
            let mut first = self.build_draft(view);
            first.directories = Some(self.workspace.priority_directories.clone());
            session.offer_draft(first);
            self.workspace.load_modules();
        }
        session.offer_draft(self.build_draft(view));
    }

    pub(super) fn has_slow_update(&self) -> bool {
        let changes = &self.workspace.pending_changes;
        self.large_snapshot().is_some_and(|snapshot| {
            let mut files = changes.files.iter();
            changes.states_or_listing
                || changes.editor_variables
                || files.len().max(changes.stacks.len()) >= MIN_STACKS
                || files.any(|path| snapshot.stacks_affected_by(path).len() >= MIN_STACKS)
        })
    }

    /// Shows the findings in the root modules of open files, which need no other stack.
    fn check_open_files(&mut self, settings: &Settings) {
        if self.workspace.priority_directories.is_empty() {
            return;
        }
        let mut draft = Draft::new(self.workspace.clone(), &self.analyzer);
        draft.update();
        let snapshot = draft.plan_first_roots();
        let files = snapshot.editable_files().map(|file| file.path.clone());
        let findings = Findings::without_comparison(&snapshot, files, settings);
        self.view = Some(Arc::new(WorkspaceView::new(&snapshot, findings)));
    }

    /// Updates the snapshot. After a key press in a widely shared module, it first waits for a pause. A
    /// further key press there stops the plans, because it outdates all of them.
    fn analyse(
        &mut self,
        session: &Arc<Session>,
        view: &mut AnalysisView,
        edited: &BTreeSet<Arc<Path>>,
    ) -> (Snapshot, SnapshotDiff) {
        if self.findings.is_none() {
            // Tests hold the analysis here.
            sleep(adjustable("FIRST_PLANS", Duration::ZERO));
            self.workspace.load_all();
            return self.analyzer.update(&mut self.workspace);
        }
        if self.workspace.pending_changes.stored_states {
            self.cache_writer.attach(&mut self.workspace);
        }
        let is_shared = |path: &&Arc<Path>| {
            self.large_snapshot()
                .is_some_and(|it| is_widely_shared(it, path))
        };
        let changed = &self.workspace.pending_changes.files;
        let Some(path) = edited.intersection(changed).find(is_shared).cloned() else {
            return self.analyzer.update(&mut self.workspace);
        };
        loop {
            let version = view.document_versions.get(&path).copied();
            let is_outdated = {
                let (session, path) = (session.clone(), path.clone());
                move || session.documents.get(&path).map(|it| it.version) != version
            };
            sleep(adjustable("SHARED_PLANS", TYPING_PAUSE));
            if !is_outdated()
                && let Some(result) = self.analyzer.try_update(&mut self.workspace, is_outdated)
            {
                return result;
            }
            view.update_document(session, &path, [&mut self.workspace]);
        }
    }

    pub(super) fn update_index_facts(&mut self, session: &Session) {
        let facts = session.index.facts(self.workspace.root());
        if !is_same_arc(facts.as_ref(), self.index_facts.as_ref()) {
            let applied = facts.clone().unwrap_or_default();
            applied.apply(&mut self.workspace, &mut self.analyzer);
            self.index_facts = facts;
            self.comparison.forget_merge();
        }
    }

    pub(super) fn update_comparison(&mut self, session: &Session, editor: &Settings) {
        // The base comes after the first findings.
        if self.findings.is_some() {
            (self.comparison).update(session, editor, &mut self.workspace, &mut self.analyzer);
        }
    }

    /// Starts the next job of the comparison, and shows the result of the last one.
    pub(super) fn compare(
        &mut self,
        session: &Arc<Session>,
        editor: &Arc<Settings>,
        is_typing: bool,
        result: &mut AnalysisResult,
    ) {
        let (Some(findings), Some(view)) = (&self.findings, &mut self.view) else {
            return;
        };
        let (comparison, findings) = (&mut self.comparison, (!is_typing).then_some(findings));
        comparison.start_next(session, editor, (&self.workspace, &self.analyzer), findings);
        // The members of a window report their own gaps.
        if !self.workspace.repositories().extent.is_window() {
            comparison.report_gaps(session, &view.snapshot);
        }
        Arc::make_mut(view).show_comparison(comparison, result);
    }

    pub(super) fn update(
        &mut self,
        session: &Arc<Session>,
        all: &mut AnalysisView,
        deferred_since: &mut Option<Instant>,
        result: &mut AnalysisResult,
    ) {
        if std::mem::take(&mut self.starts_with_open_files) {
            self.check_open_files(&all.editor_settings);
            all.is_partial = true;
            return;
        }
        let (snapshot, diff) = self.analyse(session, all, &result.edited_documents);
        self.cache_writer.detach(&mut self.workspace);
        let settings = &all.editor_settings;
        result.stacks_changed |= diff.affects_stacks() || !diff.renewed.is_empty();
        let is_first = self.findings.is_none();
        let findings = if let Some(findings) = &mut self.findings {
            findings.update_single_stack(&snapshot, &diff, settings);
            if diff.affects_stacks() || !diff.files.is_empty() {
                deferred_since.get_or_insert_with(Instant::now);
                self.comparison.note_new_snapshot();
                // The search for changed decorations can take longer than the plan.
                let client = session.capabilities();
                if let Some(before) = &self.view
                    && (client.refreshes_lenses || client.refreshes_hints)
                {
                    self.unsent_changes.add(&before.snapshot, &diff);
                }
            }
            findings
        } else {
            result.all_files_changed = true;
            result.stale_decorations = StaleDecorations::ALL;
            self.findings.insert(Findings::new(&snapshot, settings))
        };
        let mut changed = findings.take_changed();
        // The review takes over the findings, and assumes the base for a state that is older than it.
        let was_old = self
            .view
            .as_ref()
            .is_some_and(|view| !view.old_states.is_disjoint(&diff.renewed));
        if was_old || !diff.renewed.is_empty() && !changed.is_empty() {
            self.comparison.note_new_snapshot();
        }
        self.sent_headlines.add_changed_files(&changed);
        if is_first {
            self.cache_writer.save();
            self.sent_headlines.update(findings.by_file());
        }
        result.changed_files.append(&mut changed);
        self.view = Some(Arc::new(match &self.view {
            Some(view) => view.updated(&snapshot, findings),
            None => WorkspaceView::new(&snapshot, findings.by_file().clone()),
        }));
    }
}

/// The effect of some changes on the answer of git. The workspace has reloaded their files.
fn find_base_status(
    session: &Session,
    changes: &SessionChanges,
    workspace: &Workspace,
) -> BaseStatus {
    let paths = match &changes.files {
        _ if changes.has_moved_branch => return BaseStatus::Outdated,
        FileChanges::All => return BaseStatus::Outdated,
        FileChanges::None => return BaseStatus::Current,
        FileChanges::Paths(paths) => paths,
    };
    let is_open = |path: &PathBuf| session.documents.contains_key(&**path);
    let is_stored = |path: &PathBuf| {
        path.iter()
            .any(|name| name == ".git" || name == ".gantrycd")
    };
    if !workspace.pending_changes.files.is_empty() || paths.iter().any(is_open) {
        BaseStatus::Outdated
    } else if paths.iter().all(|it| is_stored(it) || !is_editable(it)) {
        BaseStatus::Current
    } else {
        BaseStatus::Doubtful
    }
}
