//! The thread that runs each step of the analysis.
//!
//! The allocator keeps freed memory for the thread that used it. If the steps ran on any thread for
//! blocking work, each of these would in time hold enough for the largest stack.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use tokio::sync::{mpsc, oneshot};
use tower_lsp::ls_types::MessageType;

use crate::inputs::state::LostRows;

use super::open_workspaces::{AnalysisResult, OpenWorkspaces};
use super::session::{Session, SessionChanges};

/// Why the analysis runs.
pub(super) enum Event {
    /// The client changed something, or files changed on disk. Has all changes since the last run.
    Changed(SessionChanges),
    /// Some stacks are not loaded yet.
    Loading,
    /// The user stopped typing, or the longest delay is over.
    Paused,
}

/// Dropping it ends the thread.
pub(super) struct AnalysisThread(mpsc::UnboundedSender<(Event, oneshot::Sender<AnalysisResult>)>);

impl AnalysisThread {
    pub(super) fn start(session: Arc<Session>) -> Self {
        let (sender, mut events) = mpsc::unbounded_channel();
        let thread = Self(sender);
        tokio::task::spawn_blocking(move || {
            let mut workspaces = OpenWorkspaces::default();
            while let Some((event, reply)) = events.blocking_recv() {
                _ = reply.send(run_or_reset(&session, &mut workspaces, event));
            }
        });
        thread
    }

    /// `None` if the server is shutting down.
    pub(super) async fn run(&self, event: Event) -> Option<AnalysisResult> {
        let (reply, result) = oneshot::channel();
        self.0.send((event, reply)).ok()?;
        result.await.ok()
    }
}

/// Runs one step. After a panic, all workspaces are loaded again with the next change, because an
/// immediate retry would fail again.
fn run_or_reset(
    session: &Session,
    workspaces: &mut OpenWorkspaces,
    event: Event,
) -> AnalysisResult {
    let result = catch_unwind(AssertUnwindSafe(|| run_step(session, workspaces, event)));
    result.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or(panic.downcast_ref::<&str>().copied());
        let message = format!(
            "The analysis failed and starts again with the next change: {}",
            text.unwrap_or("the reason is unknown")
        );
        session.log_to_client(MessageType::ERROR, message);
        workspaces.reset()
    })
}

fn run_step(session: &Session, workspaces: &mut OpenWorkspaces, event: Event) -> AnalysisResult {
    let result = LostRows::catch(|| match event {
        Event::Changed(changes) => workspaces.update(session, changes),
        Event::Loading => workspaces.update(session, SessionChanges::default()),
        Event::Paused => workspaces.run_cross_stack_checks(session),
    });
    result.unwrap_or_else(|LostRows| {
        let changes = SessionChanges {
            has_lost_rows: true,
            ..SessionChanges::default()
        };
        workspaces.update(session, changes)
    })
}
