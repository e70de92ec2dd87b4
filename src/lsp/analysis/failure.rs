//! Keeps a failed analysis from looking like a workspace without findings.
//!
//! The client keeps the last findings until a later analysis is complete, and the status names the
//! failure.

use std::any::Any;
use std::sync::Arc;

use tower_lsp::ls_types::MessageType;

use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;
use crate::session::Session;
use crate::session::notice::show_notice;

/// The reason why a step of the analysis has no result.
pub(crate) struct Failure(pub(crate) String);

impl Failure {
    pub(crate) fn from_panic(panic: Box<dyn Any + Send>) -> Self {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or(panic.downcast_ref::<&str>().copied());
        Self(text.unwrap_or("the reason is unknown").to_owned())
    }

    /// Tells the user, and returns the result that stands in for the one of this revision.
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
        // Each key press may fail again, and one notification is enough.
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

/// An old view for a newer revision. It answers no requests about documents that were edited since.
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
