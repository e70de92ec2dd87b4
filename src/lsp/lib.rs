//! The language server.
//!
//! An edit becomes diagnostics in these steps:
//!
//! 1. [`transport`] reads `didChange` and handles messages in their order.
//! 2. [`session`] applies the edit to the document.
//! 3. [`main_loop`] takes all changes since its last run, and analyses the changed workspaces.
//! 4. [`publish`] sends the lists of diagnostics that differ.
//!
//! A request waits until the analysis has seen the latest edit, unless a [`draft`] can answer it.

mod analysis;
mod main_loop;
mod protocol;
mod publish;
mod replay;
mod requests;
mod session;
mod sources;
mod transport;

use std::io::Write as _;
use std::panic::resume_unwind;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::Either;
use gantrycd_base::pool::start_pool;
use gantrycd_network::fetch::{CancelToken, start_runtime};
use tower_lsp::LanguageServer;
use tower_lsp::jsonrpc::{Error, ErrorCode, Result};
use tower_lsp::ls_types as lsp;

use analysis::comparison;
use analysis::draft;
use analysis::view::{AnalysisView, OpenFile};
pub use protocol::codec::MessageReader;
pub use protocol::log::LogOptions;
use protocol::log::SessionLog;
use publish::convert;
use publish::loading;
use publish::unsaved_edits;
use requests::actions;
use requests::call_hierarchy;
use requests::code_lens;
use requests::commands;
use requests::navigation;
use requests::pull_diagnostics;
use requests::rename;
use requests::symbols;
use requests::tree;
use session::Session;
use sources::file_watcher;
use sources::organization_index;
use sources::state_fetch;

/// Serves one client on standard input and output until it sends `exit`, closes a pipe or ends. The
/// exit code is 0 if the client sent `shutdown` before, otherwise 1.
pub fn serve(options: &LogOptions) -> ExitCode {
    // A key press must not wait while the kernel compacts memory for a huge page.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    run_in_runtime(async {
        let log = SessionLog::new(options)?;
        let is_clean = transport::serve(tokio::io::stdin(), tokio::io::stdout(), log).await;
        Ok(ExitCode::from(u8::from(!is_clean)))
    })
}

/// Sends the messages of a recorded session to a new server and prints its messages. Shortens
/// pauses to `longest_pause`.
pub fn replay(file: &Path, longest_pause: Duration) -> ExitCode {
    run_in_runtime(async {
        replay::replay(file, longest_pause).await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// Runs to the end. The exit code is 2 if the server cannot start.
fn run_in_runtime(future: impl Future<Output = std::io::Result<ExitCode>>) -> ExitCode {
    // Standard input, standard output and a request each block a thread.
    let start = |()| start_runtime(rayon::current_num_threads(), 3);
    let runtime = start_pool().map_err(std::io::Error::other).and_then(start);
    let result = runtime.and_then(|runtime| {
        let exit_code = runtime.block_on(future);
        // a blocking read of standard input must not keep the process alive
        runtime.shutdown_background();
        exit_code
    });
    result.unwrap_or_else(|error| {
        _ = writeln!(std::io::stderr(), "error: {error}");
        ExitCode::from(2)
    })
}

struct LspHandler {
    session: Arc<Session>,
}

impl LspHandler {
    /// Answers a request from an analysis that has seen the latest edit.
    async fn respond<T: Send + 'static>(
        &self,
        answer: impl FnOnce(&Session, &AnalysisView) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        let session = self.session.clone();
        let view = session.view().await;
        Ok(run_blocking(move || answer(&session, &view)).await)
    }

    /// Answers a request about a file, if an open workspace has it.
    async fn respond_in<T: Send + 'static>(
        &self,
        document: lsp::TextDocumentIdentifier,
        answer: impl FnOnce(&OpenFile) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        self.respond(move |session, view| answer(&OpenFile::new(session, view, &document.uri)?))
            .await
    }

    /// Answers a request about a cursor. `answer` gets its offset in bytes.
    async fn respond_at<T: Send + 'static>(
        &self,
        at: lsp::TextDocumentPositionParams,
        answer: impl FnOnce(&OpenFile, u32) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        self.respond_early(at, async { None }, answer).await
    }

    /// Like [`Self::respond_at`], unless a draft has the answer before the analysis.
    async fn respond_early<T: Send + 'static>(
        &self,
        at: lsp::TextDocumentPositionParams,
        early: impl Future<Output = Option<Option<T>>>,
        answer: impl FnOnce(&OpenFile, u32) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        let session = self.session.clone();
        session
            .state_fetcher
            .note_activity(session.path_of(&at.text_document.uri));
        let view = match session.view_or(early).await {
            Either::Left(view) => view,
            Either::Right(answer) => return Ok(answer),
        };
        let answer = move || {
            let file = OpenFile::new(&session, &view, &at.text_document.uri)?;
            answer(&file, file.offset(at.position))
        };
        Ok(run_blocking(answer).await)
    }

    /// Handles `gantrycd/tree`.
    async fn tree(&self, params: tree::TreeParams) -> Result<Vec<lsp::LSPAny>> {
        let node = tree::parse_node(&params)?;
        let items =
            self.respond(move |session, view| Some(tree::items(session, view, node.as_ref())));
        Ok(items.await?.unwrap_or_default())
    }

    /// Handles `window/workDoneProgress/cancel`.
    async fn work_done_progress_cancel(&self, params: lsp::WorkDoneProgressCancelParams) {
        self.session.state_fetcher.cancel(&params.token);
    }
}

