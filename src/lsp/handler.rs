//! The entry point for LSP messages from the editor.
//!
//! Notifications such as `textDocument/didChange` are recorded in the `Session`, where the main
//! loop picks them up for analysis. Most requests wait for an up-to-date analysis and are then
//! passed to their module in `requests`. Hover and completion also try to answer early, in case the
//! analysis is slow.

use std::sync::Arc;

use gantrycd_fetch::CancelToken;
use tower_lsp::LanguageServer;
use tower_lsp::jsonrpc::{Error, ErrorCode, Result};
use tower_lsp::ls_types as lsp;

use crate::analysis::run_blocking;
use crate::analysis::view::AnalysisView;
use crate::main_loop;
use crate::publish::loading;
use crate::requests::capabilities::server_capabilities;
use crate::requests::{
    OpenFile, Server, actions, call_hierarchy, code_lens, commands, completion, hover, navigation,
    pull_diagnostics, rename, symbols, tree, unsaved_edits,
};
use crate::runtime::tasks;
use crate::session::{Session, file_events};
use crate::sources::{file_watcher, git, organization_index, state_fetch};

pub(crate) struct LspHandler {
    pub(crate) server: Arc<Server>,
    pub(crate) session: Arc<Session>,
}

impl LspHandler {
    /// Answers a request from an analysis that includes the latest edit.
    async fn respond<T: Send + 'static>(
        &self,
        answer: impl FnOnce(&Server, &AnalysisView) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        let server = self.server.clone();
        let view = server.analysis.view().await;
        Ok(run_blocking(move || answer(&server, &view)).await)
    }

    /// Answers a request about a document. Returns `None` if no open workspace contains it.
    async fn respond_in<T: Send + 'static>(
        &self,
        document: lsp::TextDocumentIdentifier,
        answer: impl FnOnce(&OpenFile) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        let server = self.server.clone();
        let path = self.session.path_of(&document.uri).unwrap_or_default();
        let view = server.analysis.view_of(path.into()).await;
        Ok(run_blocking(move || answer(&OpenFile::new(&server, &view, &document.uri)?)).await)
    }

    /// Answers a request about a cursor position, which is passed to `answer` as a byte offset.
    async fn respond_at<T: Send + 'static>(
        &self,
        at: lsp::TextDocumentPositionParams,
        answer: impl FnOnce(&OpenFile, u32) -> Option<T> + Send + 'static,
    ) -> Result<Option<T>> {
        self.session.note_activity();
        self.respond_in(at.text_document, move |file| {
            answer(file, file.offset(at.position))
        })
        .await
    }

    /// Handles `gantrycd/tree`.
    pub(crate) async fn tree(&self, params: tree::TreeParams) -> Result<Vec<lsp::LSPAny>> {
        let node = tree::parse_node(&params)?;
        let items = self
            .respond(move |server, view| Some(tree::items(&server.session, view, node.as_ref())));
        Ok(items.await?.unwrap_or_default())
    }

    /// Handles `gantrycd/filesToSave`. This request holds up a save, so it must not wait for the
    /// analysis.
    pub(crate) async fn files_to_save(
        &self,
        document: lsp::TextDocumentIdentifier,
    ) -> Result<unsaved_edits::FilesToSave> {
        let path = self.session.path_of(&document.uri).unwrap_or_default();
        Ok(unsaved_edits::start_save(&self.server, &path))
    }

    /// Handles `window/workDoneProgress/cancel`.
    pub(crate) async fn work_done_progress_cancel(
        &self,
        params: lsp::WorkDoneProgressCancelParams,
    ) {
        self.server.fetcher.cancel(&params.token);
    }
}

