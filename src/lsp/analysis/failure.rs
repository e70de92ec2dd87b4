//! Reports a failed analysis in the language server, such as one that panicked, so that it isn't
//! mistaken for a workspace without findings.
//!
//! The editor keeps the previous findings until a later analysis succeeds, and its status shows
//! what went wrong.

use std::any::Any;
use std::sync::Arc;

use tower_lsp::ls_types::MessageType;

use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;
use crate::session::Session;
use crate::session::notice::show_notice;

/// Why an analysis step failed to produce a result.
pub(crate) struct Failure(pub(crate) String);

impl Failure {
    pub(crate) fn from_panic(panic: Box<dyn Any + Send>) -> Self {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or(panic.downcast_ref::<&str>().copied());
        Self(text.unwrap_or("the reason is unknown").to_owned())
    }

    /// Notifies the user, and returns a fallback result for the session's `revision` that keeps the
    /// findings from `last`.
    pub(crate) async fn report(
        self,
        session: &Session,
        last: &AnalysisResult,
        revision: u64,
    ) -> AnalysisResult {
        let message = format!(
            "The analysis failed, so findings may be outdated or missing: {}. It will run again \
             after the next change. If it keeps failing, restart the server.",
            self.0
        );
        // The analysis may fail again on every keystroke, and one notification is enough.
        if last.failure.is_none() {
            show_notice(&session.client, MessageType::ERROR, &message).await;
        }
        if last.failure.as_ref() != Some(&self.0) {
            session.log_to_client(MessageType::ERROR, message);
        }
        AnalysisResult {
            view: keep_view(session, &last.view, revision),
            failure: Some(self.0),
            ..AnalysisResult::default()
        }
    }
}

/// Reuses the `old` view for a newer session revision. Documents that have been edited since are
/// marked as outdated, so that requests about them aren't answered from stale text.
fn keep_view(session: &Session, old: &AnalysisView, revision: u64) -> Arc<AnalysisView> {
    let mut view = AnalysisView {
        revision,
        ..old.clone()
    };
    for document in &session.documents {
        if old.document_versions.get(document.key()) != Some(&document.version) {
            view.outdated_documents.insert(document.key().clone());
        }
    }
    Arc::new(view)
}
