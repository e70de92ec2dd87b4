//! Sends analysis results to the editor: diagnostics, status bar updates, and requests to refresh
//! code lenses and inlay hints.
//!
//! An edit in one stack can change the findings in many other files, so the [`Publisher`] remembers
//! what the client already has and only sends what differs. Clients that pull diagnostics are asked
//! to request them again instead.

pub(crate) mod diagnostics;
pub(crate) mod init_notice;
pub(crate) mod loading;
pub(crate) mod status;
pub(crate) mod totals;

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;

use tokio::sync::Notify;
use tower_lsp::Client;
use tower_lsp::ls_types::request::{
    CodeLensRefresh, InlayHintRefreshRequest, Request, WorkspaceDiagnosticRefresh,
};
use tower_lsp::ls_types::{Diagnostic, MessageType, Uri};

use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;
use crate::protocol::uri::uri_of;
use crate::publish::status::StatusReporter;
use crate::publish::totals::FindingTotals;
use crate::runtime::tasks;
use crate::session::Session;
use crate::session::client_paths::is_same_spelling;
use crate::session::document::Document;

pub(crate) struct Publisher {
    /// The diagnostics last sent for each file. Files without diagnostics have no entry.
    published: HashMap<Arc<Path>, PublishedList>,
    diagnostic_refresh: RefreshRequest,
    lens_refresh: RefreshRequest,
    hint_refresh: RefreshRequest,
    totals: FindingTotals,
    logged_warnings: BTreeSet<String>,
    status: StatusReporter,
}

struct PublishedList {
    diagnostics: Vec<Diagnostic>,
    uris: Vec<Uri>,
    /// The document's `opening_id` when the list was sent. Editors forget a file's diagnostics when
    /// it is closed, so they must be resent once it is reopened.
    opening_id: Option<u64>,
    /// Whether the document has been closed since the list was sent. Neovim then drops the
    /// diagnostics from its workspace-wide list too, so they are resent immediately.
    is_closed_since: bool,
}

impl Publisher {
    /// Creates a publisher that hasn't sent anything yet. Must be called within a Tokio runtime.
    pub(crate) fn new(session: &Session, status: StatusReporter) -> Self {
        Self {
            published: HashMap::new(),
            diagnostic_refresh: RefreshRequest::new::<WorkspaceDiagnosticRefresh>(&session.client),
            lens_refresh: RefreshRequest::new::<CodeLensRefresh>(&session.client),
            hint_refresh: RefreshRequest::new::<InlayHintRefreshRequest>(&session.client),
            totals: FindingTotals::default(),
            logged_warnings: BTreeSet::new(),
            status,
        }
    }

    pub(crate) async fn publish(&mut self, session: &Session, result: &AnalysisResult) {
        let view = &result.view;
        let capabilities = session.capabilities();
        let mut files = result.changed_files.clone();
        if result.all_files_changed {
            let paths = view.files_with_findings().chain(self.published.keys());
            files.append(&mut paths.cloned().collect());
        }
        files.append(&mut session.take_withheld_files());
        if !capabilities.pull_diagnostics {
            for path in &result.edited_documents {
                if let Some(list) = self.published.get_mut(path) {
                    list.is_closed_since |= !view.document_versions.contains_key(path);
                }
            }
            // Send open files first, because thousands of files may have findings at startup.
            let is_open = |path: &&Arc<Path>| view.document_versions.contains_key(*path);
            let (open, closed): (Vec<_>, Vec<_>) = files.iter().partition(is_open);
            for path in open.into_iter().chain(closed) {
                self.publish_diagnostics(session, view, path).await;
            }
        } else if result.replaces_draft || !files.is_subset(&result.edited_documents) {
            // The client pulls diagnostics for the documents it edits on its own, so it only needs
            // a prompt if other files changed or it was given preliminary results.
            self.diagnostic_refresh.send();
        }
        if result.has_stale_decorations && capabilities.refreshes_lenses {
            self.lens_refresh.send();
        }
        if result.has_stale_decorations && capabilities.refreshes_hints {
            self.hint_refresh.send();
        }
        self.totals.update(result);
        if let Some(warnings) = &result.warnings {
            log_new(session, &mut self.logged_warnings, warnings.clone());
        }
        self.publish_status(session, result).await;
    }

