//! Converts panics and error messages into test failures.
//!
//! `libtest-mimic` doesn't capture output, so a panic would otherwise be printed far from the name
//! of its test, even if the test expects it.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};

use libtest_mimic::Failed;

thread_local! {
    /// Whether this thread is inside [`catch_panic`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The message that the hook leaves for [`catch_panic`].
    static LAST_PANIC: Cell<Option<String>> = const { Cell::new(None) };
}

/// Installs a hook that hands any panic inside [`catch_panic`] to that function, and prints all
/// other panics as usual.
pub fn install_panic_hook() {
    let print = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !IS_CATCHING.get() {
            return print(panic);
        }
        let backtrace = Backtrace::capture();
        LAST_PANIC.set(Some(match backtrace.status() {
            BacktraceStatus::Captured => format!("{panic}\n{backtrace}"),
            _ => panic.to_string(),
        }));
    }));
}

/// Calls `run`, turning a panic into an error of the form `panicked at LOCATION: MESSAGE`.
pub fn catch_panic<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    let was_catching = IS_CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IS_CATCHING.set(was_catching);
    let message = LAST_PANIC.take();
    result.map_err(|_| message.unwrap_or_else(|| "panicked in another thread, see above".into()))
}

/// Fails the test with all of `messages`, unless there are none.
pub fn fail_if_any(messages: &[String]) -> Result<(), Failed> {
    if messages.is_empty() {
        Ok(())
    } else {
        Err(messages.join("\n").into())
    }
}
