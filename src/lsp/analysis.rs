//! Turns the editor's changes into an immutable `AnalysisView` of all Terraform stacks, from which
//! the language server answers requests and publishes diagnostics.
//!
//! The analysis runs in *steps* on its own thread. A step applies the pending changes and checks
//! the affected stacks, and a background *job* compares the stacks with each other once typing
//! pauses. During a slow step, some requests are answered from a *draft*, a copy of the analysis
//! that only plans the stacks they need. [`Analysis`] is how request handlers wait for these
//! results.

pub(crate) mod bases;
mod cache_writer;
pub(crate) mod coverage;
pub(crate) mod draft;
pub(crate) mod failure;
pub(crate) mod first_findings;
mod job;
mod open_workspace;
pub(crate) mod problems;
mod roots;
pub(crate) mod thread;
pub(crate) mod view;
pub(crate) mod workspace_view;
pub(crate) mod workspaces;

use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::Duration;

use futures::future::Either;
use gantrycd_inputs::project::Progress;
use tokio::sync::watch;

use crate::runtime::{clock, tasks};
use crate::session::Session;
use draft::SharedDraft;
use view::AnalysisView;

/// How long typing must pause before the background job starts.
pub(crate) const TYPING_PAUSE: Duration = Duration::from_millis(150);

/// How long a request waits for a complete answer before settling for a partial one.
const COMPLETE_ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// The latest results of the analysis, shared with the rest of the server.
pub(crate) struct Analysis {
    pub(crate) session: Arc<Session>,
    pub(crate) view: watch::Sender<Arc<AnalysisView>>,
    /// The drafts offered by the running step. If several cover a file, the first one is used.
    pub(crate) drafts: watch::Sender<Vec<Arc<SharedDraft>>>,
    /// Whether a workspace is being analyzed for the first time.
    pub(crate) is_loading: watch::Sender<bool>,
    pub(crate) progress: Arc<Progress>,
}

impl Analysis {
    pub(crate) fn new(session: Arc<Session>) -> Self {
        Self {
            session,
            view: watch::Sender::default(),
            drafts: watch::Sender::default(),
            is_loading: watch::Sender::default(),
            progress: Arc::default(),
        }
    }

    /// Waits for a view that includes all changes received so far.
    pub(crate) async fn view(&self) -> Arc<AnalysisView> {
        self.session.file_events.wait_until_delivered().await;
        let revision = self.session.revision();
        self.wait_for(|view| view.revision >= revision).await
    }

    /// Like [`Self::view`], but returns the result of `early` instead if it yields `Some` first.
    pub(crate) async fn view_or<T>(
        &self,
        early: impl Future<Output = Option<T>>,
    ) -> Either<Arc<AnalysisView>, T> {
        tokio::select! {
            biased;
            view = self.view() => Either::Left(view),
            Some(answer) = early => Either::Right(answer),
        }
    }

    /// Like [`Self::view`], but also waits up to [`COMPLETE_ANSWER_TIMEOUT`] for the background job
    /// to finish its cross-stack checks and the comparison with the base revision.
    pub(crate) async fn compared_view(&self) -> Arc<AnalysisView> {
        let view = self.view().await;
        let compared = self.wait_for(|view| view.workspaces.iter().all(|it| it.is_compared));
        clock::before(clock::sleep(COMPLETE_ANSWER_TIMEOUT), compared)
            .await
            .unwrap_or(view)
    }

    pub(crate) async fn wait_for(
        &self,
        is_wanted: impl Fn(&AnalysisView) -> bool,
    ) -> Arc<AnalysisView> {
        let mut views = self.view.subscribe();
        let found = views.wait_for(|view| is_wanted(view)).await;
        found.expect("`self` has the sender").clone()
    }
}

/// Runs `compute` on a blocking thread, propagating any panic to the caller. Also returns `None` if
/// the server is shutting down.
pub(crate) async fn run_blocking<T: Send + 'static>(
    compute: impl FnOnce() -> Option<T> + Send + 'static,
) -> Option<T> {
    match tasks::in_thread(compute).await {
        Ok(result) => result,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => resume_unwind(panic),
            Err(_) => None,
        },
    }
}
