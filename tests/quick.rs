//! Tests of the library, the binary and the repository's own files.
//!
//! They need no editor, database or provider. A few use `strace`, `tmux` or Terraform if it is there.

mod analysis;
mod cli;
mod dependencies;
mod docs;
mod fuzz;
mod github;
mod layers;
mod parser;
mod real_servers;
mod server;
mod settings_reference;
mod soak;
mod support;
mod words;