    /// Asks a client that pulls diagnostics to request them again, if some were withheld while the
    /// user was typing and the typing has paused.
    pub(crate) fn offer_withheld(&self, session: &Session) {
        if !session.take_withheld_files().is_empty() {
            self.diagnostic_refresh.send();
        }
    }

    pub(crate) async fn publish_status(&mut self, session: &Session, result: &AnalysisResult) {
        self.status.report(session, result, &self.totals).await;
    }

    async fn publish_diagnostics(
        &mut self,
        session: &Session,
        view: &AnalysisView,
        path: &Arc<Path>,
    ) {
        let document = session.documents.get(path).map(|document| document.clone());
        let version = document.as_ref().map(|document| document.version);
        if version != view.document_versions.get(path).copied() {
            // The document has changed since this analysis, so leave its diagnostics to the next
            // one.
            return;
        }
        let diagnostics = diagnostics::list(session, view, path);
        self.send(session, path, document, view.revision, diagnostics)
            .await;
    }

    /// Sends a file's diagnostics as computed for `revision`, unless the client already has them.
    /// New diagnostics are withheld while the user is typing. A file that is open under several
    /// URIs receives the list under each.
    pub(crate) async fn send(
        &mut self,
        session: &Session,
        path: &Arc<Path>,
        document: Option<Document>,
        revision: u64,
        mut diagnostics: Vec<Diagnostic>,
    ) {
        session.withhold_new(path, revision, &mut diagnostics);
        let version = document.as_ref().map(|document| document.version);
        let opening_id = document.as_ref().map(|document| document.opening_id);
        let main = document.map(|it| it.uri).or_else(|| uri_of(path));
        let uris: Vec<_> = main
            .into_iter()
            .chain(session.inactive_uris(path))
            .collect();
        let is_known = match self.published.get(path) {
            Some(list) => {
                list.diagnostics == diagnostics
                    && list.uris == uris
                    && !list.is_closed_since
                    && (opening_id.is_none() || list.opening_id == opening_id)
            }
            None => diagnostics.is_empty(),
        };
        if is_known {
            return;
        }
        let client = &session.client;
        for old in self
            .published
            .remove(path)
            .into_iter()
            .flat_map(|it| it.uris)
        {
            if !uris.iter().any(|uri| is_same_spelling(uri, &old)) {
                client.publish_diagnostics(old, Vec::new(), None).await;
            }
        }
        for (position, uri) in uris.iter().enumerate() {
            let version = if position == 0 { version } else { None };
            client
                .publish_diagnostics(uri.clone(), diagnostics.clone(), version)
                .await;
        }
        if !diagnostics.is_empty() {
            let list = PublishedList {
                diagnostics,
                uris,
                opening_id,
                is_closed_since: false,
            };
            self.published.insert(path.clone(), list);
        }
    }
}

/// Logs the warnings that aren't in `logged`, and then replaces `logged` with the current set.
fn log_new(session: &Session, logged: &mut BTreeSet<String>, messages: BTreeSet<String>) {
    for message in messages.difference(logged) {
        session.log_to_client(MessageType::WARNING, message.clone());
    }
    *logged = messages;
}

/// Sends a refresh request, such as `workspace/codeLens/refresh`, with at most one in flight. Calls
/// made in the meantime are coalesced into a single follow-up request.
struct RefreshRequest(Arc<Notify>);

impl RefreshRequest {
    fn new<R: Request<Params = ()>>(client: &Client) -> Self {
        let client = client.clone();
        let due = Arc::new(Notify::new());
        let is_due = due.clone();
        tasks::spawn(async move {
            loop {
                is_due.notified().await;
                _ = client.send_request::<R>(()).await;
            }
        });
        Self(due)
    }

    fn send(&self) {
        self.0.notify_one();
    }
}
