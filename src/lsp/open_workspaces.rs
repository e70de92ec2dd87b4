//! The workspaces that the client has open, and their analysis.
//!
//! While a workspace is loaded for the first time, the stacks of open files come first.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

use gantrycd_analysis::{Analyzer, Draft, Snapshot, SnapshotDiff};
use gantrycd_base::durations::adjustable;
use gantrycd_checks::Findings;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{Workspace, find_root, is_editable, is_same_arc};
use gantrycd_inputs::settings::Settings;
use gantrycd_network::elsewhere::IndexFacts;
use tokio::time::Instant;
use tower_lsp::ls_types::MessageType;

use super::analysis_loop::TYPING_PAUSE;
use super::comparison::{BaseStatus, Comparison};
use super::decorations::{SentHeadlines, StaleDecorations, UnsentChanges};
use super::draft::{MIN_STACKS, SharedDraft, is_widely_shared};
use super::file_watcher::FileChanges;
use super::help_pages;
use super::session::{Session, SessionChanges};
use super::view::AnalysisView;
use super::workspace_view::WorkspaceView;

/// The result of one step of the analysis.
#[derive(Default)]
pub(super) struct AnalysisResult {
    pub(super) view: Arc<AnalysisView>,
    /// Files whose findings may have changed.
    pub(super) changed_files: BTreeSet<Arc<Path>>,
    /// The findings of all files may have changed.
    pub(super) all_files_changed: bool,
    /// Some files have changed on disk.
    pub(super) has_file_changes: bool,
    /// Documents that the client opened, edited or closed.
    pub(super) edited_documents: BTreeSet<Arc<Path>>,
    /// The client has requested diagnostics and got those of a draft.
    pub(super) replaces_draft: bool,
    pub(super) stale_decorations: StaleDecorations,
    /// Stacks, claims or dependencies may have changed.
    pub(super) stacks_changed: bool,
    /// When the checks that compare stacks became due. `None` if they are not due.
    pub(super) deferred_since: Option<Instant>,
    /// Files that could not be read. `None` if that did not change.
    pub(super) warnings: Option<BTreeSet<String>>,
    /// The directories to watch, and the client's folders. `None` if they did not change.
    pub(super) watch_targets: Option<(BTreeSet<PathBuf>, BTreeSet<PathBuf>)>,
    /// Why the analysis has failed. The view then has the findings of an earlier one.
    pub(super) failure: Option<String>,
}

#[derive(Default)]
pub(super) struct OpenWorkspaces {
    /// The client's folders. Several can belong to one workspace.
    folders: BTreeSet<PathBuf>,
    workspaces: Vec<OpenWorkspace>,
    view: AnalysisView,
    deferred_since: Option<Instant>,
}

struct OpenWorkspace {
    workspace: Workspace,
    analyzer: Analyzer,
    /// The facts from the organization index that the analyzer has.
    index_facts: Option<Arc<IndexFacts>>,
    /// `None` until all states are loaded.
    findings: Option<Findings>,
    view: Option<Arc<WorkspaceView>>,
    opened_at: Instant,
    /// Whether the stacks of open files get a step of their own, before the others are loaded.
    starts_with_open_files: bool,
    unsent_changes: UnsentChanges,
    sent_headlines: SentHeadlines,
    comparison: Comparison,
}

