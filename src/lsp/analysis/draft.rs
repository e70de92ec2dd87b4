//! Answers while the analysis is busy.
//!
//! Before slow work, the analysis leaves a [`Draft`] of its workspace in the session. A request
//! applies the latest changes to it, and evaluates only the stacks that it needs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use gantrycd_analysis::{Draft, Snapshot};
use gantrycd_base::durations::adjustable;
use gantrycd_checks::Findings;
use gantrycd_inputs::project::Repositories;
use gantrycd_inputs::settings::Settings;
use gantrycd_views::ide;
use parking_lot::Mutex;
use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::time::{Instant, sleep_until};
use tower_lsp::ls_types as lsp;

use crate::publish::convert;
use crate::session::document::Document;
use crate::session::{LOADING_TIMEOUT, Session};
use crate::sources::file_watcher::FileChanges;

use crate::analysis::view::{AnalysisView, OpenFile};
use crate::analysis::workspace_view::WorkspaceView;

/// With fewer stacks, the whole analysis is fast enough.
pub(crate) const MIN_STACKS: usize = 16;

/// In the common pool, a draft would wait for the analysis.
static POOL: LazyLock<Option<ThreadPool>> = LazyLock::new(|| {
    let threads = rayon::current_num_threads().min(4);
    ThreadPoolBuilder::new().num_threads(threads).build().ok()
});

pub(crate) struct SharedDraft {
    root: Arc<Path>,
    repositories: Repositories,
    /// If set, the modules of other directories may be missing.
    pub(crate) directories: Option<BTreeSet<PathBuf>>,
    /// When the first analysis began. `None` if the draft has the results of one.
    pub(crate) loading_since: Option<Instant>,
    /// The changes on disk that the draft has not read yet.
    pub(crate) files: Mutex<FileChanges>,
    pub(crate) editor_settings: Mutex<Arc<Settings>>,
    /// The draft and its open documents. `None` after a panic.
    content: Mutex<Option<(Draft, BTreeSet<Arc<Path>>)>>,
}

impl SharedDraft {
    /// `view` has the documents and the settings of the draft.
    pub(crate) fn new(draft: Draft, view: &AnalysisView) -> Self {
        let documents = view.document_versions.keys().cloned().collect();
        Self {
            root: draft.workspace.root().clone(),
            repositories: draft.workspace.repositories().clone(),
            directories: None,
            loading_since: None,
            files: Mutex::default(),
            editor_settings: Mutex::new(view.editor_settings.clone()),
            content: Mutex::new(Some((draft, documents))),
        }
    }

    fn has_file(&self, path: &Path) -> bool {
        let only = self.directories.as_ref().zip(path.parent());
        path.parent()
            .is_some_and(|it| self.repositories.covers(&self.root, it))
            && only.is_none_or(|(all, own)| all.contains(own))
    }

    /// Most workspaces load so quickly that a result without the other states would only flicker.
    async fn wait_for_quick_load(&self) {
        if let Some(since) = self.loading_since {
            sleep_until(since + adjustable("LOADING", LOADING_TIMEOUT)).await;
        }
    }

    /// Updates the draft, and runs a query. It also gets a view of the draft, without findings.
    async fn query<T: Send + 'static>(
        self: Arc<Self>,
        session: &Arc<Session>,
        query: impl FnOnce(&Session, &Draft, &AnalysisView) -> Option<T> + Send + 'static,
    ) -> Option<T> {
        session.file_events.wait_until_delivered().await;
        let session = session.clone();
        let (reply, result) = tokio::sync::oneshot::channel();
        tokio::task::spawn_blocking(move || {
            let mut content = self.content.lock();
            // Editors cancel a request with the next key press.
            let (mut draft, mut documents) = content.take_if(|_| !reply.is_closed())?;
            let answer = POOL.as_ref()?.install(|| {
                let view = self.update(&session, &mut draft, &mut documents);
                query(&session, &draft, &view)
            });
            *content = Some((draft, documents));
            reply.send(answer?).ok()
        });
        result.await.ok()
    }

    fn update(
        &self,
        session: &Session,
        draft: &mut Draft,
        documents: &mut BTreeSet<Arc<Path>>,
    ) -> AnalysisView {
        let mut view = AnalysisView {
            editor_settings: self.editor_settings.lock().clone(),
            ..AnalysisView::default()
        };
        let workspace = &mut draft.workspace;
        workspace.set_variables(&view.editor_settings.variables);
        // Otherwise a reload would read all states.
        if workspace.is_loaded() {
            let files = std::mem::take(&mut *self.files.lock());
            files.reload(workspace);
        }
        if self.loading_since.is_some() {
            workspace.load_first(session.open_directories());
        }
        documents.append(&mut session.open_paths());
        for path in &*documents {
            view.update_document(session, path, [&mut *workspace]);
        }
        draft.update();
        let workspace = WorkspaceView::new(draft.snapshot(), Default::default());
        view.workspaces = vec![Arc::new(workspace)];
        view
    }
}

