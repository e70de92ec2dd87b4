//! The pool with one thread for each processor.

/// Runs `work` in a thread of the pool, and blocks until it is done.
///
/// Parallel steps in `work` then need not wake a further thread. And if many threads call this, they
/// share the memory of a few, and do not push each other out of the processor's cache.
pub fn run_in_pool<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    rayon::scope(|_| work())
}
