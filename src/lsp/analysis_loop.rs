//! The loop that analyses the workspaces after changes and publishes the results.
//!
//! Findings in an edited stack appear at once. Findings that compare stacks appear when the user
//! stops typing. A module that many stacks share gets a preview while they are planned.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::analysis_thread::{AnalysisThread, Event};
use super::file_watcher::DirectoryWatcher;
use super::init_notice::InitNotice;
use super::open_workspaces::AnalysisResult;
use super::publish::Publisher;
use super::session::Session;

/// The checks that compare stacks run after the user has not typed for this long.
const TYPING_PAUSE: Duration = Duration::from_millis(150);

/// The longest delay of these checks if the user types without a pause.
const MAX_DELAY: Duration = Duration::from_secs(1);

/// Handles events until the process ends.
pub(super) async fn run(session: Arc<Session>) {
    let analysis = AnalysisThread::start(session.clone());
    let mut watcher = DirectoryWatcher::new(&session);
    let mut publisher = Publisher::new(&session);
    let mut init_notice = InitNotice::default();
    let mut result = AnalysisResult::default();
    loop {
        let event = next_event(&session, &result).await;
        let mut previewed = result.view.revision;
        let mut step = pin!(analysis.run(event));
        result = loop {
            tokio::select! {
                biased;
                result = &mut step => match result {
                    Some(result) => break result,
                    None => return,
                },
                () = session.wait_for_change_after(previewed) => previewed = session.revision(),
            }
            publisher.publish_previews(&session).await;
        };
        session.view.send_replace(result.view.clone());
        if let Some((directories, folders)) = result.watch_targets.take() {
            // before the client receives findings, because the user may then edit these files
            watcher.watch_workspaces(directories, folders);
        }
        publisher.publish(&session, &result).await;
        if !result.view.is_partial && result.deferred_since.is_none() {
            // This visits all stacks, so it does not run after each key press.
            watcher.watch_read_paths(&result.view);
        }
        session.loading.set_active(result.view.is_partial);
        init_notice.show_if_helpful(&session, &result.view);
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
