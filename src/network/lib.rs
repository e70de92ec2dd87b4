//! Communicates with the outside world: state backends, module sources, GitHub and the
//! organization index (an optional database for comparing stacks across repositories).
//!
//! The analysis itself stays offline. The CLI and the language server call this crate, and its
//! results reach the analysis as files in `.gantrycd/` or as explicit inputs.
//!
//! Each module may only depend on those listed above it:
//!
//! | Module | Purpose |
//! |---|---|
//! | `fetch` | Downloads and caches state and modules |

pub mod fetch;

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::fetch::backend_copy::copy_backend;
}
