//! The `gantrycd-ls` binary: a language server and command-line tool that finds conflicts between
//! Terraform or OpenTofu stacks before they are applied.
//!
//! This file only connects the two front ends. `gantrycd_cli` parses the arguments and runs
//! commands, and calls back here to start the server in `gantrycd_lsp`. Both build on the same
//! crates, from the bottom up:
//!
//! - `base`, `language` and `identity` provide utilities, HCL and knowledge of providers.
//! - `inputs` reads configuration, state and settings.
//! - The four crates in `engine` predict each stack's next apply, compare the stacks and report
//!   findings.
//! - `views` presents the results.
//! - The crates in `features` are optional extras, such as downloading state and drawing graphs.
//!
//! See `docs/architecture.md` for a tour.

use std::process::ExitCode;

use gantrycd_cli::{self as cli, ServerMode};
use gantrycd_lsp::{self as lsp, LogOptions};

/// Analyzing a thousand stacks takes millions of small allocations, and is about a third faster
/// with mimalloc than with the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    gantrycd_base::cache::set_source_id(env!("SOURCE_ID"));
    cli::run(|serve| match serve {
        ServerMode::Client {
            log,
            record,
            redact,
        } => {
            // The server disables huge pages. Unless mimalloc is told so, it only returns whole
            // 2 MiB ranges to the system, and memory use stays near its highest level so far.
            mimalloc::option_set_enabled(mimalloc::sys::mi_option_allow_thp, false);
            lsp::serve(&LogOptions {
                log,
                record,
                redact,
            })
        }
        ServerMode::Replay {
            file,
            longest_pause,
        } => lsp::replay(&file, longest_pause),
    })
}
