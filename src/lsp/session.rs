//! The state of the connection to one client: its documents, settings and folders, and the changes
//! that the analysis has not seen yet.
//!
//! If an edit does not fit the text that the server has, the document is out of sync. The server
//! then uses the file on disk until the client sends the whole text again.

pub(crate) mod document;
pub(crate) mod notice;
pub(crate) mod settings;
pub(crate) mod spellings;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use dashmap::DashMap;
use futures::future::Either;
use gantrycd_base::durations::adjustable;
use gantrycd_inputs::settings::Settings;
use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::timeout;
use tower_lsp::Client;
use tower_lsp::ls_types::{self as lsp, MessageType, Uri};

use crate::analysis::draft::SharedDraft;
use crate::analysis::view::AnalysisView;
use crate::protocol::capabilities::{ClientCapabilities, server_capabilities};
use crate::protocol::uri::{path_of, uri_of};
use crate::publish::loading::LoadingStatus;
use crate::publish::unsaved_edits::UnsavedEdits;
use crate::session::document::Document;
use crate::session::settings::ReceivedSettings;
use crate::session::spellings::Spellings;
use crate::sources::file_watcher::{FileChanges, FileEventDebouncer};
use crate::sources::organization_index::IndexChannel;
use crate::sources::state_fetch::StateFetcher;

/// How many lines are kept for the client's log while the client does not read.
const MAX_LOG_LINES: usize = 64;

/// How long a response waits for the first load of all stacks. After that, it uses the loaded
/// stacks.
pub(crate) const LOADING_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) struct Session {
    pub(crate) client: Client,
    capabilities: OnceLock<ClientCapabilities>,
    pub(crate) received_settings: Mutex<ReceivedSettings>,
    pub(crate) documents: DashMap<Arc<Path>, Document>,
    /// Open documents that are out of sync.
    desynced_documents: DashMap<Arc<Path>, Document>,
    pub(crate) spellings: Mutex<Spellings>,
    pending_changes: Mutex<SessionChanges>,
    pub(crate) file_events: FileEventDebouncer,
    wake: Notify,
    revision: AtomicU64,
    pub(crate) view: watch::Sender<Arc<AnalysisView>>,
    /// The drafts of the running step of the analysis. The first one with a file counts.
    pub(crate) drafts: watch::Sender<Vec<Arc<SharedDraft>>>,
    pub(crate) loading: LoadingStatus,
    pub(crate) state_fetcher: StateFetcher,
    pub(crate) index: IndexChannel,
    pub(crate) unsaved_edits: UnsavedEdits,
    log_lines: mpsc::Sender<(MessageType, String)>,
    is_started: AtomicBool,
    is_shut_down: AtomicBool,
}

/// Changes since the last analysis.
#[derive(Default, Debug)]
pub(crate) struct SessionChanges {
    /// The revision of the session after these changes.
    pub(crate) revision: u64,
    /// Documents that were opened, edited or closed.
    pub(crate) documents: BTreeSet<Arc<Path>>,
    /// Documents that became outdated, or current again, through a change on disk.
    pub(crate) compared_documents: BTreeSet<Arc<Path>>,
    /// Files that changed on disk.
    pub(crate) files: FileChanges,
    pub(crate) added_folders: Vec<PathBuf>,
    pub(crate) removed_folders: Vec<PathBuf>,
    pub(crate) editor_settings: Option<Arc<Settings>>,
    /// A request for diagnostics got those of a draft, so the client must ask again.
    pub(crate) has_sent_draft: bool,
    /// Git may have moved the base.
    pub(crate) has_moved_branch: bool,
    /// The workspaces must be opened again. See [`LostRows`](gantrycd_inputs::state::LostRows).
    pub(crate) has_lost_rows: bool,
}

