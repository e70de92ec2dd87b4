//! The language server.
//!
//! Each folder uses only those before it: [`runtime`], [`protocol`], [`session`], [`analysis`],
//! [`sources`], [`publish`] and [`requests`]. The other files connect them.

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
use std::time::Duration;

use gantrycd_base::pool::start_pool;
use gantrycd_network::fetch::start_runtime;

pub use protocol::codec::MessageReader;
pub use protocol::log::LogOptions;
use protocol::log::SessionLog;

/// Serves one client on standard input and output until it sends `exit`, closes a pipe or ends. The
/// exit code is 0 if the client sent `shutdown` before, otherwise 1.
pub fn serve(options: &LogOptions) -> ExitCode {
    // A key press must not wait while the kernel compacts memory for a huge page. Commands keep
    // these pages, because a cached `check` is a fifth faster with them.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    run_in_runtime(async {
        let log = SessionLog::new(options)?;
        let is_clean = transport::serve(tokio::io::stdin(), tokio::io::stdout(), log).await;
        Ok(ExitCode::from(u8::from(!is_clean)))
    })
}

/// Sends the messages of a recorded session to a new server and prints its messages. Shortens
/// pauses to `longest_pause`.
pub fn replay(file: &Path, longest_pause: Duration) -> ExitCode {
    run_in_runtime(async {
        replay::replay(file, longest_pause).await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// Runs to the end. The exit code is 2 if the server cannot start.
fn run_in_runtime(future: impl Future<Output = std::io::Result<ExitCode>>) -> ExitCode {
    // Standard input, standard output and a request each block a thread.
    let start = |()| start_runtime(rayon::current_num_threads(), 3);
    let runtime = start_pool().map_err(std::io::Error::other).and_then(start);
    let result = runtime.and_then(|runtime| {
        let exit_code = runtime.block_on(future);
        // a blocking read of standard input must not keep the process alive
        runtime.shutdown_background();
        exit_code
    });
    result.unwrap_or_else(|error| {
        _ = writeln!(std::io::stderr(), "error: {error}");
        ExitCode::from(2)
    })
}
