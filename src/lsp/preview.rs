//! The diagnostics of a shared module while the analysis of its stacks is still running.

use std::path::Path;
use std::sync::{Arc, LazyLock};

use gantrycd_analysis::{build_preview, is_widely_shared};
use gantrycd_checks::preview_findings;
use rayon::{ThreadPool, ThreadPoolBuilder};
use tower_lsp::ls_types::Diagnostic;

use super::convert;
use super::document::Document;
use super::session::Session;
use super::workspace_view::ShownFinding;

/// In the common pool, a preview would wait for that analysis.
static POOL: LazyLock<Option<ThreadPool>> =
    LazyLock::new(|| ThreadPoolBuilder::new().num_threads(1).build().ok());

/// `None` if the client should wait for the analysis.
pub(super) async fn diagnostics(
    session: &Session,
    path: &Arc<Path>,
    document: &Document,
) -> Option<Vec<Diagnostic>> {
    if document.is_outdated {
        return None;
    }
    let (view, source) = (session.view.borrow().clone(), &document.source);
    let mut workspaces = view.workspaces.iter().filter(|_| !view.is_partial);
    let workspace = workspaces.find(|it| is_widely_shared(&it.snapshot, path))?;
    if workspace.snapshot.source(path)?.text() == source.text() {
        // The user may have undone an edit that is still being analysed.
        let is_undone = *view.document_versions.get(path)? != document.version;
        return is_undone.then(|| view.diagnostics(session, path));
    }
    let workspace = workspace.clone();
    let (before, edited_path, text) = (workspace.clone(), path.clone(), source.clone());
    let check = move || {
        let preview = build_preview(&before.snapshot, &edited_path, &text)?;
        let findings = preview_findings(&preview, &before.findings, &view.editor_settings);
        Some((preview.snapshot, findings))
    };
    let task = tokio::task::spawn_blocking(|| POOL.as_ref()?.install(check));
    let (snapshot, findings) = task.await.ok()??;
    let shown = workspace.complete(ShownFinding::join(&snapshot, &findings), path, Some(source));
    let diagnostics = shown
        .iter()
        .map(|it| convert::diagnostic(session, it, Some(source)));
    Some(diagnostics.collect())
}
