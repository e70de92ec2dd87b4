//! Wrappers around Tokio's tasks and timers, which the rest of the server uses instead of calling
//! Tokio directly. They let tests run without depending on real time or machine load.
//!
//! Normally they just forward to Tokio. When a test sets `GANTRYCD_LS_TEST_CLOCK`, the clock is
//! frozen and all unfinished work is counted, so that [`settle`] can tell the test when the server
//! is idle.

pub(crate) mod clock;
pub(crate) mod settle;
pub(crate) mod tasks;

use std::sync::LazyLock;

/// Whether the server is running in test mode. The environment variable is not a public interface.
pub(crate) static IS_TEST: LazyLock<bool> =
    LazyLock::new(|| std::env::var_os("GANTRYCD_LS_TEST_CLOCK").is_some());