impl Session {
    /// Must be called within tokio.
    pub(crate) fn new(client: Client) -> Self {
        let (log_lines, mut queue) = mpsc::channel(MAX_LOG_LINES);
        let log_client = client.clone();
        tokio::spawn(async move {
            while let Some((kind, message)) = queue.recv().await {
                log_client.log_message(kind, message).await;
            }
        });
        Self {
            client,
            capabilities: OnceLock::new(),
            received_settings: Mutex::default(),
            documents: DashMap::new(),
            desynced_documents: DashMap::new(),
            spellings: Mutex::default(),
            pending_changes: Mutex::default(),
            file_events: FileEventDebouncer::default(),
            wake: Notify::new(),
            revision: AtomicU64::new(0),
            view: watch::Sender::new(Arc::default()),
            drafts: watch::Sender::default(),
            loading: LoadingStatus::default(),
            state_fetcher: StateFetcher::default(),
            index: IndexChannel::default(),
            unsaved_edits: UnsavedEdits::default(),
            log_lines,
            is_started: AtomicBool::new(false),
            is_shut_down: AtomicBool::new(false),
        }
    }

    pub(crate) fn initialize(&self, params: &lsp::InitializeParams) -> lsp::ServerCapabilities {
        let new_capabilities = || ClientCapabilities::new(&params.capabilities);
        let capabilities = *self.capabilities.get_or_init(new_capabilities);
        let folders = params.workspace_folders.as_deref().unwrap_or_default();
        let mut folders = self.folder_paths(folders);
        if folders.is_empty() {
            #[allow(deprecated)] // clients without workspace folders send it
            let root = params
                .root_uri
                .as_ref()
                .and_then(|it| self.spellings.lock().add_folder(it));
            folders.extend(root);
        }
        self.record_change(|changes| changes.added_folders.extend(folders));
        self.set_initial_settings(params.initialization_options.as_ref());
        server_capabilities(capabilities)
    }

    pub(crate) fn capabilities(&self) -> ClientCapabilities {
        self.capabilities.get().copied().unwrap_or_default()
    }

    pub(crate) fn open_document(&self, document: lsp::TextDocumentItem) {
        if let Some((path, active)) = self.add_spelling(Document::new(document, self.revision())) {
            self.set_document(path.into(), active);
        }
    }

    /// Applies the edits of `didChange` to the document.
    pub(crate) fn change_document(&self, params: &lsp::DidChangeTextDocumentParams) {
        let Some(path) = self.activate(&params.text_document.uri) else {
            return;
        };
        let (version, edits) = (params.text_document.version, &params.content_changes);
        let encoding = self.capabilities().encoding;
        // cloned, because a `DashMap` can deadlock if it changes while a reference to an entry is
        // held
        let document = self.documents.get(&*path).map(|document| document.clone());
        if let Some(document) = document {
            match document.with_edits(version, edits, encoding) {
                Ok(edited) => self.set_document(path.into(), edited),
                Err(_) => self.mark_desynced(&path),
            }
            return;
        }
        let desynced = self.desynced_documents.get(&*path).map(|it| it.clone());
        if let Some(Ok(edited)) = desynced.map(|it| it.resync(version, edits, encoding)) {
            self.set_document(path.into(), edited);
        }
    }

    fn set_document(&self, path: Arc<Path>, document: Document) {
        self.state_fetcher.note_activity(Some(path.to_path_buf()));
        self.desynced_documents.remove(&path);
        // The entry stays locked, so that this comparison cannot replace a newer one.
        self.documents
            .entry(path.clone())
            .insert(document)
            .compare_with_file(&path);
        self.record_change(|changes| _ = changes.documents.insert(path));
    }

    pub(crate) fn close_document(&self, uri: &Uri) {
        let Some((path, next)) = self.remove_spelling(uri) else {
            return;
        };
        if let Some(next) = next {
            return self.set_document(path.into(), next);
        }
        self.desynced_documents.remove(&*path);
        if let Some((path, _)) = self.documents.remove(&*path) {
            self.record_change(|changes| _ = changes.documents.insert(path));
        }
    }

