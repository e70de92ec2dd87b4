//! Answers while the analysis is busy.
//!
//! Before slow work, the analysis offers a [`Draft`] of its workspace. A request applies the latest
//! changes to it, and evaluates only the stacks that it needs.
//!
//! Slow work is the first analysis, and a change that may concern 16 or more stacks. At the start,
//! the draft has only the states of the open stacks.
//!
//! | result | from the draft | waits for the analysis |
//! |---|---|---|
//! | completion | tags, comments, settings. Realms and the owners of states are those of the last analysis | at the start: realms, outputs, `gantrycd.hcl`, and files that no stack uses |
//! | hover | the value of a variable, a local or an argument in a module | identities, outputs, providers, and blocks with a gantrycd tag. At the start, also a called module, if states must be loaded |
//! | findings at the edit | one stack checks a module of 16 or more stacks, and at the start any open file | findings between stacks |
//!
//! All other requests compare stacks, so they wait. A finding from one stack can disappear again,
//! because the text is valid in another stack. At the start, a request about a root module that has
//! waited for a second gets its answer from that one stack.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use gantrycd_analysis::{Draft, Snapshot};
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::project::Repositories;
use gantrycd_inputs::settings::Settings;
use parking_lot::Mutex;
use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::time::Instant;

use super::view::AnalysisView;
use super::workspace_view::WorkspaceView;
use super::{Analysis, PATIENCE};
use crate::runtime::{clock, tasks};
use crate::session::Session;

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
    /// When the first analysis began. `None` if the draft has the results of one.
    loading_since: Option<Instant>,
    /// `None` after a panic.
    content: Mutex<Option<DraftContent>>,
}

struct DraftContent {
    draft: Draft,
    editor_settings: Arc<Settings>,
    /// The documents that are or were open.
    documents: BTreeSet<Arc<Path>>,
    /// How many of the session's pending file events it has.
    file_event_count: usize,
}

impl Analysis {
    /// Lets requests use a draft until this step ends.
    pub(super) fn offer_draft(&self, draft: SharedDraft) {
        self.drafts.send_modify(|all| all.push(Arc::new(draft)));
    }

    /// Offers the draft of a workspace that is still loading. If a file is open, it also finds the
    /// stacks of the draft, which would take twice as long beside the first analysis.
    pub(super) fn offer_first_draft(&self, mut draft: SharedDraft, started_at: Instant) {
        draft.loading_since = Some(started_at);
        if !self.session.documents.is_empty()
            && let Some(content) = draft.content.get_mut()
        {
            content.update(&self.session);
        }
        self.offer_draft(draft);
    }

    /// Waits for a draft with the file, which may never come.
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

    /// Like [`Self::view`]. But if the first analysis is slow, the view has only one stack of the file.
    pub(crate) async fn view_of(&self, path: Arc<Path>) -> Arc<AnalysisView> {
        let early = async {
            let shared = self
                .wait_for_draft(&path)
                .await
                .filter(|it| it.is_loading())?;
            shared.wait_for_quick_load().await;
            let query = shared.query(&self.session, move |draft, mut view| {
                // One caller of a module must not answer for all.
                if draft.is_called(path.parent()?) {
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
    /// Wraps a draft, so that requests can use it. `view` has the documents and the settings of the
    /// draft.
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

    /// Waits a short time for the workspace to load. Most workspaces load so quickly that an answer
    /// without the other stacks would only mislead.
    pub(crate) async fn wait_for_quick_load(&self) {
        self.wait_while_loading(PATIENCE).await;
    }

    pub(crate) async fn wait_while_loading(&self, time: Duration) {
        if let Some(since) = self.loading_since {
            clock::sleep_until(since + time).await;
        }
    }

    /// Updates the draft, and runs a query. It also gets a view of the draft, without findings.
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
                // Editors cancel a request with the next key press.
                return None;
            }
            let mut content = slot.take()?;
            let answer = POOL.as_ref()?.install(|| {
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
    /// Applies the changes of the session to the draft, and returns its view. The changes stay
    /// pending in the session, for the next step of the analysis.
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
        // At the start, a reload could read all states.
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

/// Plans and checks the first stack that uses a file.
pub(crate) fn check_file(
    draft: &Draft,
    path: &Arc<Path>,
    editor: &Settings,
) -> Option<WorkspaceView> {
    let all = draft.snapshot();
    let stack = all.nodes_of_file(all.file(path)?).first()?.stack;
    let snapshot = draft.plan_only([stack].into());
    let findings = CheckRunner::without_comparison(&snapshot, [path.clone()], editor);
    Some(WorkspaceView::new(&snapshot, findings))
}

/// Whether a file belongs to a module of at least [`MIN_STACKS`] stacks.
pub(crate) fn is_widely_shared(snapshot: &Snapshot, path: &Path) -> bool {
    let nodes = snapshot.file(path).map(|file| snapshot.nodes_of_file(file));
    let stacks = nodes
        .unwrap_or_default()
        .chunk_by(|a, b| a.stack == b.stack);
    stacks.count() >= MIN_STACKS
}