impl OpenWorkspaces {
    /// Applies changes, and analyses what changed.
    pub(super) fn update(
        &mut self,
        session: &Arc<Session>,
        changes: SessionChanges,
    ) -> AnalysisResult {
        // first, so that a panic is not repeated with the same changes
        self.view.revision = self.view.revision.max(changes.revision);
        let mut result = AnalysisResult::default();
        if let Some(settings) = &changes.editor_settings {
            let is_same = self.view.editor_settings.has_same_decorations(settings);
            if !is_same && !self.workspaces.is_empty() {
                result.stale_decorations = StaleDecorations::ALL;
            }
            self.view.editor_settings = settings.clone();
        }
        if changes.has_lost_rows {
            let message =
                "The cache is damaged, and a state has changed. All stacks are read again.";
            session.log_to_client(MessageType::WARNING, message.to_owned());
            self.reset();
        }
        let folders_changed = self.update_folders(session, &changes);
        let mut directories_changed = folders_changed;
        for workspace in &mut self.workspaces {
            (workspace.workspace).set_variables(&self.view.editor_settings.variables);
            // first, because a reload reads all states
            workspace.read_remaining_modules(session, &self.view);
            directories_changed |= changes.files.reload(&mut workspace.workspace);
            let status = find_base_status(session, &changes, &workspace.workspace);
            workspace.comparison.note_change_on_disk(status);
        }
        result.changed_files = &changes.documents | &changes.compared_documents;
        for path in &result.changed_files {
            self.update_document(session, path);
        }
        result.edited_documents = changes.documents;
        result.replaces_draft = changes.has_sent_draft;
        result.all_files_changed = folders_changed;
        result.stacks_changed = folders_changed;
        self.view.is_partial = false;
        for workspace in &mut self.workspaces {
            // An unsaved edit of gantrycd.hcl can add directories.
            directories_changed |= workspace.workspace.pending_changes.layout;
            workspace.update_index_facts(session);
            workspace.update_comparison(session, &self.view.editor_settings);
            if changes.editor_settings.is_some() {
                workspace.comparison.note_new_snapshot();
            }
            if workspace.has_slow_update() {
                session.offer_draft(workspace.build_draft(&self.view));
            }
        }
        for workspace in &mut self.workspaces {
            let is_loading = workspace.findings.is_none();
            workspace.update(
                session,
                &mut self.view,
                &mut self.deferred_since,
                &mut result,
            );
            if is_loading {
                workspace.update_comparison(session, &self.view.editor_settings);
            }
        }
        result.deferred_since = self.deferred_since;
        let workspaces = self.workspaces.iter().map(|it| &it.workspace);
        if directories_changed {
            let directories = workspaces.clone().flat_map(Workspace::watched_directories);
            let directories = directories.map(Into::into).collect();
            result.watch_targets = Some((directories, self.folders.clone()));
        }
        result.has_file_changes = changes.files != FileChanges::None;
        if !self.view.is_partial && (result.all_files_changed || result.has_file_changes) {
            result.warnings = Some(workspaces.flat_map(Workspace::warnings).collect());
        }
        self.finish(session, result)
    }

    /// Runs the checks that compare stacks.
    pub(super) fn run_cross_stack_checks(&mut self, session: &Arc<Session>) -> AnalysisResult {
        let mut result = AnalysisResult::default();
        self.deferred_since = None;
        for workspace in &self.workspaces {
            if workspace.large_snapshot().is_some() {
                session.offer_draft(workspace.build_draft(&self.view));
            }
        }
        for open_workspace in &mut self.workspaces {
            if let (Some(findings), Some(view)) =
                (&mut open_workspace.findings, &open_workspace.view)
            {
                findings.update_cross_stack(&view.snapshot);
                result
                    .stale_decorations
                    .merge(open_workspace.unsent_changes.take(&view.snapshot));
                let headlines = &mut open_workspace.sent_headlines;
                let mut changed = findings.take_changed();
                headlines.add_changed_files(&changed);
                result.stale_decorations.lenses |= headlines.update(findings.by_file());
                result.changed_files.append(&mut changed);
                open_workspace.view = Some(Arc::new(view.updated(&view.snapshot, findings)));
            }
        }
        self.finish(session, result)
    }

    /// Continues the comparisons, and adds the view of all workspaces to a result.
    fn finish(&mut self, session: &Arc<Session>, mut result: AnalysisResult) -> AnalysisResult {
        let is_typing = self.deferred_since.is_some();
        for workspace in &mut self.workspaces {
            workspace.compare(session, &self.view.editor_settings, is_typing, &mut result);
        }
        if session.capabilities().code_descriptions {
            help_pages::write();
        }
        let views = self
            .workspaces
            .iter()
            .filter_map(|workspace| workspace.view.clone());
        self.view.workspaces = views.collect();
        AnalysisResult {
            view: Arc::new(self.view.clone()),
            ..result
        }
    }

    /// Opens and closes workspaces to match the client's folders. Returns whether any were opened
    /// or closed.
    fn update_folders(&mut self, session: &Session, changes: &SessionChanges) -> bool {
        for folder in &changes.removed_folders {
            self.folders.remove(folder);
        }
        self.folders.extend(changes.added_folders.iter().cloned());
        let mut roots: BTreeSet<_> = self
            .folders
            .iter()
            .map(|folder| find_root(folder))
            .collect();
        if roots.is_empty() {
            // the client opened files without a folder
            let documents = session.documents.iter();
            roots.extend(documents.filter_map(|document| document.key().parent().map(find_root)));
        }
        // a workspace includes the workspaces in its subdirectories
        let all_roots = roots.clone();
        roots.retain(|root| {
            !root
                .ancestors()
                .skip(1)
                .any(|above| all_roots.contains(above))
        });
        let count = self.workspaces.len();
        self.workspaces
            .retain(|open_workspace| roots.remove(&**open_workspace.workspace.root()));
        let has_changed = self.workspaces.len() != count || !roots.is_empty();
        if !roots.is_empty() {
            session.loading.set_active(true);
            let opened = roots.iter().map(|root| OpenWorkspace::open(session, root));
            self.workspaces.extend(opened);
            for path in session.open_paths() {
                self.update_document(session, &path);
            }
        }
        has_changed
    }

