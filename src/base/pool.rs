//! The pool with one thread for each processor.

use std::error::Error;
use std::{io, thread};

use parking_lot::RwLock;

/// The system has refused a thread, as a container with a limit of processes does.
#[derive(Debug, thiserror::Error)]
#[error(
    "couldn't start a thread; raise the process limit (`ulimit -u`, or the container's limit): {0}"
)]
pub struct RefusedThread(#[from] pub io::Error);

/// Starts the pool. Otherwise its first use would, and would panic if the system refuses a thread.
pub fn start_pool() -> Result<(), RefusedThread> {
    match rayon::ThreadPoolBuilder::new().build_global() {
        // An error without a source says that the pool runs already.
        Err(error) if error.source().is_some() => Err(io::Error::other(error).into()),
        _ => Ok(()),
    }
}

/// Tests whether `count` further threads can run. Call it before a library that hides a refusal.
pub fn require_threads(count: usize) -> Result<(), RefusedThread> {
    let gate = RwLock::new(());
    thread::scope(|scope| {
        let closed = gate.write();
        let start = |_| thread::Builder::new().spawn_scoped(scope, || drop(gate.read()));
        let threads = (0..count).map(start).collect::<io::Result<Vec<_>>>()?;
        drop(closed);
        // The scope alone does not wait until the system has ended them.
        for thread in threads {
            _ = thread.join();
        }
        Ok(())
    })
}

/// Runs `work` in a thread of the pool, and blocks until it is done.
///
/// Parallel steps in `work` then need not wake a further thread. And if many threads call this, they
/// share the memory of a few, and do not push each other out of the processor's cache.
pub fn run_in_pool<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    rayon::scope(|_| work())
}
