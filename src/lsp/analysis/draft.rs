//! Keeps the editor responsive while a slow analysis is running.
//!
//! Before the first analysis, or a change that may affect 16 or more stacks, the analysis offers a
//! [`Draft`]: a copy of the workspace that plans stacks on demand. A request applies the latest
//! edits to the draft and evaluates just the stacks it needs. At startup, the draft only loads
//! state for stacks with open files.
//!
//! A draft can provide:
//!
//! - Completion for tags, comments and settings. Realms (the namespaces that IDs are unique in) and
//!   the owners of states come from the last analysis. At startup, completion waits for realms,
//!   outputs, `gantrycd.hcl` and files that no stack uses.
//! - Hovers for the value of a variable, local or module argument, and for a resource's identity
//!   without its relations to other stacks. Hovers for outputs, providers and other values in
//!   blocks with a gantrycd tag wait. At startup, so do hovers in a called module if state has to
//!   be loaded.
//! - Findings at the edit, computed from a single stack, for a module shared by 16 or more stacks.
//!   These may disappear again if the code turns out to be valid in another stack. Cross-stack
//!   findings wait.
//!
//! All other requests compare stacks, so they wait for the analysis. The exception is at startup,
//! when a request about a root module is answered from that one stack once loading has taken a
//! second.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, LazyLock};

use gantrycd_analysis::{Draft, Snapshot};
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::project::Repositories;
use gantrycd_inputs::settings::Settings;
use parking_lot::Mutex;
use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::time::Instant;

use super::view::AnalysisView;
use super::workspace_view::WorkspaceView;
use super::{Analysis, COMPLETE_ANSWER_TIMEOUT};
use crate::runtime::{clock, tasks};
use crate::session::Session;

/// The number of affected stacks at which a draft is worthwhile. With fewer, the full analysis is
/// fast enough.
pub(crate) const MIN_STACKS: usize = 16;

/// A separate thread pool for drafts, which would be queued behind the analysis in the shared one.
static POOL: LazyLock<Option<ThreadPool>> = LazyLock::new(|| {
    let threads = rayon::current_num_threads().min(4);
    ThreadPoolBuilder::new().num_threads(threads).build().ok()
});

/// A workspace's draft, which requests take turns updating and querying.
pub(crate) struct SharedDraft {
    root: Arc<Path>,
    repositories: Repositories,
    /// When the workspace's first analysis started. `None` if the draft is based on a completed
    /// analysis.
    loading_since: Option<Instant>,
    /// The draft itself, or `None` if a query has panicked.
    content: Mutex<Option<DraftContent>>,
}

struct DraftContent {
    draft: Draft,
    editor_settings: Arc<Settings>,
    /// The documents to keep in sync with the session, including those that have been closed since.
    documents: BTreeSet<Arc<Path>>,
    /// How many of the session's pending file events have been applied to the draft.
    file_event_count: usize,
}

impl Analysis {
    /// Makes `draft` available to requests until the current analysis step ends.
    pub(super) fn offer_draft(&self, draft: SharedDraft) {
        self.drafts.send_modify(|all| all.push(Arc::new(draft)));
    }

    /// Offers the draft of a workspace that is still loading. If a document is open, the draft's
    /// stacks are discovered right away, which would take twice as long while competing with the
    /// first analysis.
    pub(super) fn offer_first_draft(&self, mut draft: SharedDraft, started_at: Instant) {
        draft.loading_since = Some(started_at);
        if !self.session.documents.is_empty()
            && let Some(content) = draft.content.get_mut()
        {
            content.update(&self.session);
        }
        self.offer_draft(draft);
    }

    /// Waits for a draft that covers `path`. None may ever be offered, so callers should race this
    /// against the full analysis.
    pub(crate) async fn wait_for_draft(&self, path: &Path) -> Option<Arc<SharedDraft>> {
        let directory = path.parent()?;
        let find = |all: &[Arc<SharedDraft>]| {
            all.iter()
                .find(|it| it.repositories.covers(&it.root, directory))
                .cloned()
        };
        let mut drafts = self.drafts.subscribe();
        let drafts = drafts.wait_for(|all| find(all).is_some()).await.ok()?;
        find(&drafts)
    }

    /// Like [`Self::view`], but if the first analysis is slow and `path` is in a root module,
    /// returns a partial view with just one stack that uses the file.
    pub(crate) async fn view_of(&self, path: Arc<Path>) -> Arc<AnalysisView> {
        let early = async {
            let shared = self
                .wait_for_draft(&path)
                .await
                .filter(|it| it.is_loading())?;
            shared.wait_for_quick_load().await;
            let query = shared.query(&self.session, move |draft, mut view| {
                // A called module can behave differently for each caller, so one stack isn't
                // enough.
                let directory = path.parent()?;
                if draft.is_called(directory)
                    || draft.snapshot().nodes_of_directory(directory).is_empty()
                {
                    return None;
                }
                view.workspaces = vec![check_file(draft, &path, &view.editor_settings)?.into()];
                Some(Arc::new(view))
            });
            query.await
        };
        self.view_or(early).await.into_inner()
    }
}

