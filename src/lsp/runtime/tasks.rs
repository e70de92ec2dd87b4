//! Starts tasks, and counts the unfinished work for tests.
//!
//! A task counts from the moment that it is woken until it waits again. One task wakes the next while
//! it still counts, so the count is zero only if all tasks wait for the client, the disk or the clock.
//! Threads and the network wake a task from outside, so their work needs a [`Work`] guard.

use std::future::poll_fn;
use std::sync::{Arc, LazyLock, Weak, mpsc};
use std::task::{Context, Wake, Waker};

use futures::FutureExt as _;
use futures::future::Either;
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};
use tokio::task::coop::unconstrained;
use tokio::task::{JoinError, JoinHandle};

use super::IS_TEST;

pub(super) static UNFINISHED: LazyLock<watch::Sender<WorkCounts>> =
    LazyLock::new(watch::Sender::default);

#[derive(Default)]
pub(super) struct WorkCounts {
    pub(super) own: i32,
    pub(super) network: i32,
}

/// Counts as unfinished until it is dropped.
#[must_use]
pub(crate) struct Work(WorkCounts);

impl Work {
    pub(crate) fn start() -> Self {
        Self::add(WorkCounts { own: 1, network: 0 })
    }

    fn add(counts: WorkCounts) -> Self {
        let work = Self(counts);
        work.count(1);
        work
    }

    fn count(&self, sign: i32) {
        if *IS_TEST {
            UNFINISHED.send_modify(|total| {
                total.own += sign * self.0.own;
                total.network += sign * self.0.network;
            });
        }
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        self.count(-1);
    }
}

/// Starts a task. To wait for its result, use [`spawn_with_result`].
pub(crate) fn spawn<T: Send + 'static>(
    task: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    tokio::spawn(count_while_awake(task.boxed()))
}

/// Starts a task, which continues if the returned future is dropped.
pub(crate) fn spawn_with_result<T: Send + 'static>(
    task: impl Future<Output = T> + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> {
    // The handle would wake the caller only after the task has stopped counting.
    let (running, ended) = oneshot::channel::<()>();
    let handle = spawn(async move {
        let _running = running;
        task.await
    });
    async move {
        _ = ended.await;
        let _work = Work::start();
        handle.await
    }
}

/// Runs a computation on a thread for blocking work.
pub(crate) async fn in_thread<T: Send + 'static>(
    compute: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    let _work = Work::start();
    tokio::task::spawn_blocking(compute).await
}

/// Waits for a backend, a database or a tool. Their timeouts use the real time.
pub(crate) async fn on_network<T>(exchange: impl Future<Output = T>) -> T {
    let _work = Work::add(WorkCounts { own: 0, network: 1 });
    exchange.await
}

/// Blocks a thread until `future` ends. The [`Work`] for that thread does not count meanwhile.
pub(crate) fn block_on(future: impl Future<Output = ()> + Send + 'static) {
    let (end, ended) = mpsc::channel();
    spawn(async move {
        let blocked = Work::add(WorkCounts {
            own: -1,
            network: 0,
        });
        future.await;
        drop(blocked);
        _ = end.send(());
    });
    // This fails if the server is shutting down.
    _ = ended.recv();
}

/// Counts a future as [`spawn`] counts a task.
pub(crate) fn count_while_awake<F: Future + Unpin>(task: F) -> impl Future<Output = F::Output> {
    if !*IS_TEST {
        return Either::Left(task);
    }
    let next_poll = Arc::new(Mutex::new(Some(Work::start())));
    // If tokio interrupts a task for fairness, it wakes that task only after the poll.
    let mut task = unconstrained(task);
    Either::Right(poll_fn(move |context| {
        let _this_poll = next_poll.lock().take().unwrap_or_else(Work::start);
        let waker = Waker::from(Arc::new(CountingWaker {
            next_poll: Arc::downgrade(&next_poll),
            inner: context.waker().clone(),
        }));
        task.poll_unpin(&mut Context::from_waker(&waker))
    }))
}

struct CountingWaker {
    /// Gone if the task has ended.
    next_poll: Weak<Mutex<Option<Work>>>,
    inner: Waker,
}

impl Wake for CountingWaker {
    fn wake(self: Arc<Self>) {
        if let Some(next_poll) = self.next_poll.upgrade() {
            next_poll.lock().get_or_insert_with(Work::start);
        }
        self.inner.wake_by_ref();
    }
}
