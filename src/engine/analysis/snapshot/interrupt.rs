//! Cancels an analysis that a newer edit has made obsolete.
//!
//! One keystroke in a shared module can cause hundreds of stacks to be planned, and the next
//! keystroke makes those plans obsolete. Workers check for this between stacks, and cancel by
//! unwinding to [`Interrupt::catch`].

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

/// A callback that reports whether the running work is obsolete. The default value never
/// interrupts.
#[derive(Clone, Default)]
pub struct Interrupt(Option<Arc<dyn Fn() -> bool + Send + Sync>>);

/// The unwind payload that signals cancellation. Like a panic, it propagates from any thread in the
/// pool.
struct Outdated;

impl Interrupt {
    pub fn when(is_outdated: impl Fn() -> bool + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(is_outdated)))
    }

    /// Unwinds if the work is obsolete. Must be called from within [`Self::catch`].
    pub fn stop_if_outdated(&self) {
        if self.0.as_ref().is_some_and(|is_outdated| is_outdated()) {
            resume_unwind(Box::new(Outdated));
        }
    }

    /// Runs `work`, returning `None` if it was interrupted. Real panics are propagated.
    pub fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
        match catch_unwind(AssertUnwindSafe(work)) {
            Ok(result) => Some(result),
            Err(reason) if reason.is::<Outdated>() => None,
            Err(panic) => resume_unwind(panic),
        }
    }
}
