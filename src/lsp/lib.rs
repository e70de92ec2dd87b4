//! The language server, which brings diagnostics, hovers, quick fixes and other features to
//! editors. The features themselves live in `gantrycd_checks` and `gantrycd_views`, and this crate
//! connects them to the protocol.
//!
//! [`serve`] runs the server, and [`replay()`] reruns a recorded session. `transport` reads the
//! client's messages, and `handler` routes each one to the session or to a request handler.
//! `main_loop` then feeds the session's changes to the analysis and sends the results back.
//!
//! Those three modules build on the following ones, each of which may only depend on those listed
//! above it:
//!
//! | Module | Purpose |
//! |---|---|
//! | [`runtime`] | Tasks and timers, with a clock that tests can freeze |
//! | [`protocol`] | Message framing, URIs, capabilities and logging |
//! | [`session`] | The client's documents, settings and pending changes |
//! | [`analysis`] | Turns those changes into an immutable view of the workspace |
//! | [`sources`] | Updates from Git, the file system, backends and the organization index |
//! | [`publish`] | Sends diagnostics and status notifications when they change |
//! | [`requests`] | Handlers for requests and commands |

mod analysis;
mod handler;
mod main_loop;
mod protocol;
mod publish;
mod replay;
mod requests;
mod runtime;
mod session;
mod sources;
mod transport;

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;
use std::sync::LazyLock;
use std::time::Duration;

use gantrycd_base::pool::start_pool;
use gantrycd_fetch::start_runtime;

pub use protocol::codec::MessageReader;
pub use protocol::log::LogOptions;
use protocol::log::SessionLog;

/// Serves one client over standard input and output until it sends `exit`, closes a pipe or
/// terminates. The exit code is 0 if the client sent `shutdown` first, 1 if it didn't, and 2 if the
/// server couldn't start.
pub fn serve(options: &LogOptions) -> ExitCode {
    // Disable huge pages, so that a keystroke doesn't wait for the kernel to compact memory. CLI
    // commands leave them enabled, because they make a cached `check` about 20% faster.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    run_in_runtime(async {
        let log = SessionLog::new(options)?;
        let is_clean = transport::serve(tokio::io::stdin(), tokio::io::stdout(), log).await;
        Ok(ExitCode::from(u8::from(!is_clean)))
    })
}

/// Replays a recorded session against a new server and prints the server's messages. Pauses between
/// messages are capped at `longest_pause`.
pub fn replay(file: &Path, longest_pause: Duration) -> ExitCode {
    run_in_runtime(async {
        replay::replay(file, longest_pause).await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// Starts the thread pool and the async runtime, and runs `future` to completion. If any of that
/// fails, prints the error and returns exit code 2.
fn run_in_runtime(future: impl Future<Output = std::io::Result<ExitCode>>) -> ExitCode {
    // Start three blocking threads: one each for standard input, standard output and a fetch.
    let start = |()| start_runtime(rayon::current_num_threads(), 3);
    let runtime = start_pool().map_err(std::io::Error::other).and_then(start);
    let result = runtime.and_then(|runtime| {
        LazyLock::force(&runtime::tasks::COMPUTING_POOL);
        let exit_code = runtime.block_on(future);
        // Don't let a blocking read from standard input keep the process alive.
        runtime.shutdown_background();
        exit_code
    });
    result.unwrap_or_else(|error| {
        _ = writeln!(std::io::stderr(), "error: {error}");
        ExitCode::from(2)
    })
}
