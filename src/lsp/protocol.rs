//! The language server's low-level protocol support: message framing, URIs, client capabilities,
//! logging and the like. Nothing here knows about open documents or their analysis.

pub(crate) mod capabilities;
pub(crate) mod codec;
pub(crate) mod command_error;
pub(crate) mod help_pages;
pub(crate) mod log;
pub(crate) mod parent_process;
pub(crate) mod redact;
pub(crate) mod uri;

/// An environment variable for tests, naming the LSP method whose handler should panic. If it is
/// set to `analysis`, the analysis panics while an open document contains the word `panic`.
pub(crate) const PANIC_VARIABLE: &str = "GANTRYCD_LS_PANIC";

/// An environment variable for tests that turns off the server's own file watcher, whose events
/// would arrive at unpredictable times.
pub(crate) const NO_WATCHER_VARIABLE: &str = "GANTRYCD_LS_NO_WATCHER";
