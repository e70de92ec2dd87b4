//! Turns the changes of a session into one immutable view.

pub(crate) mod bases;
mod cache_writer;
pub(crate) mod coverage;
pub(crate) mod draft;
pub(crate) mod failure;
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

/// The background job starts after the user has not typed for this long.
pub(crate) const TYPING_PAUSE: Duration = Duration::from_millis(150);

/// How long a request waits for a better answer than the one that it could get at once.
const PATIENCE: Duration = Duration::from_secs(1);

/// The results of the analysis, for all other threads.
pub(crate) struct Analysis {
    pub(crate) session: Arc<Session>,
    pub(crate) view: watch::Sender<Arc<AnalysisView>>,
    /// The drafts of the running step. The first one with a file counts.
    pub(crate) drafts: watch::Sender<Vec<Arc<SharedDraft>>>,
    /// Whether a workspace gets its first analysis.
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

    /// Waits for a view that has all changes until now.
    pub(crate) async fn view(&self) -> Arc<AnalysisView> {
        self.session.file_events.wait_until_delivered().await;
        let revision = self.session.revision();
        self.wait_for(|view| view.revision >= revision).await
    }

    /// Like [`Self::view`], unless `early` has a result first.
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

    /// Like [`Self::view`], but also waits a while for the background job.
    pub(crate) async fn compared_view(&self) -> Arc<AnalysisView> {
        let view = self.view().await;
        let compared = self.wait_for(|view| view.workspaces.iter().all(|it| it.is_compared));
        clock::before(clock::sleep(PATIENCE), compared)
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

/// Runs a computation on a thread for blocking work. Passes a panic on to the caller. `None` if the
/// server is shutting down.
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
