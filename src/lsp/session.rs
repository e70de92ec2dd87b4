//! The state of the connection to one editor: its open documents, settings and folders.
//!
//! Handlers and background tasks record what has changed in [`SessionChanges`], which increments
//! the session's revision and wakes the main loop. The analysis then takes all pending changes at
//! once.
//!
//! If an edit can't be applied to our copy of a document, the document is *out of sync*, and the
//! server uses the file on disk until the client sends the full text again.

pub(crate) mod client_paths;
pub(crate) mod document;
pub(crate) mod file_events;
pub(crate) mod locations;
pub(crate) mod notice;
pub(crate) mod settings;
pub(crate) mod shown_diagnostics;
pub(crate) mod typing;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use dashmap::DashMap;
use gantrycd_inputs::git::Base;
use gantrycd_inputs::settings::Settings;
use gantrycd_organization_index::elsewhere::IndexFacts;
use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;
use tower_lsp::Client;
use tower_lsp::ls_types::{self as lsp, MessageType, Uri};

use crate::protocol::capabilities::ClientCapabilities;
use crate::protocol::uri::{path_of, uri_of};
use crate::runtime::{clock, tasks};
use crate::session::client_paths::ClientPaths;
use crate::session::document::Document;
use crate::session::file_events::{FileChanges, FileEventDebouncer};
use crate::session::settings::{ReceivedSettings, ServerChoice};
use crate::session::shown_diagnostics::ShownDiagnostics;
use crate::session::typing::Typing;

/// How many log lines can be queued while the client isn't reading.
const MAX_LOG_LINES: usize = 64;

/// What the organization index knows about each workspace, keyed by workspace root.
pub(crate) type FactsByRoot = BTreeMap<Arc<Path>, Arc<IndexFacts>>;

/// The result of reading a repository's base revision from Git. It is `Ok(None)` if the repository
/// has no commits.
pub(crate) type BaseResult = Result<Option<Arc<Base>>, String>;

pub(crate) struct Session {
    pub(crate) client: Client,
    capabilities: OnceLock<ClientCapabilities>,
    pub(crate) received_settings: Mutex<ReceivedSettings>,
    awaits_settings: watch::Sender<bool>,
    pub(crate) documents: DashMap<Arc<Path>, Document>,
    /// Open documents that are out of sync.
    desynced_documents: DashMap<Arc<Path>, Document>,
    pub(crate) client_paths: Mutex<ClientPaths>,
    pub(crate) pending_changes: Mutex<SessionChanges>,
    pub(crate) file_events: FileEventDebouncer,
    pub(crate) typing: watch::Sender<Typing>,
    shown_diagnostics: Mutex<ShownDiagnostics>,
    wake: Notify,
    revision: AtomicU64,
    /// Whether the editor trusts the workspace. Defaults to `true`, because most editors have no
    /// concept of workspace trust.
    is_trusted: AtomicBool,
    pub(crate) index_server: watch::Sender<ServerChoice>,
    /// When the user last made an edit or a request.
    pub(crate) activity: Mutex<Instant>,
    log_lines: mpsc::Sender<(MessageType, String)>,
    is_started: AtomicBool,
    is_shut_down: AtomicBool,
}

/// The changes that the analysis hasn't processed yet.
#[derive(Default)]
pub(crate) struct SessionChanges {
    /// The session's revision after these changes.
    pub(crate) revision: u64,
    /// Documents that were opened, edited or closed.
    pub(crate) documents: BTreeSet<Arc<Path>>,
    /// Open documents that became outdated, or up to date again, because their file changed on
    /// disk.
    pub(crate) compared_documents: BTreeSet<Arc<Path>>,
    /// Files that changed on disk.
    pub(crate) files: FileChanges,
    /// How many batches of file events have been merged into `files`.
    pub(crate) file_event_count: usize,
    pub(crate) added_folders: Vec<PathBuf>,
    pub(crate) removed_folders: Vec<PathBuf>,
    pub(crate) editor_settings: Option<Arc<Settings>>,
    /// Whether a diagnostics request was answered with preliminary results, so that the client must
    /// be prompted to ask again.
    pub(crate) has_sent_draft: bool,
    /// The base revisions read from Git, keyed by request ID.
    pub(crate) bases: BTreeMap<u64, BaseResult>,
    pub(crate) index_facts: Option<FactsByRoot>,
    /// Whether a state file changed while it was in use, so that the workspaces must be reopened.
    /// See [`LostRows`](gantrycd_inputs::state::LostRows).
    pub(crate) has_lost_rows: bool,
}

