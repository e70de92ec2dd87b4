//! The language server and the command line: see the README.

use std::process::ExitCode;

use gantrycd_cli::{self as cli, ServerMode};
use gantrycd_lsp::{self as lsp, LogOptions};

/// A thousand stacks need millions of small allocations. With mimalloc, the analysis is a third faster
/// than with the system's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    gantrycd_base::cache::set_source_id(env!("SOURCE_ID"));
    cli::run(|serve| match serve {
        ServerMode::Client {
            log,
            record,
            redact,
        } => lsp::serve(&LogOptions {
            log,
            record,
            redact,
        }),
        ServerMode::Replay {
            file,
            longest_pause,
        } => lsp::replay(&file, longest_pause),
    })
}
