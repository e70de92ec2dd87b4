//! Responses to requests for diagnostics, of one document or of all files.
//!
//! Each list has an id, the hash of its content. If the client already has the list, the response
//! is only that nothing changed.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use tower_lsp::ls_types::{self as lsp, Uri};

use super::actions::hash_text;
use super::session::Session;
use super::uri::path_of;
use super::view::AnalysisView;

/// The files that had a report of their own: since the last report of the workspace, and before it.
///
/// When a tab closes, VS Code requests its diagnostics, drops the answer and its id, and keeps the
/// old list. It also drops a report of the workspace that overtakes this answer. So the next two
/// reports of the workspace have the whole list, even an empty one.
#[derive(Default)]
pub(super) struct PulledDocuments(Mutex<[HashSet<PathBuf>; 2]>);

impl PulledDocuments {
    fn add(&self, path: &Path) {
        self.0.lock()[0].insert(path.to_owned());
    }

    fn take_due(&self) -> HashSet<PathBuf> {
        let [recent, earlier] = &mut *self.0.lock();
        let due = &*recent | &*earlier;
        *earlier = std::mem::take(recent);
        due
    }
}

pub(super) async fn document_report(
    session: &Session,
    params: &lsp::DocumentDiagnosticParams,
) -> lsp::DocumentDiagnosticReportResult {
    let path = path_of(&params.text_document.uri).unwrap_or_default();
    // Also before the wait, in which the client can cancel the request.
    session.pulled_documents.add(&path);
    let items = match preview(session, &path).await {
        Some(preview) => preview,
        None => session.view().await.diagnostics(session, &path),
    };
    session.pulled_documents.add(&path);
    let id = result_id(&items);
    let report = if params.previous_result_id.as_ref() == Some(&id) {
        lsp::RelatedUnchangedDocumentDiagnosticReport {
            related_documents: None,
            unchanged_document_diagnostic_report: unchanged(id),
        }
        .into()
    } else {
        lsp::RelatedFullDocumentDiagnosticReport {
            related_documents: None,
            full_document_diagnostic_report: full(id, items),
        }
        .into()
    };
    lsp::DocumentDiagnosticReportResult::Report(report)
}

/// The diagnostics of all files that have some, and empty lists for files whose problems are
/// solved.
pub(super) fn workspace_report(
    session: &Session,
    view: &AnalysisView,
    params: &lsp::WorkspaceDiagnosticParams,
) -> lsp::WorkspaceDiagnosticReportResult {
    let previous = &params.previous_result_ids;
    let files = view
        .workspaces
        .iter()
        .flat_map(|workspace| workspace.findings.files());
    let mut uris: Vec<_> = files.filter_map(|(path, _)| session.uri_of(path)).collect();
    let pulled = session.pulled_documents.take_due();
    let known = previous.iter().map(|result| result.uri.clone());
    for uri in known.chain(pulled.iter().filter_map(|path| session.uri_of(path))) {
        if !uris.contains(&uri) {
            uris.push(uri);
        }
    }
    let to_report = |uri: Uri| {
        let path = path_of(&uri);
        let items = view.diagnostics(session, &path.clone().unwrap_or_default());
        let id = result_id(&items);
        let version = path
            .as_ref()
            .and_then(|path| view.document_versions.get(&**path));
        let version = version.map(|version| i64::from(*version));
        let is_same_file = |other: &Uri| *other == uri || path.is_some() && path_of(other) == path;
        let last = previous.iter().find(|result| is_same_file(&result.uri));
        let is_pulled = path.as_ref().is_some_and(|path| pulled.contains(path));
        if !is_pulled && last.is_some_and(|result| result.value == id) {
            lsp::WorkspaceUnchangedDocumentDiagnosticReport {
                uri,
                version,
                unchanged_document_diagnostic_report: unchanged(id),
            }
            .into()
        } else {
            lsp::WorkspaceFullDocumentDiagnosticReport {
                uri,
                version,
                full_document_diagnostic_report: full(id, items),
            }
            .into()
        }
    };
    lsp::WorkspaceDiagnosticReportResult::Report(lsp::WorkspaceDiagnosticReport {
        items: uris.into_iter().map(to_report).collect(),
    })
}

async fn preview(session: &Session, path: &Path) -> Option<Vec<lsp::Diagnostic>> {
    let path: Arc<Path> = path.into();
    let document = session.documents.get(&path)?.clone();
    let diagnostics = super::preview::diagnostics(session, &path, &document).await?;
    session.record_change(|changes| changes.has_sent_preview = true);
    Some(diagnostics)
}

/// The id of a list of diagnostics.
fn result_id(diagnostics: &[lsp::Diagnostic]) -> String {
    hash_text(serde_json::to_string(diagnostics).unwrap_or_default())
}

fn unchanged(result_id: String) -> lsp::UnchangedDocumentDiagnosticReport {
    lsp::UnchangedDocumentDiagnosticReport { result_id }
}

fn full(id: String, items: Vec<lsp::Diagnostic>) -> lsp::FullDocumentDiagnosticReport {
    lsp::FullDocumentDiagnosticReport {
        result_id: Some(id),
        items,
    }
}
