//! Manages Rayon's global thread pool, which has one thread per processor by default.
//!
//! Containers often cap the number of processes, and libraries tend to panic or fail silently when
//! they can't spawn a thread. These helpers detect that early and report an error that the user can
//! act on.

use std::error::Error;
use std::{io, thread};

use parking_lot::RwLock;

/// The operating system couldn't create a thread, for example because of a container's process
/// limit.
#[derive(Debug, thiserror::Error)]
#[error(
    "couldn't start a thread; raise the process limit (`ulimit -u`, or the container's limit): {0}"
)]
pub struct RefusedThread(#[from] pub io::Error);

/// Starts the global pool. Rayon would otherwise start it on first use, and panic if a thread can't
/// be created.
pub fn start_pool() -> Result<(), RefusedThread> {
    match rayon::ThreadPoolBuilder::new().build_global() {
        // An error without a source just means that the pool is already running.
        Err(error) if error.source().is_some() => Err(io::Error::other(error).into()),
        _ => Ok(()),
    }
}

/// Checks that `count` additional threads can run at the same time. Call this before using a
/// library that doesn't report a failure to spawn threads.
pub fn require_threads(count: usize) -> Result<(), RefusedThread> {
    let gate = RwLock::new(());
    thread::scope(|scope| {
        let closed = gate.write();
        let start = |_| thread::Builder::new().spawn_scoped(scope, || drop(gate.read()));
        let threads = (0..count).map(start).collect::<io::Result<Vec<_>>>()?;
        drop(closed);
        // Join explicitly, because the scope doesn't wait for the OS threads to exit.
        for thread in threads {
            _ = thread.join();
        }
        Ok(())
    })
}

/// Runs `work` on a pool thread and blocks until it finishes.
///
/// Parallel operations inside `work` can then start without waking another thread. If there are
/// many callers, they also share the memory of a few pool threads instead of evicting each other
/// from the CPU cache.
pub fn run_in_pool<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    rayon::scope(|_| work())
}
