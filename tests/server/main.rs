//! The language server, as a client sees it.

mod completion;
mod editing;
mod navigation;
mod outputs;
mod overview;
mod protocol;
#[path = "../support/mod.rs"]
mod support;
