//! Starts tokio with all threads that it cannot work without.
//!
//! If the system refuses a thread, tokio panics, or lets the task wait for a thread that it has. That
//! one may never be free, for example because it reads standard input.

use std::io;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use parking_lot::RwLock;
use tokio::runtime::{Builder, Runtime};

use gantrycd_base::pool::{RefusedThread, require_threads};

/// For threads and programs that the caller starts next.
const SPARE_THREADS: usize = 3;

/// Ends the wait if another process has taken the last threads meanwhile.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// Starts a tokio runtime, or fails if the system refuses its threads. `blocking` threads for
/// blocking work start at once. Tokio adds further ones if the system allows.
pub fn start_runtime(workers: usize, blocking: usize) -> io::Result<Runtime> {
    require_threads(workers + blocking + SPARE_THREADS).map_err(io::Error::other)?;
    let runtime = Builder::new_multi_thread()
        .worker_threads(workers)
        .thread_keep_alive(Duration::MAX)
        .enable_all()
        .build()?;
    // Each task keeps its thread busy, so that the next one needs a new thread.
    let gate = Arc::new(RwLock::new(()));
    let _closed = gate.write();
    for _ in 0..blocking {
        let gate = gate.clone();
        let (started, has_started) = mpsc::channel();
        runtime.spawn_blocking(move || {
            _ = started.send(());
            drop(gate.read());
        });
        if has_started.recv_timeout(START_TIMEOUT).is_err() {
            return Err(io::Error::other(RefusedThread(
                io::ErrorKind::TimedOut.into(),
            )));
        }
    }
    Ok(runtime)
}
