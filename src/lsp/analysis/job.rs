//! The work after a pause in typing: the checks between stacks, the review, and the coverage.
//!
//! It runs on a copy of the analysis, so no key press waits for it.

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

/// In the common pool, a key press would wait for the job.
static POOL: LazyLock<Option<ThreadPool>> = LazyLock::new(|| {
    let threads = (rayon::current_num_threads() / 2).clamp(1, 4);
    ThreadPoolBuilder::new().num_threads(threads).build().ok()
});

pub(super) struct Job {
    pub runner: CheckRunner,
    pub editor: Arc<Settings>,
    /// `None` without a current base.
    pub review: Option<ReviewJob>,
    /// That of the last job. `None` if the client shows no status.
    pub coverage: Option<Arc<CoverageStatus>>,
}

/// The results of a job, in their order.
pub(super) enum Outcome {
    Checked(Box<CheckRunner>),
    /// A failed review leaves the other findings valid.
    Reviewed(thread::Result<Option<Arc<EditorReview>>>),
    Finished(Option<Arc<CoverageStatus>>),
}

/// Dropping it stops the job.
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
            // The unwinding of an interrupt is sent too, but has no receiver.
            let run = move || {
                send(catch_unwind(AssertUnwindSafe(|| {
                    self.run(&interrupt, |it| send(Ok(it)))
                })));
                drop(work);
            };
            match &*POOL {
                Some(pool) => pool.spawn(run),
                // The system has refused a thread.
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
