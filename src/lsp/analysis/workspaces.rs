//! The workspaces that the client has open, and their analysis.

mod cache_writer;
mod open_workspace;
mod roots;
mod window;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_inputs::project::Workspace;
use tokio::time::Instant;
use tower_lsp::ls_types::MessageType;

use crate::analysis::decorations::StaleDecorations;
use crate::analysis::view::AnalysisView;
use crate::protocol::help_pages;
use crate::session::{Session, SessionChanges};
use crate::sources::file_watcher::FileChanges;
use open_workspace::OpenWorkspace;
use window::Window;

/// The result of one step of the analysis.
#[derive(Default)]
pub(crate) struct AnalysisResult {
    pub(crate) view: Arc<AnalysisView>,
    /// Files whose findings may have changed.
    pub(crate) changed_files: BTreeSet<Arc<Path>>,
    /// The findings of all files may have changed.
    pub(crate) all_files_changed: bool,
    /// Some files have changed on disk.
    pub(crate) has_file_changes: bool,
    /// Documents that the client opened, edited or closed.
    pub(crate) edited_documents: BTreeSet<Arc<Path>>,
    /// The client has requested diagnostics and got those of a draft.
    pub(crate) replaces_draft: bool,
    pub(crate) stale_decorations: StaleDecorations,
    /// Stacks, claims or dependencies may have changed.
    pub(crate) stacks_changed: bool,
    /// When the checks that compare stacks became due. `None` if they are not due.
    pub(crate) deferred_since: Option<Instant>,
    /// Files that could not be read. `None` if that did not change.
    pub(crate) warnings: Option<BTreeSet<String>>,
    /// The directories to watch, and the client's folders. `None` if they did not change.
    pub(crate) watch_targets: Option<(BTreeSet<PathBuf>, BTreeSet<PathBuf>)>,
    /// Why the analysis has failed. The view then has the findings of an earlier one.
    pub(crate) failure: Option<String>,
}

#[derive(Default)]
pub(crate) struct OpenWorkspaces {
    /// The client's folders. Several can belong to one workspace.
    folders: BTreeSet<PathBuf>,
    workspaces: Vec<OpenWorkspace>,
    /// Empty with fewer than two repositories.
    windows: Vec<Window>,
    view: AnalysisView,
    deferred_since: Option<Instant>,
}

impl OpenWorkspaces {
    /// Applies changes, and analyses what changed.
    pub(crate) fn update(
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
            directories_changed |= workspace.reload(session, &changes);
        }
        if directories_changed {
            self.windows = Window::list(&self.workspaces, std::mem::take(&mut self.windows));
        }
        for window in &mut self.windows {
            window.take_changes(session, &changes, &self.view.editor_settings);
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
        if self.windows.iter().any(Window::is_due) {
            self.deferred_since.get_or_insert_with(Instant::now);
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
    pub(crate) fn run_cross_stack_checks(&mut self, session: &Arc<Session>) -> AnalysisResult {
        let mut result = AnalysisResult::default();
        self.deferred_since = None;
        for workspace in &self.workspaces {
            if workspace.large_snapshot().is_some() || self.windows.iter().any(Window::is_slow) {
                session.offer_draft(workspace.build_draft(&self.view));
            }
        }
        for workspace in &mut self.workspaces {
            workspace.run_cross_stack_checks(&mut result);
        }
        for window in self.windows.iter_mut().filter(|it| it.is_due()) {
            result
                .stale_decorations
                .merge(window.analyse(session, &self.view));
        }
        self.finish(session, result)
    }

    /// Continues the comparisons, and adds the view of all workspaces to a result.
    fn finish(&mut self, session: &Arc<Session>, mut result: AnalysisResult) -> AnalysisResult {
        let is_typing = self.deferred_since.is_some();
        for workspace in &mut self.workspaces {
            workspace.compare(session, &self.view.editor_settings, is_typing, &mut result);
        }
        for window in &mut self.windows {
            window.compare(session, &self.view.editor_settings, is_typing);
            window.share(&mut self.workspaces, &mut result);
        }
        for view in self.workspaces.iter_mut().flat_map(|it| &mut it.view) {
            if !self
                .windows
                .iter()
                .any(|it| it.receivers.contains(&view.snapshot.root))
            {
                Arc::make_mut(view).show_window(Vec::new(), &mut result);
            }
        }
        if session.capabilities().code_descriptions {
            help_pages::write();
        }
        let views = self
            .workspaces
            .iter()
            .filter_map(|workspace| workspace.view.clone());
        self.view.workspaces = views.collect();
        let redactions = self
            .view
            .snapshots()
            .map(|snapshot| snapshot.stacks.redaction());
        self.view.redactions = redactions.filter(|it| !it.is_empty()).cloned().collect();
        AnalysisResult {
            view: Arc::new(self.view.clone()),
            ..result
        }
    }

    /// Opens and closes workspaces to match the client's folders and files. Returns whether any were opened
    /// or closed.
    fn update_folders(&mut self, session: &Session, changes: &SessionChanges) -> bool {
        for folder in &changes.removed_folders {
            self.folders.remove(folder);
        }
        self.folders.extend(changes.added_folders.iter().cloned());
        if !roots::update(session, &self.folders, &mut self.workspaces) {
            return false;
        }
        for path in session.open_paths() {
            self.update_document(session, &path);
        }
        true
    }

    fn update_document(&mut self, session: &Session, path: &Arc<Path>) {
        let of_windows = self.windows.iter_mut().flat_map(|it| &mut it.analysis);
        let workspaces = self
            .workspaces
            .iter_mut()
            .chain(of_windows)
            .map(|it| &mut it.workspace);
        self.view.update_document(session, path, workspaces);
    }

    /// Closes all workspaces after a failure. The next update opens them again.
    pub(crate) fn reset(&mut self) {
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
