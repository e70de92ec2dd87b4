//! The language server's main loop, which feeds the editor's changes to the analysis thread and
//! publishes the results to the client.
//!
//! Each iteration is one *step*. An edited stack is checked right away, while the cross-stack
//! checks run in a background job after a short pause in typing. During a slow step, diagnostics at
//! the edit come from a *draft*, a copy of the analysis that only plans the stack it needs.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};

use crate::analysis::failure::Failure;
use crate::analysis::thread::{AnalysisThread, Event};
use crate::analysis::workspaces::AnalysisResult;
use crate::analysis::{Analysis, TYPING_PAUSE};
use crate::publish::init_notice::InitNotice;
use crate::publish::status::StatusReporter;
use crate::publish::{Publisher, diagnostics};
use crate::requests::Server;
use crate::runtime::{clock, tasks};
use crate::session::Session;
use crate::sources::file_watcher::DirectoryWatcher;

/// The longest that the background job is postponed if the user types without pausing.
const MAX_DELAY: Duration = Duration::from_secs(1);

/// Handles events until the process exits.
pub(crate) async fn run(server: Arc<Server>) {
    let Server {
        session, analysis, ..
    } = &*server;
    let status = StatusReporter::new(server.fetcher.clone(), server.index.clone());
    let mut main_loop = MainLoop {
        analysis,
        thread: AnalysisThread::start(analysis.clone()),
        watcher: DirectoryWatcher::new(session),
        publisher: Publisher::new(session, status),
        init_notice: InitNotice::default(),
    };
    tasks::spawn(session.clone().watch_typing());
    let mut last = AnalysisResult::default();
    loop {
        let event = next_event(session, &last).await;
        let revision = match &event {
            Event::Changed(changes) => changes.revision.max(last.view.revision),
            Event::Paused => last.view.revision,
        };
        let step = AssertUnwindSafe(main_loop.run_step(event, &last)).catch_unwind();
        let outcome = step.await.map_err(Failure::from_panic).flatten();
        // Drop the drafts. They would miss the changes that the next step takes from the session,
        // and they keep old stacks in memory.
        analysis.drafts.send_replace(Vec::new());
        last = match outcome {
            Ok(result) => result,
            Err(failure) => {
                let result = failure.report(session, &last, revision).await;
                analysis.view.send_replace(result.view.clone());
                analysis.is_loading.send_replace(false);
                main_loop.publisher.publish_status(session, &result).await;
                result
            }
        };
    }
}

struct MainLoop<'a> {
    analysis: &'a Analysis,
    thread: AnalysisThread,
    watcher: DirectoryWatcher,
    publisher: Publisher,
    init_notice: InitNotice,
}

impl MainLoop<'_> {
    /// Runs the analysis for one event and publishes the result.
    async fn run_step(
        &mut self,
        event: Event,
        last: &AnalysisResult,
    ) -> Result<AnalysisResult, Failure> {
        let mut result = self.analyze(event, last).await?;
        let analysis = self.analysis;
        if !result.awaits_job {
            analysis.session.note_all_checked(result.view.revision);
        }
        // The result supersedes the drafts from startup. The others remain useful while it is being
        // published.
        analysis
            .drafts
            .send_modify(|all| all.retain(|it| !it.is_loading()));
        analysis.is_loading.send_if_modified(std::mem::take);
        analysis.view.send_replace(result.view.clone());
        if let Some(directories) = result.watch_targets.take() {
            // Start watching before the client receives findings, because the user may then edit
            // these files.
            self.watcher.watch_workspaces(directories);
        }
        self.publisher.publish(&analysis.session, &result).await;
        if result.has_stale_decorations {
            // This visits every stack, so avoid running it after each keystroke.
            self.watcher.watch_read_paths(&result.view);
        }
        self.init_notice
            .show_if_helpful(&analysis.session, &result.view);
        Ok(result)
    }

    /// Runs one analysis step, sending preliminary diagnostics from drafts until it finishes.
    async fn analyze(
        &mut self,
        event: Event,
        last: &AnalysisResult,
    ) -> Result<AnalysisResult, Failure> {
        let session = &self.analysis.session;
        let mut step = pin!(self.thread.run(event));
        let mut is_loading = self.analysis.is_loading.subscribe();
        loop {
            let revision = session.revision();
            let mut lists = FuturesUnordered::new();
            if session.capabilities().pull_diagnostics {
                self.publisher.offer_withheld(session);
            } else {
                for path in session.open_paths() {
                    lists.push(
                        diagnostics::list_early(self.analysis, path.clone())
                            .map(|list| (path, list)),
                    );
                }
            }
            loop {
                tokio::select! {
                    biased;
                    Ok(()) = is_loading.changed() => {
                        self.publisher.publish_status(session, last).await;
                    }
                    result = &mut step => return result,
                    Some((path, list)) = lists.next() => if let Some((document, list)) = list {
                        self.publisher.send(session, &path, Some(document), revision, list).await;
                    },
                    () = session.wait_for_change_after(revision) => break,
                }
            }
        }
    }
}

/// Waits for the next change or, if a background job has been postponed, for a pause in typing.
async fn next_event(session: &Session, last: &AnalysisResult) -> Event {
    let change = session.wait_for_change_after(last.view.revision);
    if let Some(since) = last.deferred_since {
        let left = (since + MAX_DELAY).saturating_duration_since(clock::now());
        let pause = clock::pause(TYPING_PAUSE.min(left));
        if clock::before(pause, change).await.is_none() || left.is_zero() {
            return Event::Paused;
        }
    } else {
        change.await;
    }
    Event::Changed(Box::new(session.take_changes()))
}
