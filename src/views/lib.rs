//! Presents the results of the analysis (a `Snapshot`) as explanations, setup advice and editor
//! features. The CLI and the language server share this crate, which is independent of LSP types.
//!
//! | Module | Purpose | Start at |
//! |---|---|---|
//! | `report` | Everything known about a resource or stack, for `explain` and hovers | `ResourceReport` |
//! | `setup` | Settings for `init` to propose, and next steps to improve coverage | `Proposal` |
//! | `ide` | Hover, completion and other editor features | `hover` |
//!
//! Each module may only depend on those listed above it. Only `setup` is allowed to guess, because
//! its results are suggestions for the user to review.

pub mod ide;
pub mod report;
pub mod setup;

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::ide::action::merge_fixes;
    pub use crate::ide::definition::identity_has_name;
    pub use crate::ide::links::link_at;
    pub use crate::ide::symbols::search::{SearchHit, search};
    pub use crate::report::query::{address_matches, parse_file_line};
}
