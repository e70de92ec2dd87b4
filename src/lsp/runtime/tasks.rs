//! Spawns tasks and, in test mode, counts unfinished work so that a test can wait until the server
//! is idle.
//!
//! A task is counted from the moment it is woken until it suspends again. One task wakes the next
//! while it is still counted, so the total only reaches zero when every task is waiting for the
//! client, the file system or the clock. Threads and network I/O wake tasks from outside this
//! chain, so they must hold a [`Work`] guard while they run.

use std::future::poll_fn;
use std::sync::{Arc, LazyLock, Weak, mpsc};
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::Either;
use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::{oneshot, watch};
use tokio::task::coop::unconstrained;
use tokio::task::{JoinError, JoinHandle};
use tokio_util::task::AbortOnDropHandle;

use super::IS_TEST;

pub(super) static UNFINISHED: LazyLock<watch::Sender<WorkCounts>> =
    LazyLock::new(watch::Sender::default);

#[derive(Default)]
pub(super) struct WorkCounts {
    pub(super) own: i32,
    pub(super) network: i32,
}

/// A guard that represents unfinished work until it is dropped. It has no effect outside of test
/// mode.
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

/// Spawns a task. To wait for its result, use [`spawn_with_result`] instead.
pub(crate) fn spawn<T: Send + 'static>(
    task: impl Future<Output = T> + Send + 'static,
) -> JoinHandle<T> {
    tokio::spawn(count_while_awake(task.boxed()))
}

/// Spawns a task and returns a future for its result. The task keeps running if that future is
/// dropped.
pub(crate) fn spawn_with_result<T: Send + 'static>(
    task: impl Future<Output = T> + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> {
    // The `JoinHandle` would only wake the caller after the task has stopped being counted, so the
    // server could briefly appear idle. This channel wakes the caller earlier.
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

/// Each thread keeps its own pages in the allocator, so more of them would mean more memory.
const MAX_COMPUTING_THREADS: usize = 3;

/// The thread pool for [`in_thread`]. The main runtime's pool would grow with each burst of
/// requests, and can't be limited because programs that fetch state occupy it for a long time.
pub(crate) static COMPUTING_POOL: LazyLock<Runtime> = LazyLock::new(|| {
    let pool = Builder::new_current_thread()
        .max_blocking_threads(MAX_COMPUTING_THREADS)
        .thread_keep_alive(Duration::MAX)
        .build()
        .expect("a runtime without drivers needs no resources");
    // Start one thread now, in case the system refuses more later.
    pool.spawn_blocking(|| ());
    pool
});

/// Runs a computation on another thread, as soon as one is free. If the caller is gone by then, as
/// when an editor cancels a request, the computation never starts.
pub(crate) async fn in_thread<T: Send + 'static>(
    compute: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    let _work = Work::start();
    let runtime = Handle::current();
    let task = COMPUTING_POOL.spawn_blocking(move || {
        let _context = runtime.enter();
        compute()
    });
    AbortOnDropHandle::new(task).await
}

/// Awaits a backend, a database or an external program, counting it as network work. Any timeouts
/// in `exchange` use real time rather than the test clock.
pub(crate) async fn on_network<T>(exchange: impl Future<Output = T>) -> T {
    let _work = Work::add(WorkCounts { own: 0, network: 1 });
    exchange.await
}

/// Blocks the current thread until `future` completes. The thread's [`Work`] guard is excluded from
/// the count in the meantime.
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

/// Wraps a future so that it is counted as unfinished work whenever it is awake, like a task
/// started with [`spawn`].
pub(crate) fn count_while_awake<F: Future + Unpin>(task: F) -> impl Future<Output = F::Output> {
    if !*IS_TEST {
        return Either::Left(task);
    }
    let next_poll = Arc::new(Mutex::new(Some(Work::start())));
    // Disable cooperative scheduling. When Tokio makes a task yield for fairness, it only wakes the
    // task after the poll has returned, which would leave a gap in the count.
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
    /// Holds the task's [`Work`] guard between a wakeup and the next poll. It can't be upgraded
    /// once the task has ended.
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

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use futures::future::try_join_all;

    use super::*;

    #[tokio::test]
    async fn burst_of_requests_shares_a_few_threads() {
        let gate = Arc::new(Mutex::new(()));
        let requests = (0..20).map(|_| {
            let gate = gate.clone();
            in_thread(move || {
                let _open = gate.lock();
                std::thread::current().id()
            })
        });
        let mut burst = try_join_all(requests);
        // Submit all of the requests before any can finish.
        {
            let _closed = gate.lock();
            assert!((&mut burst).now_or_never().is_none());
        }
        let threads: HashSet<_> = burst.await.unwrap().into_iter().collect();
        assert!(threads.len() <= MAX_COMPUTING_THREADS, "{threads:?}");
    }

    #[tokio::test]
    async fn canceled_request_is_not_computed() {
        let gate = Arc::new(Mutex::new(()));
        let wait = || {
            let gate = gate.clone();
            in_thread(move || drop(gate.lock()))
        };
        let (computed, results) = mpsc::channel();
        let mut earlier = try_join_all((0..MAX_COMPUTING_THREADS).map(|_| wait()));
        // Occupy every thread, so that the request is still waiting when it is dropped.
        {
            let _closed = gate.lock();
            assert!((&mut earlier).now_or_never().is_none());
            let request = in_thread(move || computed.send(()));
            assert!(request.now_or_never().is_none());
        }
        earlier.await.unwrap();
        assert_eq!(results.recv(), Err(mpsc::RecvError));
    }
}