impl LanguageServer for LspHandler {
    async fn initialize(&self, params: lsp::InitializeParams) -> Result<lsp::InitializeResult> {
        Ok(lsp::InitializeResult {
            capabilities: self.session.initialize(&params),
            server_info: Some(lsp::ServerInfo {
                name: "gantrycd-ls".into(),
                version: Some(env!("CARGO_PKG_VERSION").into()),
            }),
            offset_encoding: None,
        })
    }

    async fn initialized(&self, _: lsp::InitializedParams) {
        if !self.session.mark_started() {
            return;
        }
        self.session.load_settings();
        file_watcher::register(&self.session);
        tokio::spawn(file_watcher::deliver_file_events(self.session.clone()));
        tokio::spawn(loading::report_progress(self.session.clone()));
        tokio::spawn(state_fetch::run_periodic_fetch(self.session.clone()));
        tokio::spawn(state_fetch::keep_current(self.session.clone()));
        tokio::spawn(comparison::follow_branches(self.session.clone()));
        tokio::spawn(organization_index::run(self.session.clone()));
        tokio::spawn(main_loop::run(self.session.clone()));
    }

    async fn shutdown(&self) -> Result<()> {
        self.session.mark_shut_down();
        Ok(())
    }

    async fn did_open(&self, params: lsp::DidOpenTextDocumentParams) {
        let path = self.session.path_of(&params.text_document.uri);
        self.session.open_document(params.text_document);
        if let Some(path) = path {
            unsaved_edits::note_text(&self.session, &path);
        }
    }

    async fn did_change(&self, params: lsp::DidChangeTextDocumentParams) {
        self.session.change_document(&params);
        if let Some(path) = self.session.path_of(&params.text_document.uri) {
            unsaved_edits::note_text(&self.session, &path);
        }
    }

    async fn did_close(&self, params: lsp::DidCloseTextDocumentParams) {
        self.session.close_document(&params.text_document.uri);
    }

    async fn did_save(&self, params: lsp::DidSaveTextDocumentParams) {
        let uri = &params.text_document.uri;
        self.session.add_client_file_changes([uri].into_iter());
        self.session.file_events.catch_up();
        if let Some(path) = self.session.path_of(uri) {
            self.session.fetch_after_save(&path);
            unsaved_edits::note_save(&self.session, &path);
        }
    }

    async fn did_change_watched_files(&self, params: lsp::DidChangeWatchedFilesParams) {
        let uris = params.changes.iter().map(|change| &change.uri);
        self.session.add_client_file_changes(uris);
    }

    async fn did_change_workspace_folders(&self, params: lsp::DidChangeWorkspaceFoldersParams) {
        self.session.change_folders(&params.event);
    }

    async fn did_change_configuration(&self, params: lsp::DidChangeConfigurationParams) {
        self.session.change_settings(&params.settings);
    }

    async fn hover(&self, params: lsp::HoverParams) -> Result<Option<lsp::Hover>> {
        let at = params.text_document_position_params;
        let early = draft::hover(&self.session, at.clone()).map(|hover| hover.map(Some));
        self.respond_early(at, early, convert::hover).await
    }

    async fn completion(
        &self,
        params: lsp::CompletionParams,
    ) -> Result<Option<lsp::CompletionResponse>> {
        let at = params.text_document_position;
        let early = draft::completion(&self.session, at.clone());
        self.respond_early(at, early, convert::completion).await
    }

    async fn goto_definition(
        &self,
        params: lsp::GotoDefinitionParams,
    ) -> Result<Option<lsp::GotoDefinitionResponse>> {
        let at = params.text_document_position_params;
        self.respond_at(at, navigation::definition).await
    }

    async fn references(&self, params: lsp::ReferenceParams) -> Result<Option<Vec<lsp::Location>>> {
        let with_declaration = params.context.include_declaration;
        self.respond_at(params.text_document_position, move |file, offset| {
            navigation::references(file, offset, with_declaration)
        })
        .await
    }

    async fn prepare_rename(
        &self,
        params: lsp::TextDocumentPositionParams,
    ) -> Result<Option<lsp::PrepareRenameResponse>> {
        rename::prepare(self.session.clone(), params).await
    }

    async fn rename(&self, params: lsp::RenameParams) -> Result<Option<lsp::WorkspaceEdit>> {
        rename::rename(self.session.clone(), params).await
    }

