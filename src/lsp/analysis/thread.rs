//! The thread that runs each step of the analysis.
//!
//! The allocator keeps freed memory for the thread that used it. If the steps ran on any thread for
//! blocking work, each of these would in time hold enough for the largest stack.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, LazyLock};

use gantrycd_inputs::state::LostRows;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};

use crate::analysis::Analysis;
use crate::analysis::failure::Failure;
use crate::analysis::workspaces::{AnalysisResult, OpenWorkspaces};
use crate::protocol::PANIC_VARIABLE;
use crate::runtime::tasks::Work;
use crate::session::{Session, SessionChanges};

/// Why the analysis runs.
pub(crate) enum Event {
    /// The client changed something, or files changed on disk. Has all changes since the last run.
    Changed(Box<SessionChanges>),
    /// The user stopped typing, or the longest delay is over.
    Paused,
}

type StepResult = Result<AnalysisResult, Failure>;

/// Dropping it ends the thread.
pub(crate) struct AnalysisThread {
    events: mpsc::UnboundedSender<(Event, oneshot::Sender<StepResult>)>,
    /// The error if the system has refused the thread.
    refusal: Option<std::io::Error>,
}

impl AnalysisThread {
    /// Starts the thread that runs all steps of the analysis. It must be called within tokio.
    pub(crate) fn start(analysis: Arc<Analysis>) -> Self {
        let (events, mut queue) = mpsc::unbounded_channel::<(_, oneshot::Sender<_>)>();
        let runtime = Handle::current();
        // If the system refuses a thread for `spawn_blocking`, tokio waits without an error.
        let started = std::thread::Builder::new().spawn(move || {
            let _context = runtime.enter();
            let mut workspaces = OpenWorkspaces::default();
            while let Some((event, reply)) = queue.blocking_recv() {
                _ = reply.send(run_or_reset(&analysis, &mut workspaces, event));
            }
        });
        Self {
            events,
            refusal: started.err(),
        }
    }

    pub(crate) async fn run(&self, event: Event) -> StepResult {
        if let Some(error) = &self.refusal {
            return Err(Failure(format!("couldn't start a thread: {error}")));
        }
        let _work = Work::start();
        let (reply, result) = oneshot::channel();
        _ = self.events.send((event, reply));
        let ended = |_| Err(Failure("the analysis thread has stopped".to_owned()));
        result.await.unwrap_or_else(ended)
    }
}

/// Runs one step. After a panic, all workspaces are loaded again with the next change, because an
/// immediate retry would fail again.
fn run_or_reset(analysis: &Analysis, workspaces: &mut OpenWorkspaces, event: Event) -> StepResult {
    let result = catch_unwind(AssertUnwindSafe(|| run_step(analysis, workspaces, event)));
    result.map_err(|panic| {
        workspaces.reset();
        Failure::from_panic(panic)
    })
}

fn run_step(analysis: &Analysis, workspaces: &mut OpenWorkspaces, event: Event) -> AnalysisResult {
    let result = LostRows::catch(|| match event {
        Event::Changed(changes) => workspaces.update(analysis, *changes),
        Event::Paused => workspaces.pause(&analysis.session),
    });
    assert!(
        !must_panic(&analysis.session),
        "{PANIC_VARIABLE} names the analysis"
    );
    result.unwrap_or_else(|LostRows| {
        let changes = SessionChanges {
            has_lost_rows: true,
            ..SessionChanges::default()
        };
        workspaces.update(analysis, changes)
    })
}

fn must_panic(session: &Session) -> bool {
    static IS_ASKED: LazyLock<bool> =
        LazyLock::new(|| std::env::var(PANIC_VARIABLE).is_ok_and(|it| it == "analysis"));
    *IS_ASKED && (session.documents.iter()).any(|it| it.source.text().contains("panic"))
}
