//! `textDocument/prepareRename` and `textDocument/rename`.
//!
//! A refusal is an error, because editors show its message. Without a name at the cursor, the result
//! is null, so that an editor can ask another server.

use std::path::Path;
use std::sync::Arc;

use gantrycd_views::ide;
use tower_lsp::jsonrpc::{Error, ErrorCode, Result};
use tower_lsp::ls_types as lsp;

use super::Server;
use crate::analysis::run_blocking;
use crate::session::notice::{notice_text, show_notice};

use super::OpenFile;
use super::workspace_edit::workspace_edit;
use crate::analysis::view::AnalysisView;

/// The protocol's code for a valid request that has failed.
const REQUEST_FAILED: ErrorCode = ErrorCode::ServerError(-32803);

const NO_INDEX: &str =
    "Consumers in other repositories can't be found without an organization index.";
const NO_ANSWER: &str = "Cannot rename the output: the organization index isn't responding, \
                         so consumers in other repositories can't be found.";

pub(crate) async fn prepare(
    server: Arc<Server>,
    at: lsp::TextDocumentPositionParams,
) -> Result<Option<lsp::PrepareRenameResponse>> {
    respond(server, at, |file, offset| {
        let span = ide::prepare_rename(file.snapshot, &file.path, offset).map_err(refusal)?;
        Ok(span.map(|span| lsp::PrepareRenameResponse::Range(file.range(span))))
    })
    .await
}

pub(crate) async fn rename(
    server: Arc<Server>,
    params: lsp::RenameParams,
) -> Result<Option<lsp::WorkspaceEdit>> {
    let compute = || {
        let at = params.text_document_position.clone();
        let name = params.new_name.clone();
        respond(server.clone(), at, move |file, offset| {
            let rename = ide::rename(file.snapshot, &file.path, offset, &name).map_err(refusal)?;
            for edit in rename.iter().flat_map(|rename| &rename.edits) {
                check_current(file.view, &edit.location.path)?;
            }
            Ok(rename.and_then(|it| Some((workspace_edit(file, &it.edits)?, it))))
        })
    };
    let mut renamed = compute().await?;
    if let Some((_, rename)) = renamed.as_mut().filter(|(_, it)| !it.owners.is_empty()) {
        if server.session.index_server.borrow().is_none() {
            rename.notes.push(NO_INDEX.to_owned());
        } else if server.index.ask_for(&rename.owners).await {
            renamed = compute().await?;
        } else {
            return Err(refusal(NO_ANSWER));
        }
    }
    let Some((edit, rename)) = renamed else {
        return Ok(None);
    };
    if !rename.notes.is_empty() {
        let message = format!("gantrycd: {}", rename.notes.join(" "));
        show_notice(&server.session.client, lsp::MessageType::INFO, &message).await;
    }
    Ok(Some(edit))
}

/// Waits until all stacks are loaded, because any of them can have a reference.
async fn respond<T: Send + 'static>(
    server: Arc<Server>,
    at: lsp::TextDocumentPositionParams,
    answer: impl FnOnce(&OpenFile, u32) -> Result<Option<T>> + Send + 'static,
) -> Result<Option<T>> {
    let view = server.analysis.view().await;
    check_current(
        &view,
        &server
            .session
            .path_of(&at.text_document.uri)
            .unwrap_or_default(),
    )?;
    let result = run_blocking(move || {
        let file = OpenFile::new(&server, &view, &at.text_document.uri)?;
        answer(&file, file.offset(at.position)).transpose()
    });
    result.await.transpose()
}

/// Refuses the rename if an open file has changed on disk. The client would apply the edits of the
/// file to the older text of its document.
fn check_current(view: &AnalysisView, path: &Path) -> Result<()> {
    if view.outdated_documents.contains(path) {
        return Err(refusal(format!(
            "Cannot rename: {} has changed on disk. Reload or close it in the editor.",
            path.display()
        )));
    }
    Ok(())
}

fn refusal(message: impl ToString) -> Error {
    Error {
        code: REQUEST_FAILED,
        message: notice_text(&message.to_string()).into(),
        data: None,
    }
}
