//! Bytes, URIs, capabilities and the log. Nothing here knows a document.

pub(crate) mod capabilities;
pub(crate) mod codec;
pub(crate) mod command_error;
pub(crate) mod help_pages;
pub(crate) mod log;
pub(crate) mod parent_process;
pub(crate) mod redact;
pub(crate) mod uri;

/// For tests: the method whose handler panics. With `analysis`, the analysis panics while an open
/// document contains the word `panic`.
pub(crate) const PANIC_VARIABLE: &str = "GANTRYCD_LS_PANIC";
