//! Handles `textDocument/diagnostic` and `workspace/diagnostic`, for clients that pull findings
//! instead of having them pushed.
//!
//! Each file's list has a result ID, which is a hash of its contents. If the client sends the ID of
//! the current list, we respond with an "unchanged" report instead of repeating it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use futures::future::Either;
use tower_lsp::ls_types::{self as lsp, Uri};

use super::actions::hash_text;
use crate::analysis::Analysis;
use crate::analysis::view::AnalysisView;
use crate::publish::diagnostics;
use crate::session::Session;

pub(crate) async fn document_report(
    analysis: &Analysis,
    params: &lsp::DocumentDiagnosticParams,
) -> lsp::DocumentDiagnosticReportResult {
    let session = &analysis.session;
    let path = session
        .path_of(&params.text_document.uri)
        .unwrap_or_default();
    let early = diagnostics::list_early(analysis, path.as_path().into());
    let revision = session.revision();
    let mut items = match analysis.view_or(early).await {
        Either::Left(view) => diagnostics::list(session, &view, &path),
        Either::Right((_, diagnostics)) => {
            session.record_change(|changes| changes.has_sent_draft = true);
            diagnostics
        }
    };
    session.withhold_new(&path, revision, &mut items);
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

/// Reports the diagnostics of every file that has any, plus an empty list for each previously
/// reported file whose problems have been resolved.
pub(crate) fn workspace_report(
    session: &Session,
    view: &AnalysisView,
    params: &lsp::WorkspaceDiagnosticParams,
) -> lsp::WorkspaceDiagnosticReportResult {
    // Key by path, because the client may spell a URI differently than we do.
    let mut files: BTreeMap<PathBuf, (Uri, Option<&String>)> = BTreeMap::new();
    for path in view.files_with_findings() {
        if let Some(uri) = session.uri_of(path) {
            files.insert(path.to_path_buf(), (uri, None));
        }
    }
    for previous in &params.previous_result_ids {
        if let Some(path) = session.path_of(&previous.uri) {
            files.insert(path, (previous.uri.clone(), Some(&previous.value)));
        }
    }
    let reports = files.into_iter().filter_map(|(path, (uri, previous_id))| {
        let mut items = diagnostics::list(session, view, &path);
        session.withhold_new(&path, view.revision, &mut items);
        if items.is_empty() && previous_id.is_none() {
            // There is nothing to show or to clear. This happens, for example, when the file is
            // only a possible cause of a finding.
            return None;
        }
        let id = result_id(&items);
        let version = view.document_versions.get(&*path).copied().map(i64::from);
        Some(if previous_id == Some(&id) {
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
        })
    });
    lsp::WorkspaceDiagnosticReportResult::Report(lsp::WorkspaceDiagnosticReport {
        items: reports.collect(),
    })
}

/// Computes the result ID for a list of diagnostics by hashing its contents.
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