/// Waits until the analysis leaves a draft with the file, which may never happen.
async fn wait_for_draft(session: &Session, path: &Path) -> Option<Arc<SharedDraft>> {
    let find = |all: &[Arc<SharedDraft>]| all.iter().find(|it| it.has_file(path)).cloned();
    let mut drafts = session.drafts.subscribe();
    let drafts = drafts.wait_for(|all| find(all).is_some()).await.ok()?;
    find(&drafts)
}

/// `None` if only the analysis can answer.
pub(crate) async fn completion(
    session: &Arc<Session>,
    at: lsp::TextDocumentPositionParams,
) -> Option<Option<lsp::CompletionResponse>> {
    let shared = wait_for_draft(session, &session.path_of(&at.text_document.uri)?).await?;
    let is_loading = shared.loading_since.is_some();
    let answer = shared.query(session, move |session, _, view| {
        let file = OpenFile::new(session, view, &at.text_document.uri)?;
        let offset = file.offset(at.position);
        let must_wait =
            is_loading && ide::completes_from_other_stacks(file.snapshot, &file.path, offset);
        (!must_wait).then(|| convert::completion(&file, offset))
    });
    answer.await
}

/// `None` unless the cursor is at a value.
pub(crate) async fn hover(
    session: &Arc<Session>,
    at: lsp::TextDocumentPositionParams,
) -> Option<lsp::Hover> {
    let shared = wait_for_draft(session, &session.path_of(&at.text_document.uri)?).await?;
    shared.wait_for_quick_load().await;
    let answer = shared.query(session, move |session, draft, view| {
        let file = OpenFile::new(session, view, &at.text_document.uri)?;
        let has_states = has_states_of(draft, &file.path);
        has_states
            .then(|| convert::hover_with(&file, file.offset(at.position), ide::value_hover))?
    });
    answer.await
}

/// The diagnostics of a document that the analysis has not seen yet, from one of its stacks. `None` if
/// the client should wait for the analysis.
pub(crate) async fn diagnostics(
    session: &Arc<Session>,
    path: Arc<Path>,
) -> Option<(Document, Vec<lsp::Diagnostic>)> {
    let shared = wait_for_draft(session, &path).await?;
    shared.wait_for_quick_load().await;
    let analysed = session.view.borrow().clone();
    let mut workspaces = analysed.workspaces.iter();
    let before = workspaces
        .find(|it| it.snapshot.file(&path).is_some())
        .cloned();
    let document = session.documents.get(&path)?.clone();
    if let Some(before) = &before {
        if shared.loading_since.is_none() && !is_widely_shared(&before.snapshot, &path) {
            return None;
        }
        if before.snapshot.source(&path)?.is_same(&document.source) {
            // The user may have undone an edit that is still being analysed.
            let is_undone = *analysed.document_versions.get(&path)? != document.version;
            return is_undone.then(|| (document, analysed.diagnostics(session, &path)));
        }
    }
    let is_loading = shared.loading_since.is_some();
    let answer = shared.query(session, move |session, draft, view| {
        let file = draft.snapshot().file(&path)?;
        // Without earlier findings, one caller of a module would decide about the whole file.
        let may_check =
            before.is_some() || is_loading && draft.first_roots().contains(path.parent()?);
        if !may_check || !file.source().is_same(&document.source) {
            return None;
        }
        let stack = draft.snapshot().nodes_of_file(file).first()?.stack;
        let snapshot = draft.plan_only([stack].into());
        let findings =
            Findings::without_comparison(&snapshot, [path.clone()], &view.editor_settings);
        let fresh = WorkspaceView::new(&snapshot, findings);
        let before = before.as_deref().unwrap_or(&fresh);
        let shown = before.shown_after_edit(&path, &fresh)?;
        let diagnostics = shown
            .iter()
            .map(|shown| convert::diagnostic(session, shown, Some(file.source())));
        Some((document, diagnostics.collect()))
    });
    answer.await
}

/// Whether the states of all stacks that use a file are loaded.
fn has_states_of(draft: &Draft, path: &Path) -> bool {
    draft.workspace.is_loaded()
        || path
            .parent()
            .is_some_and(|it| draft.first_roots().contains(it))
}

/// Whether a file belongs to a module of at least [`MIN_STACKS`] stacks.
pub(crate) fn is_widely_shared(snapshot: &Snapshot, path: &Path) -> bool {
    let nodes = snapshot.file(path).map(|file| snapshot.nodes_of_file(file));
    let stacks = nodes
        .unwrap_or_default()
        .chunk_by(|a, b| a.stack == b.stack);
    stacks.count() >= MIN_STACKS
}