impl Session {
    /// Creates a session and starts the task that forwards log lines to the client. Must be called
    /// within a Tokio runtime.
    pub(crate) fn new(client: Client) -> Self {
        let (log_lines, mut queue) = mpsc::channel(MAX_LOG_LINES);
        let log_client = client.clone();
        tasks::spawn(async move {
            while let Some((kind, message)) = queue.recv().await {
                log_client.log_message(kind, message).await;
            }
        });
        Self {
            client,
            capabilities: OnceLock::new(),
            received_settings: Mutex::default(),
            awaits_settings: watch::Sender::default(),
            documents: DashMap::new(),
            desynced_documents: DashMap::new(),
            client_paths: Mutex::default(),
            pending_changes: Mutex::default(),
            file_events: FileEventDebouncer::default(),
            typing: watch::Sender::default(),
            shown_diagnostics: Mutex::default(),
            wake: Notify::new(),
            revision: AtomicU64::new(0),
            is_trusted: AtomicBool::new(true),
            index_server: watch::Sender::default(),
            activity: Mutex::new(clock::now()),
            log_lines,
            is_started: AtomicBool::new(false),
            is_shut_down: AtomicBool::new(false),
        }
    }

    pub(crate) fn initialize(&self, params: &lsp::InitializeParams) {
        _ = self.capabilities.set(ClientCapabilities::new(params));
        let folders = params.workspace_folders.as_deref().unwrap_or_default();
        let mut folders = self.folder_paths(folders);
        if folders.is_empty() {
            #[allow(deprecated)] // Older clients only send `root_uri`.
            let root = params
                .root_uri
                .as_ref()
                .and_then(|it| self.client_paths.lock().add_folder(it));
            folders.extend(root);
        }
        self.record_change(|changes| changes.added_folders.extend(folders));
        self.set_initial_settings(params.initialization_options.as_ref());
    }

    pub(crate) fn is_trusted(&self) -> bool {
        self.is_trusted.load(Ordering::SeqCst)
    }

    pub(crate) fn note_activity(&self) {
        *self.activity.lock() = clock::now();
    }

    pub(crate) fn capabilities(&self) -> ClientCapabilities {
        self.capabilities.get().copied().unwrap_or_default()
    }

    pub(crate) fn open_document(&self, document: lsp::TextDocumentItem) {
        if let Some((path, active)) = self.add_spelling(Document::new(document, self.revision())) {
            self.set_document(path.into(), active);
        }
    }

