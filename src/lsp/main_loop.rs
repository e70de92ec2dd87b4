//! The loop that analyses the workspaces after changes and publishes the results.
//!
//! Findings in an edited stack appear at once. Findings that compare stacks appear when the user
//! stops typing. During a slow step, a draft gives the findings at the cursor.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use tokio::time::{Instant, timeout};

use crate::analysis::draft;
use crate::analysis::failure::{Failure, recover};
use crate::analysis::thread::{AnalysisThread, Event};
use crate::analysis::workspaces::AnalysisResult;
use crate::publish::Publisher;
use crate::publish::init_notice::InitNotice;
use crate::session::Session;
use crate::sources::file_watcher::DirectoryWatcher;

/// The checks that compare stacks run after the user has not typed for this long.
pub(crate) const TYPING_PAUSE: Duration = Duration::from_millis(150);

/// The longest delay of these checks if the user types without a pause.
const MAX_DELAY: Duration = Duration::from_secs(1);

/// Handles events until the process ends.
pub(crate) async fn run(session: Arc<Session>) {
    let mut analysis_loop = AnalysisLoop {
        analysis: AnalysisThread::start(session.clone()),
        watcher: DirectoryWatcher::new(&session),
        publisher: Publisher::new(&session),
        init_notice: InitNotice::default(),
        session: session.clone(),
    };
    let mut last = AnalysisResult::default();
    loop {
        let event = next_event(&session, &last).await;
        let revision = match &event {
            Event::Changed(changes) => changes.revision.max(last.view.revision),
            Event::Loading | Event::Paused => last.view.revision,
        };
        // The status uses threads too, so it can fail like the analysis.
        let step = AssertUnwindSafe(analysis_loop.run_step(event, &last)).catch_unwind();
        let outcome = step.await.map_err(Failure::from_panic).flatten();
        // The next step takes changes that these drafts would miss, and they keep old stacks alive.
        session.drafts.send_replace(Vec::new());
        last = match outcome {
            Ok(result) => result,
            Err(failure) => {
                let result = failure.report(&session, &last, revision).await;
                session.view.send_replace(result.view.clone());
                let publisher = &mut analysis_loop.publisher;
                publisher.publish_status(&session, &result).await;
                session.loading.set_active(false);
                result
            }
        };
    }
}

struct AnalysisLoop {
    session: Arc<Session>,
    analysis: AnalysisThread,
    watcher: DirectoryWatcher,
    publisher: Publisher,
    init_notice: InitNotice,
}

impl AnalysisLoop {
    /// Analyses one event, and publishes the result.
    async fn run_step(
        &mut self,
        event: Event,
        last: &AnalysisResult,
    ) -> Result<AnalysisResult, Failure> {
        let session = &self.session;
        let mut step = pin!(self.analysis.run(event));
        let result = 'step: loop {
            let revision = session.revision();
            let mut paths = session.open_paths();
            paths.retain(|_| !session.capabilities().pull_diagnostics);
            let mut lists =
                FuturesUnordered::from_iter(paths.into_iter().map(|path| {
                    draft::diagnostics(session, path.clone()).map(|list| (path, list))
                }));
            loop {
                tokio::select! {
                    biased;
                    result = &mut step => break 'step result?,
                    Some((path, list)) = lists.next() => if let Some((document, list)) = list {
                        self.publisher.send(session, &path, Some(document), list).await;
                    },
                    () = session.wait_for_change_after(revision) => break,
                }
            }
        };
        // The result knows more than the drafts of the start. The others also serve while it is published.
        session
            .drafts
            .send_modify(|all| all.retain(|it| it.loading_since.is_none()));
        let mut result = recover(session, last, result);
        session.view.send_replace(result.view.clone());
        if let Some((directories, folders)) = result.watch_targets.take() {
            // before the client receives findings, because the user may then edit these files
            self.watcher.watch_workspaces(directories, folders);
        }
        self.publisher.publish(session, &result).await;
        if !result.view.is_partial && result.deferred_since.is_none() {
            // This visits all stacks, so it does not run after each key press.
            self.watcher.watch_read_paths(&result.view);
        }
        session.loading.set_active(result.view.is_partial);
        self.init_notice.show_if_helpful(session, &result.view);
        Ok(result)
    }
}

async fn next_event(session: &Session, last: &AnalysisResult) -> Event {
    let revision = last.view.revision;
    if last.view.is_partial {
        if session.revision() <= revision {
            return Event::Loading;
        }
    } else if let Some(since) = last.deferred_since {
        let left = (since + MAX_DELAY).saturating_duration_since(Instant::now());
        let change = timeout(
            TYPING_PAUSE.min(left),
            session.wait_for_change_after(revision),
        );
        if change.await.is_err() || left.is_zero() {
            return Event::Paused;
        }
    } else {
        session.wait_for_change_after(revision).await;
    }
    Event::Changed(session.take_changes())
}
