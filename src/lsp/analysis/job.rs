//! The background job that does the language server's expensive work once typing pauses. It runs
//! the cross-stack checks, then the *review* (a comparison with the base revision that marks
//! findings as new or existing), and finally counts how many resources could be checked.
//!
//! The job works on a copy of the analysis, so keystrokes don't have to wait for it. It sends each
//! result as soon as it is ready, and is canceled when a change makes it obsolete.

mod review;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, LazyLock, mpsc};
use std::thread;

use gantrycd_analysis::Interrupt;
use gantrycd_checks::{CheckRunner, EditorReview};
use gantrycd_inputs::settings::Settings;
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::coverage::CoverageStatus;
use crate::runtime::settle::Hold;
use crate::runtime::tasks::{self, Work};
use crate::session::Session;

pub(super) use review::{KeptMerge, ReviewJob};

/// A separate thread pool for jobs. In the shared one, they would delay the analysis of a
/// keystroke.
static POOL: LazyLock<Option<ThreadPool>> = LazyLock::new(|| {
    let threads = (rayon::current_num_threads() / 2).clamp(1, 4);
    ThreadPoolBuilder::new().num_threads(threads).build().ok()
});

pub(super) struct Job {
    pub runner: CheckRunner,
    pub editor: Arc<Settings>,
    /// The comparison with the base revision. `None` if there is no up-to-date base.
    pub review: Option<ReviewJob>,
    /// The previous job's coverage. `None` if the client doesn't show a status.
    pub coverage: Option<Arc<CoverageStatus>>,
}

/// The results that a job sends, in the order they are sent.
pub(super) enum Outcome {
    Checked(Box<CheckRunner>),
    /// The result of the comparison with the base revision. Panics are caught separately here,
    /// because the other findings remain valid.
    Reviewed(thread::Result<Option<Arc<EditorReview>>>),
    Finished(Option<Arc<CoverageStatus>>),
}

/// A handle for receiving a job's results. Dropping it cancels the job.
pub(super) struct RunningJob {
    pub outcomes: mpsc::Receiver<thread::Result<Outcome>>,
    _token: Arc<()>,
}

impl Job {
    pub(super) fn start(self, session: Arc<Session>) -> RunningJob {
        let (sender, outcomes) = mpsc::channel();
        let send = move |outcome| {
            if sender.send(outcome).is_ok() {
                session.wake_analysis();
            }
        };
        let token = Arc::new(());
        let watched = Arc::downgrade(&token);
        let interrupt = Interrupt::when(move || watched.strong_count() == 0);
        tasks::spawn(async move {
            Hold::Job.wait_for_release().await;
            let work = Work::start();
            // Cancellation unwinds and is sent like a panic, but nobody is listening by then.
            let run = move || {
                send(catch_unwind(AssertUnwindSafe(|| {
                    self.run(&interrupt, |it| send(Ok(it)))
                })));
                drop(work);
            };
            match &*POOL {
                Some(pool) => pool.spawn(run),
                // The job pool's threads couldn't be spawned.
                None => rayon::spawn(run),
            }
        });
        RunningJob {
            outcomes,
            _token: token,
        }
    }

    fn run(mut self, interrupt: &Interrupt, send: impl Fn(Outcome)) -> Outcome {
        interrupt.stop_if_outdated();
        let snapshot = self.runner.snapshot().clone();
        self.runner.interrupt = interrupt.clone();
        self.runner.update_cross_stack(&snapshot);
        let review = self.review.map(|review| (review, self.runner.clone()));
        self.runner.interrupt = Interrupt::default();
        send(Outcome::Checked(Box::new(self.runner)));
        if let Some((review, runner)) = review {
            let run = || review.run(runner, &self.editor);
            send(Outcome::Reviewed(catch_unwind(AssertUnwindSafe(run))));
        }
        interrupt.stop_if_outdated();
        Outcome::Finished(
            self.coverage
                .map(|last| last.updated(&snapshot, &self.editor)),
        )
    }
}