impl LanguageServer for LspHandler {
    async fn initialize(&self, params: lsp::InitializeParams) -> Result<lsp::InitializeResult> {
        self.session.initialize(&params);
        Ok(lsp::InitializeResult {
            capabilities: server_capabilities(self.session.capabilities()),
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
        let Server {
            analysis,
            fetcher,
            index,
            ..
        } = &*self.server;
        tasks::spawn(file_events::deliver_file_events(self.session.clone()));
        tasks::spawn(loading::report_progress(analysis.clone()));
        tasks::spawn(state_fetch::run_periodic_fetch(fetcher.clone()));
        tasks::spawn(state_fetch::keep_current(fetcher.clone()));
        tasks::spawn(git::read_bases(analysis.clone()));
        tasks::spawn(git::follow_branches(analysis.clone()));
        tasks::spawn(organization_index::run(index.clone()));
        tasks::spawn(main_loop::run(self.server.clone()));
    }

    async fn shutdown(&self) -> Result<()> {
        self.session.mark_shut_down();
        Ok(())
    }

    async fn did_open(&self, params: lsp::DidOpenTextDocumentParams) {
        let path = self.session.path_of(&params.text_document.uri);
        self.session.open_document(params.text_document);
        if let Some(path) = path {
            unsaved_edits::note_text(&self.server, &path);
        }
    }

    async fn did_change(&self, params: lsp::DidChangeTextDocumentParams) {
        self.session.change_document(&params);
        if let Some(path) = self.session.path_of(&params.text_document.uri) {
            unsaved_edits::note_text(&self.server, &path);
        }
    }

    async fn did_close(&self, params: lsp::DidCloseTextDocumentParams) {
        self.session.close_document(&params.text_document.uri);
    }

    async fn did_save(&self, params: lsp::DidSaveTextDocumentParams) {
        let uri = &params.text_document.uri;
        self.session.mark_typing_paused();
        self.session.add_client_file_changes([uri].into_iter());
        self.session.wake_analysis();
        self.session.file_events.catch_up();
        if let Some(path) = self.session.path_of(uri) {
            self.server.fetcher.fetch_after_save(&path);
            unsaved_edits::note_save(&self.server, &path);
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
        tokio::select! {
            biased;
            answer = self.respond_at(at.clone(), hover::hover) => answer,
            Some(early) = hover::early_hover(self.server.clone(), at) => Ok(Some(early)),
        }
    }

    async fn completion(
        &self,
        params: lsp::CompletionParams,
    ) -> Result<Option<lsp::CompletionResponse>> {
        let at = params.text_document_position;
        tokio::select! {
            biased;
            answer = self.respond_at(at.clone(), completion::completion) => answer,
            Some(early) = completion::early_completion(self.server.clone(), at) => Ok(early),
        }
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
        rename::prepare(self.server.clone(), params).await
    }

    async fn rename(&self, params: lsp::RenameParams) -> Result<Option<lsp::WorkspaceEdit>> {
        rename::rename(self.server.clone(), params).await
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
        self.respond(move |server, view| {
            call_hierarchy::incoming_calls(&server.session, view, &item)
        })
        .await
    }

    async fn outgoing_calls(
        &self,
        params: lsp::CallHierarchyOutgoingCallsParams,
    ) -> Result<Option<Vec<lsp::CallHierarchyOutgoingCall>>> {
        let item = params.item;
        self.respond(move |server, view| call_hierarchy::outgoing_calls(server, view, &item))
            .await
    }

    async fn code_lens(&self, params: lsp::CodeLensParams) -> Result<Option<Vec<lsp::CodeLens>>> {
        // Lenses also report breaking changes, so wait until the user stops typing. The client
        // keeps its current lenses in the meantime.
        self.session.wait_until_typing_pauses().await;
        self.respond_in(params.text_document, code_lens::lenses)
            .await
    }

    async fn code_lens_resolve(&self, lens: lsp::CodeLens) -> Result<lsp::CodeLens> {
        if lens.command.is_some() {
            return Ok(lens);
        }
        let resolved =
            self.respond(move |server, view| code_lens::resolve_lens(server, view, lens));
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
        // Stops the search if the client cancels the request.
        let _guard = cancel.clone().drop_guard();
        self.respond(move |server, view| {
            let symbols = symbols::symbols(&server.session, view, &params.query, &cancel);
            Some(lsp::WorkspaceSymbolResponse::Nested(symbols))
        })
        .await
    }

    async fn diagnostic(
        &self,
        params: lsp::DocumentDiagnosticParams,
    ) -> Result<lsp::DocumentDiagnosticReportResult> {
        Ok(pull_diagnostics::document_report(&self.server.analysis, &params).await)
    }

    async fn workspace_diagnostic(
        &self,
        params: lsp::WorkspaceDiagnosticParams,
    ) -> Result<lsp::WorkspaceDiagnosticReportResult> {
        let view = self.server.analysis.compared_view().await;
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
        self.session.note_activity();
        // Fixes need findings whose offsets match the current text.
        let view = self.server.analysis.view_of(path.as_path().into()).await;
        if view.workspaces.iter().any(|it| it.awaits_comparison(&path)) {
            self.server.analysis.compared_view().await;
        }
        let answer =
            move |file: &OpenFile| actions::code_actions(file, params.range, &params.context);
        self.respond_in(params.text_document, answer).await
    }

    async fn code_action_resolve(&self, action: lsp::CodeAction) -> Result<lsp::CodeAction> {
        if action.edit.is_some() || action.command.is_some() {
            return Ok(action);
        }
        self.server.analysis.compared_view().await;
        let resolved =
            self.respond(move |server, view| actions::resolve_action(server, view, action));
        resolved.await?.ok_or_else(content_modified)
    }

    async fn execute_command(
        &self,
        params: lsp::ExecuteCommandParams,
    ) -> Result<Option<lsp::LSPAny>> {
        commands::execute(self.server.clone(), params)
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