    async fn document_link(
        &self,
        params: lsp::DocumentLinkParams,
    ) -> Result<Option<Vec<lsp::DocumentLink>>> {
        self.respond_in(params.text_document, navigation::document_links)
            .await
    }

    async fn prepare_call_hierarchy(
        &self,
        params: lsp::CallHierarchyPrepareParams,
    ) -> Result<Option<Vec<lsp::CallHierarchyItem>>> {
        let at = params.text_document_position_params;
        self.respond_at(at, call_hierarchy::prepare).await
    }

    async fn incoming_calls(
        &self,
        params: lsp::CallHierarchyIncomingCallsParams,
    ) -> Result<Option<Vec<lsp::CallHierarchyIncomingCall>>> {
        let item = params.item;
        self.respond(move |session, view| call_hierarchy::incoming_calls(session, view, &item))
            .await
    }

    async fn outgoing_calls(
        &self,
        params: lsp::CallHierarchyOutgoingCallsParams,
    ) -> Result<Option<Vec<lsp::CallHierarchyOutgoingCall>>> {
        let item = params.item;
        self.respond(move |session, view| call_hierarchy::outgoing_calls(session, view, &item))
            .await
    }

    async fn code_lens(&self, params: lsp::CodeLensParams) -> Result<Option<Vec<lsp::CodeLens>>> {
        self.respond_in(params.text_document, code_lens::lenses)
            .await
    }

    async fn code_lens_resolve(&self, lens: lsp::CodeLens) -> Result<lsp::CodeLens> {
        if lens.command.is_some() {
            return Ok(lens);
        }
        let resolved =
            self.respond(move |session, view| code_lens::resolve_lens(session, view, lens));
        resolved.await?.ok_or_else(content_modified)
    }

    async fn inlay_hint(
        &self,
        params: lsp::InlayHintParams,
    ) -> Result<Option<Vec<lsp::InlayHint>>> {
        let answer = move |file: &OpenFile| code_lens::inlay_hints(file, params.range);
        self.respond_in(params.text_document, answer).await
    }

    async fn symbol(
        &self,
        params: lsp::WorkspaceSymbolParams,
    ) -> Result<Option<lsp::WorkspaceSymbolResponse>> {
        let cancel = CancelToken::new();
        // stops the search if the client cancels the request
        let _guard = cancel.clone().drop_guard();
        self.respond(move |session, view| {
            let symbols = symbols::symbols(session, view, &params.query, &cancel);
            Some(lsp::WorkspaceSymbolResponse::Nested(symbols))
        })
        .await
    }

    async fn diagnostic(
        &self,
        params: lsp::DocumentDiagnosticParams,
    ) -> Result<lsp::DocumentDiagnosticReportResult> {
        Ok(pull_diagnostics::document_report(&self.session, &params).await)
    }

    async fn workspace_diagnostic(
        &self,
        params: lsp::WorkspaceDiagnosticParams,
    ) -> Result<lsp::WorkspaceDiagnosticReportResult> {
        let view = self.session.compared_view().await;
        Ok(pull_diagnostics::workspace_report(
            &self.session,
            &view,
            &params,
        ))
    }

    async fn code_action(
        &self,
        params: lsp::CodeActionParams,
    ) -> Result<Option<lsp::CodeActionResponse>> {
        let path = self
            .session
            .path_of(&params.text_document.uri)
            .unwrap_or_default();
        self.session.state_fetcher.note_activity(Some(path.clone()));
        // A fix needs a finding with today's offsets.
        let view = self.session.view().await;
        if view.workspaces.iter().any(|it| it.awaits_comparison(&path)) {
            self.session.compared_view().await;
        }
        let answer =
            move |file: &OpenFile| actions::code_actions(file, params.range, &params.context);
        self.respond_in(params.text_document, answer).await
    }

    async fn code_action_resolve(&self, action: lsp::CodeAction) -> Result<lsp::CodeAction> {
        if action.edit.is_some() || action.command.is_some() {
            return Ok(action);
        }
        self.session.compared_view().await;
        let resolved =
            self.respond(move |session, view| actions::resolve_action(session, view, action));
        resolved.await?.ok_or_else(content_modified)
    }

    async fn execute_command(
        &self,
        params: lsp::ExecuteCommandParams,
    ) -> Result<Option<lsp::LSPAny>> {
        commands::execute(self.session.clone(), params)
            .await
            .map(Some)
    }
}

fn content_modified() -> Error {
    Error {
        code: ErrorCode::ContentModified,
        message: "The file changed. Request the action again.".into(),
        data: None,
    }
}

/// Runs a computation on a thread for blocking work. Passes a panic on to the caller. `None` if the
/// server is shutting down.
async fn run_blocking<T: Send + 'static>(
    compute: impl FnOnce() -> Option<T> + Send + 'static,
) -> Option<T> {
    match tokio::task::spawn_blocking(compute).await {
        Ok(result) => result,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => resume_unwind(panic),
            Err(_) => None,
        },
    }
}