    fn update_document(&mut self, session: &Session, path: &Arc<Path>) {
        let workspaces = self.workspaces.iter_mut().map(|it| &mut it.workspace);
        self.view.update_document(session, path, workspaces);
    }

    /// Closes all workspaces after a failure. The next update opens them again.
    pub(super) fn reset(&mut self) {
        *self = Self {
            folders: std::mem::take(&mut self.folders),
            view: AnalysisView {
                revision: self.view.revision,
                editor_settings: self.view.editor_settings.clone(),
                ..AnalysisView::default()
            },
            ..Self::default()
        };
    }
}

impl OpenWorkspace {
    /// Reads the stacks of open files. The others are loaded later.
    fn open(session: &Session, root: &Path) -> Self {
        let registry = Arc::new(IdentityRegistry::built_in());
        let progress = session.loading.progress.clone();
        let opened_at = Instant::now();
        let mut workspace = Workspace::list(root, registry, progress);
        workspace.read_configuration_for(session.open_directories());
        workspace.use_cache();
        // The client may have opened documents while the files were read.
        workspace.load_first(session.open_directories());
        Self {
            opened_at,
            starts_with_open_files: !workspace.is_loaded(),
            workspace,
            analyzer: Analyzer::default(),
            index_facts: None,
            findings: None,
            view: None,
            unsent_changes: UnsentChanges::default(),
            sent_headlines: SentHeadlines::default(),
            comparison: Comparison::default(),
        }
    }

    /// The last snapshot, if its analysis can be slow.
    fn large_snapshot(&self) -> Option<&Snapshot> {
        let snapshot = self.view.as_ref().map(|view| &view.snapshot);
        snapshot.filter(|it| it.stacks.len() >= MIN_STACKS)
    }

    fn build_draft(&self, view: &AnalysisView) -> SharedDraft {
        let mut draft = SharedDraft::new(Draft::new(self.workspace.clone(), &self.analyzer), view);
        draft.loading_since = self.findings.is_none().then_some(self.opened_at);
        draft
    }

    /// Prepares the first analysis, and offers drafts for its duration.
    fn read_remaining_modules(&mut self, session: &Session, view: &AnalysisView) {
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

    fn has_slow_update(&self) -> bool {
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

    fn update_index_facts(&mut self, session: &Session) {
        let facts = session.index.facts(self.workspace.root());
        if !is_same_arc(facts.as_ref(), self.index_facts.as_ref()) {
            let applied = facts.clone().unwrap_or_default();
            applied.apply(&mut self.workspace, &mut self.analyzer);
            self.index_facts = facts;
        }
    }

    fn update_comparison(&mut self, session: &Session, editor: &Settings) {
        // The base comes after the first findings.
        if self.findings.is_some() {
            (self.comparison).update(session, editor, &mut self.workspace, &mut self.analyzer);
        }
    }

    /// Starts the next job of the comparison, and shows the result of the last one.
    fn compare(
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
        Arc::make_mut(view).show_comparison(comparison, result);
    }

    fn update(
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
        let settings = &all.editor_settings;
        result.stacks_changed |= diff.affects_stacks();
        let is_first = self.findings.is_none();
        let findings = if let Some(findings) = &mut self.findings {
            findings.update_single_stack(&snapshot, &diff, settings);
            if diff != SnapshotDiff::default() {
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
            // A key press must not wait for digests. The snapshots still read the cache.
            self.workspace.cache = None;
            self.findings.insert(check_first(&snapshot, settings))
        };
        let mut changed = findings.take_changed();
        self.sent_headlines.add_changed_files(&changed);
        if is_first {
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

/// Runs all checks. The cache is then saved in the background.
fn check_first(snapshot: &Snapshot, settings: &Settings) -> Findings {
    let findings = Findings::new(snapshot, settings);
    let snapshot = snapshot.clone();
    // If the system refuses the thread, only the next start is slower.
    _ = std::thread::Builder::new().spawn(move || snapshot.save_cache());
    findings
}
