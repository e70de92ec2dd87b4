//! Stops work between two stacks, if an edit has made its result useless.
//!
//! A key press in a shared module can start the plans of hundreds of stacks. The next key press in
//! that module makes them outdated.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

/// A test for whether the running work is outdated. The default never stops anything.
#[derive(Clone, Default)]
pub struct Interrupt(Option<Arc<dyn Fn() -> bool + Send + Sync>>);

/// Unwinds the work from any thread of a pool.
struct Outdated;

impl Interrupt {
    pub fn when(is_outdated: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(is_outdated)))
    }

    /// Unwinds the work if it is outdated. The caller must run within [`Self::catch`].
    pub fn stop_if_outdated(&self) {
        if self.0.as_ref().is_some_and(|is_outdated| is_outdated()) {
            resume_unwind(Box::new(Outdated));
        }
    }

    /// Runs work that an interrupt may stop. Returns `None` if it was stopped.
    pub fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
        match catch_unwind(AssertUnwindSafe(work)) {
            Ok(result) => Some(result),
            Err(reason) if reason.is::<Outdated>() => None,
            Err(panic) => resume_unwind(panic),
        }
    }
}
