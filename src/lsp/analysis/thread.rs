//! The dedicated thread on which the language server analyzes Terraform stacks. It runs one *step*
//! for each [`Event`], and turns panics into failures so that the server keeps running.
//!
//! Using a single thread saves memory, because the allocator keeps freed memory for the thread that
//! used it. If the steps ran on tokio's blocking pool, each of its threads would eventually hold
//! enough for the largest stack.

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

/// What triggers an analysis step.
pub(crate) enum Event {
    /// Something changed in the editor or on disk. Holds all changes since the previous step.
    Changed(Box<SessionChanges>),
    /// The user has stopped typing, or the background job has been postponed for as long as
    /// allowed.
    Paused,
}

type StepResult = Result<AnalysisResult, Failure>;

/// A handle to the analysis thread, which exits when the handle is dropped.
pub(crate) struct AnalysisThread {
    events: mpsc::UnboundedSender<(Event, oneshot::Sender<StepResult>)>,
    /// The error from spawning the thread, if that failed.
    refusal: Option<std::io::Error>,
}

impl AnalysisThread {
    /// Starts the analysis thread. Must be called from within a tokio runtime.
    pub(crate) fn start(analysis: Arc<Analysis>) -> Self {
        let (events, mut queue) = mpsc::unbounded_channel::<(_, oneshot::Sender<_>)>();
        let runtime = Handle::current();
        // Avoid `spawn_blocking`, which hangs without an error if the system can't create a thread.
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

/// Runs one step. A panic closes all workspaces, which aren't reloaded until the next change
/// because an immediate retry would fail again.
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
