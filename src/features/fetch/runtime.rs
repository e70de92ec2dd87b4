//! Starts a tokio runtime with its essential threads spawned up front, so that hitting the system's
//! thread limit produces a clear error.
//!
//! If tokio fails to spawn a thread later, it either panics or queues the task for an existing
//! thread. That thread may never become free, for example because it is reading standard input.

use std::io;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use gantrycd_base::pool::{RefusedThread, require_threads};
use parking_lot::RwLock;
use tokio::runtime::{Builder, Runtime};

/// Headroom for the threads and programs that the caller will start next.
const SPARE_THREADS: usize = 3;

/// How long to wait for a blocking thread to start, in case another process has used up the
/// remaining threads since we checked.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// Starts a tokio runtime, or fails if the system can't provide its threads. The first `blocking`
/// threads of the blocking pool start immediately, and tokio adds more on demand if the system
/// allows.
pub fn start_runtime(workers: usize, blocking: usize) -> io::Result<Runtime> {
    require_threads(workers + blocking + SPARE_THREADS).map_err(io::Error::other)?;
    let runtime = Builder::new_multi_thread()
        .worker_threads(workers)
        .thread_keep_alive(Duration::MAX)
        .enable_all()
        .build()?;
    // Each task blocks on the gate, which forces tokio to spawn a new thread for the next one.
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