    /// Uses the file on disk in place of a document whose text is no longer known.
    pub(crate) fn mark_desynced(&self, path: &Path) {
        let Some((path, document)) = self.documents.remove(path) else {
            return;
        };
        let message = format!(
            "The edits of {} do not fit the text that gantrycd-ls has, so it uses the saved file. \
             To fix this, close the file and open it again.",
            path.display()
        );
        self.log_to_client(MessageType::WARNING, message);
        self.desynced_documents
            .insert(path.clone(), document.without_text());
        self.record_change(|changes| _ = changes.documents.insert(path));
    }

    /// Marks all open documents as out of sync, after an edit whose document is unknown.
    pub(crate) fn mark_all_desynced(&self) {
        for path in self.open_paths() {
            self.mark_desynced(&path);
        }
    }

    pub(crate) fn open_paths(&self) -> BTreeSet<Arc<Path>> {
        self.documents.iter().map(|it| it.key().clone()).collect()
    }

    pub(crate) fn open_directories(&self) -> BTreeSet<PathBuf> {
        let documents = self.documents.iter();
        documents
            .filter_map(|it| Some(it.key().parent()?.to_path_buf()))
            .collect()
    }

    /// The URI of a path. Open files have the URI that the client uses.
    pub(crate) fn uri_of(&self, path: &Path) -> Option<Uri> {
        let client_uri = self.documents.get(path).map(|it| it.uri.clone());
        client_uri.or_else(|| uri_of(path))
    }

