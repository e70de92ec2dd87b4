//! Tests of the binary, and of the repository's own files.

mod cli;
#[path = "../fuzz/mod.rs"]
mod fuzz;
mod github;
mod refresh;
mod server;
mod soak;
mod tidy;
