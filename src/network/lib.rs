//! Talks to backends, GitHub and the organization index. The analysis itself stays offline.

pub mod elsewhere;
pub mod fetch;
pub mod git;
pub mod github_sync;
pub mod organization_index;

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::fetch::backend_copy::copy_backend;
}
