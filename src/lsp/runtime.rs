//! The tasks and the timers of the server. The other folders use these in place of tokio's.
//!
//! For users, they only call tokio. If a test turns on the switch, the clock stands still, all work is
//! counted, and [`settle`] tells the test when that work is done.

pub(crate) mod clock;
pub(crate) mod settle;
pub(crate) mod tasks;

use std::sync::LazyLock;

/// The switch for tests. It is no interface.
pub(crate) static IS_TEST: LazyLock<bool> =
    LazyLock::new(|| std::env::var_os("GANTRYCD_LS_TEST_CLOCK").is_some());