    /// Applies the edits in a `didChange` notification, marking the document as out of sync if they
    /// don't fit its text.
    pub(crate) fn change_document(&self, params: &lsp::DidChangeTextDocumentParams) {
        let Some(path) = self.activate(&params.text_document.uri) else {
            return;
        };
        let version = params.text_document.version;
        let edits = &params.content_changes;
        let encoding = self.capabilities().encoding;
        // Clone the document, because modifying a `DashMap` while holding a reference into it can
        // deadlock.
        let document = self.documents.get(&*path).map(|document| document.clone());
        if let Some(document) = document {
            match document.with_edits(version, edits, encoding) {
                Ok(edited) => {
                    self.note_edit(edited.is_typed);
                    self.set_document(path.into(), edited);
                }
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
        self.note_activity();
        self.desynced_documents.remove(&path);
        // Compare while the entry is still locked, so that the result can't overwrite a newer
        // comparison.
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

    /// Marks a document as out of sync and logs a warning. The file on disk is analyzed instead,
    /// because the editor's text is no longer known.
    pub(crate) fn mark_desynced(&self, path: &Path) {
        let Some((path, document)) = self.documents.remove(path) else {
            return;
        };
        let message = format!(
            "gantrycd-ls is out of sync with your edits to {}, so it is using the saved file \
             instead. Close and reopen the file to fix this.",
            path.display()
        );
        self.log_to_client(MessageType::WARNING, message);
        self.desynced_documents
            .insert(path.clone(), document.without_text());
        self.record_change(|changes| _ = changes.documents.insert(path));
    }

    /// Marks all open documents as out of sync. Used when an edit was lost and we can't tell which
    /// document it was for.
    pub(crate) fn mark_all_desynced(&self) {
        for path in self.open_paths() {
            self.mark_desynced(&path);
        }
    }

    pub(crate) fn open_paths(&self) -> BTreeSet<Arc<Path>> {
        self.documents.iter().map(|it| it.key().clone()).collect()
    }

    /// Converts a path to a URI, using the client's own spelling if the file is open.
    pub(crate) fn uri_of(&self, path: &Path) -> Option<Uri> {
        let client_uri = self.documents.get(path).map(|it| it.uri.clone());
        client_uri.or_else(|| uri_of(path))
    }

    /// Records the files that the client reports as changed on disk.
    pub(crate) fn add_client_file_changes<'a>(&self, uris: impl Iterator<Item = &'a Uri>) {
        // Report both the literal and the resolved path, because a state file may be known by a
        // path through a symbolic link.
        let paths = uris
            .flat_map(|uri| [path_of(uri), self.path_of(uri)])
            .flatten();
        // Skip debouncing for open documents, since there are no further writes to wait for.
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
        // Recheck every document, because a changed path may be a parent directory or the target of
        // a symbolic link.
        for mut entry in self.documents.iter_mut() {
            let (path, document) = entry.pair_mut();
            if document.compare_with_file(path) {
                compared.insert(path.clone());
            }
        }
        self.record_change(|changes| {
            changes.file_event_count += 1;
            changes.files.merge(files);
            changes.compared_documents.append(&mut compared);
        });
    }

    pub(crate) fn change_folders(&self, event: &lsp::WorkspaceFoldersChangeEvent) {
        let added = self.folder_paths(&event.added);
        let removed = self.folder_paths(&event.removed);
        self.record_change(|changes| {
            for folder in removed {
                changes.added_folders.retain(|added| *added != folder);
                changes.removed_folders.push(folder);
            }
            changes.added_folders.extend(added);
        });
    }

    fn folder_paths(&self, folders: &[lsp::WorkspaceFolder]) -> Vec<PathBuf> {
        let mut client_paths = self.client_paths.lock();
        folders
            .iter()
            .filter_map(|it| client_paths.add_folder(&it.uri))
            .collect()
    }

    /// Returns the session's revision, a counter that increases with each recorded change.
    pub(crate) fn revision(&self) -> u64 {
        self.revision.load(Ordering::SeqCst)
    }

    /// Queues a line for the client's log without waiting for the client. The line is dropped if
    /// the queue is full.
    pub(crate) fn log_to_client(&self, kind: MessageType, message: String) {
        _ = self.log_lines.try_send((kind, message));
    }

    /// Dynamically registers for a notification, asking the client to start sending `method`.
    pub(crate) fn register(&self, id: &str, method: &str, options: Option<lsp::LSPAny>) {
        let registration = lsp::Registration {
            id: id.into(),
            method: method.into(),
            register_options: options,
        };
        let client = self.client.clone();
        // Use a separate task, because a handler must not wait for the client.
        tasks::spawn(async move { client.register_capability(vec![registration]).await });
    }

    pub(crate) fn record_change(&self, change: impl FnOnce(&mut SessionChanges)) {
        let mut pending = self.pending_changes.lock();
        change(&mut pending);
        pending.revision = self.revision.fetch_add(1, Ordering::SeqCst) + 1;
        drop(pending);
        self.wake.notify_one();
    }

    /// Triggers an analysis step without changing anything, so that finished jobs are picked up and
    /// the status is sent.
    pub(crate) fn wake_analysis(&self) {
        self.record_change(|_| {});
    }

    pub(crate) async fn wait_for_change_after(&self, revision: u64) {
        // Loop, because a wakeup may be left over from a change that was already taken.
        while self.revision() <= revision {
            self.wake.notified().await;
        }
    }

    /// Takes all changes since the last call.
    pub(crate) fn take_changes(&self) -> SessionChanges {
        std::mem::take(&mut self.pending_changes.lock())
    }

    /// Marks the session as started. Returns `true` only for the first `initialized` notification.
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