    /// Records files that changed on disk, according to the client.
    pub(crate) fn add_client_file_changes<'a>(&self, uris: impl Iterator<Item = &'a Uri>) {
        // A state can be known by its path through a link.
        let paths = uris
            .flat_map(|uri| [path_of(uri), self.path_of(uri)])
            .flatten();
        // an open document is complete: there is no need to wait for more writes
        let (open_paths, others): (BTreeSet<_>, BTreeSet<_>) =
            paths.partition(|path| self.documents.contains_key(&**path));
        if !open_paths.is_empty() {
            self.add_file_changes(FileChanges::from_paths(open_paths));
        }
        if !others.is_empty() {
            self.file_events
                .add_client_event(FileChanges::from_paths(others));
        }
    }

    pub(crate) fn add_file_changes(&self, files: FileChanges) {
        let mut compared = BTreeSet::new();
        // The changed path can also be a directory, or the target of a link.
        for mut entry in self.documents.iter_mut() {
            let (path, document) = entry.pair_mut();
            if document.compare_with_file(path) {
                compared.insert(path.clone());
            }
        }
        self.record_change(|changes| {
            for draft in &*self.drafts.borrow() {
                draft.files.lock().merge(files.clone());
            }
            changes.files.merge(files);
            changes.compared_documents.append(&mut compared);
        });
    }

    pub(crate) fn change_folders(&self, event: &lsp::WorkspaceFoldersChangeEvent) {
        let [added, removed] = [&event.added, &event.removed].map(|it| self.folder_paths(it));
        self.record_change(|changes| {
            for folder in removed {
                changes.added_folders.retain(|added| *added != folder);
                changes.removed_folders.push(folder);
            }
            changes.added_folders.extend(added);
        });
    }

    fn folder_paths(&self, folders: &[lsp::WorkspaceFolder]) -> Vec<PathBuf> {
        let mut spellings = self.spellings.lock();
        folders
            .iter()
            .filter_map(|it| spellings.add_folder(&it.uri))
            .collect()
    }

    /// Increases with each change.
    pub(crate) fn revision(&self) -> u64 {
        self.revision.load(Ordering::SeqCst)
    }

    /// Writes a line to the client's log, without waiting for the client. Drops the line if too
    /// many are queued.
    pub(crate) fn log_to_client(&self, kind: MessageType, message: String) {
        _ = self.log_lines.try_send((kind, message));
    }

    /// Asks the client to send a notification from now on.
    pub(crate) fn register(&self, id: &str, method: &str, options: Option<lsp::LSPAny>) {
        let registration = lsp::Registration {
            id: id.into(),
            method: method.into(),
            register_options: options,
        };
        let client = self.client.clone();
        // a handler must not wait for the client
        tokio::spawn(async move { client.register_capability(vec![registration]).await });
    }

    pub(crate) fn record_change(&self, change: impl FnOnce(&mut SessionChanges)) {
        let mut pending = self.pending_changes.lock();
        change(&mut pending);
        pending.revision = self.revision.fetch_add(1, Ordering::SeqCst) + 1;
        drop(pending);
        self.wake.notify_one();
    }

    pub(crate) async fn wait_for_change_after(&self, revision: u64) {
        // the notification can belong to a change that was already taken
        while self.revision() <= revision {
            self.wake.notified().await;
        }
    }

    /// Lets requests use a draft until this step of the analysis ends.
    pub(crate) fn offer_draft(&self, mut draft: SharedDraft) {
        // The lock is held to the end, so that the draft misses no change.
        let pending = self.pending_changes.lock();
        draft.files.get_mut().clone_from(&pending.files);
        if let Some(settings) = &pending.editor_settings {
            draft.editor_settings.get_mut().clone_from(settings);
        }
        self.drafts.send_modify(|all| all.push(Arc::new(draft)));
    }

    /// Takes all changes since the last call.
    pub(crate) fn take_changes(&self) -> SessionChanges {
        std::mem::take(&mut self.pending_changes.lock())
    }

    /// Waits for an analysis that has seen all changes until now. While stacks are loaded for the
    /// first time, returns a partial result after [`LOADING_TIMEOUT`].
    pub(crate) async fn view(&self) -> Arc<AnalysisView> {
        self.file_events.wait_until_delivered().await;
        let revision = self.revision();
        let limit = adjustable("LOADING", LOADING_TIMEOUT);
        if let Ok(view) = timeout(limit, self.complete_view()).await {
            return view;
        }
        let mut views = self.view.subscribe();
        let current = views.wait_for(|view| view.revision >= revision).await;
        current.map_or_else(|_| Arc::default(), |view| view.clone())
    }

    /// Like [`Self::view`], unless `early` has a result before the analysis is complete.
    pub(crate) async fn view_or<T>(
        &self,
        early: impl Future<Output = Option<T>>,
    ) -> Either<Arc<AnalysisView>, T> {
        // A partial view has fewer files than a draft, so it only counts if `early` has no result.
        tokio::select! {
            biased;
            view = self.complete_view() => return Either::Left(view),
            answer = early => if let Some(answer) = answer { return Either::Right(answer) },
        }
        Either::Left(self.view().await)
    }

    /// Waits for an analysis that has seen all changes until now, and all stacks.
    pub(crate) async fn complete_view(&self) -> Arc<AnalysisView> {
        self.file_events.wait_until_delivered().await;
        let revision = self.revision();
        let mut views = self.view.subscribe();
        let complete = views
            .wait_for(|view| view.revision >= revision && !view.is_partial)
            .await;
        complete.map_or_else(|_| Arc::default(), |view| view.clone())
    }

    /// Like [`Self::view`], but also waits for the comparison with the base, up to [`LOADING_TIMEOUT`].
    pub(crate) async fn compared_view(&self) -> Arc<AnalysisView> {
        let view = self.view().await;
        let mut views = self.view.subscribe();
        let compared = views.wait_for(|view| view.workspaces.iter().all(|it| it.is_compared));
        match timeout(adjustable("LOADING", LOADING_TIMEOUT), compared).await {
            Ok(Ok(compared)) => compared.clone(),
            _ => view,
        }
    }

    /// Returns whether this is the first `initialized` notification.
    pub(crate) fn mark_started(&self) -> bool {
        !self.is_started.swap(true, Ordering::SeqCst)
    }

    pub(crate) fn mark_shut_down(&self) {
        self.is_shut_down.store(true, Ordering::SeqCst);
    }

    pub(crate) fn is_shut_down(&self) -> bool {
        self.is_shut_down.load(Ordering::SeqCst)
    }
}
