//! Integration tests for the binary, and checks of this repository's own files.

mod cli;
#[path = "../fuzz/mod.rs"]
mod fuzz;
mod github;
mod refresh;
mod server;
mod soak;
mod tidy;