impl SharedDraft {
    /// Wraps `draft` so that requests can use it. `view` supplies the documents and editor settings
    /// that the draft already reflects.
    pub(super) fn new(draft: Draft, view: &AnalysisView) -> Self {
        Self {
            root: draft.workspace.root().clone(),
            repositories: draft.workspace.repositories().clone(),
            loading_since: None,
            content: Mutex::new(Some(DraftContent {
                draft,
                editor_settings: view.editor_settings.clone(),
                documents: view.document_versions.keys().cloned().collect(),
                file_event_count: 0,
            })),
        }
    }

    pub(crate) fn is_loading(&self) -> bool {
        self.loading_since.is_some()
    }

    /// Waits until the workspace has been loading for `COMPLETE_ANSWER_TIMEOUT`. Most workspaces
    /// finish within that time, so an earlier answer that ignores the other stacks would only
    /// mislead.
    pub(crate) async fn wait_for_quick_load(&self) {
        if let Some(since) = self.loading_since {
            clock::sleep_until(since + COMPLETE_ANSWER_TIMEOUT).await;
        }
    }

    /// Brings the draft up to date and runs `query` on it, along with a view of the draft that
    /// contains no findings.
    pub(crate) async fn query<T: Send + 'static>(
        self: Arc<Self>,
        session: &Arc<Session>,
        query: impl FnOnce(&Draft, AnalysisView) -> Option<T> + Send + 'static,
    ) -> Option<T> {
        session.file_events.wait_until_delivered().await;
        let session = session.clone();
        let request = Arc::new(());
        let waiting = Arc::downgrade(&request);
        let answer = tasks::in_thread(move || {
            let mut slot = self.content.lock();
            if waiting.strong_count() == 0 {
                // The request was canceled while it waited for the draft.
                return None;
            }
            let mut content = slot.take()?;
            let answer = run_beside_analysis(|| {
                let view = content.update(&session);
                query(&content.draft, view)
            });
            *slot = Some(content);
            answer
        });
        answer.await.ok()?
    }
}

impl DraftContent {
    /// Applies the session's pending changes to the draft and returns a view of the result. The
    /// changes remain pending, so that the next analysis step still sees them.
    fn update(&mut self, session: &Session) -> AnalysisView {
        let pending = session.pending_changes.lock();
        let has_new_files = pending.file_event_count > self.file_event_count;
        let files = pending.files.clone();
        self.file_event_count = pending.file_event_count;
        if let Some(settings) = &pending.editor_settings {
            self.editor_settings = settings.clone();
        }
        drop(pending);

        let workspace = &mut self.draft.workspace;
        workspace.set_variables(&self.editor_settings.variables);
        // Don't reload at startup, since that could read the state of every stack.
        if has_new_files && workspace.is_loaded() {
            files.reload(workspace);
        }
        let mut view = AnalysisView {
            editor_settings: self.editor_settings.clone(),
            is_partial: true,
            ..AnalysisView::default()
        };
        self.documents.append(&mut session.open_paths());
        for path in &self.documents {
            view.update_document(session, path, [&mut *workspace]);
            if let Some(directory) = path.parent() {
                workspace.load_states_of(directory);
            }
        }
        self.draft.update();
        view.workspaces =
            vec![WorkspaceView::new(self.draft.snapshot(), Default::default()).into()];
        view
    }
}

/// Runs `query` on the drafts' thread pool. Returns `None` if its threads couldn't be started.
pub(super) fn run_beside_analysis<T: Send>(query: impl FnOnce() -> Option<T> + Send) -> Option<T> {
    POOL.as_ref()?.install(query)
}

/// Plans the first stack that uses `path`, if any, and runs the single-stack checks on that file.
pub(crate) fn check_file(
    draft: &Draft,
    path: &Arc<Path>,
    editor: &Settings,
) -> Option<WorkspaceView> {
    let all = draft.snapshot();
    let node = all.nodes_of_file(all.file(path)?).first();
    let snapshot = draft.plan_only(node.iter().map(|it| it.stack).collect());
    let findings = CheckRunner::without_comparison(&snapshot, [path.clone()], editor);
    Some(WorkspaceView::new(&snapshot, findings))
}

/// Whether `path` belongs to a module used by at least [`MIN_STACKS`] stacks.
pub(crate) fn is_widely_shared(snapshot: &Snapshot, path: &Path) -> bool {
    let nodes = snapshot.file(path).map(|file| snapshot.nodes_of_file(file));
    let stacks = nodes
        .unwrap_or_default()
        .chunk_by(|a, b| a.stack == b.stack);
    stacks.count() >= MIN_STACKS
}
