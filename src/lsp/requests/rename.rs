//! Handles `textDocument/prepareRename` and `textDocument/rename`.
//!
//! A rename can reach into other stacks, such as those that read a renamed output. Their
//! repositories may not be open, so we also consult the organization index (a shared database of
//! published stacks) if one is configured.
//!
//! A refused rename is returned as an error, because editors display its message. If there is no
//! name at the cursor, the result is null so that the editor can ask another language server.

use std::path::Path;
use std::sync::Arc;

use tower_lsp::jsonrpc::{Error, ErrorCode, Result};
use tower_lsp::ls_types as lsp;

use super::Server;
use crate::analysis::run_blocking;
use crate::session::notice::{notice_text, show_notice};

use super::OpenFile;
use super::workspace_edit::workspace_edit;
use crate::analysis::view::AnalysisView;

/// LSP's `RequestFailed` error code, for a request that is valid but couldn't be carried out.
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
        let span =
            gantrycd_rename::prepare_rename(file.snapshot, &file.path, offset).map_err(refusal)?;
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
            let rename = gantrycd_rename::rename(file.snapshot, &file.path, offset, &name)
                .map_err(refusal)?;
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

/// Calls `answer` with the file and the cursor's byte offset. Waits for all stacks to be loaded
/// first, because any of them may refer to the name.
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

/// Refuses the rename if `path` has changed on disk while the editor still shows its old text. The
/// edits are computed for the file on disk, but the client would apply them to that old text.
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
