//! The data model for findings: what a check reports about a Terraform configuration, including the
//! message, the changes that caused it, the advice and the quick fixes.
//!
//! Start with `Finding`. Grouping findings and choosing where to show them is left to the
//! `problems` module.

pub(crate) mod causes;
mod check;
pub(crate) mod codes;
mod finding;
mod fix;
mod harm;
mod help;
pub(crate) mod notes;
mod phrase;
mod remedy;
pub(crate) mod stack_findings;
pub mod steps;
mod text;

pub use check::Check;
pub(crate) use check::{CheckScope, no_fixes};
pub(crate) use finding::FixData;
pub use finding::{Finding, Severity};
pub use fix::{Edit, Fix, FixKind};
pub use help::Help;
pub(crate) use notes::{FindingNote, MAX_NOTES, NoteVisibility};
pub(crate) use phrase::{Command, advise_on_uncertainty};
pub use phrase::{DOWNLOAD_ACTION, FETCH_ACTION, Medium, Phrase};
pub(crate) use remedy::Remedy;
pub(crate) use stack_findings::StackFindings;
pub use text::{AcceptanceNote, MAX_RELATED, Text};
pub(crate) use text::{RelatedLocation, append_omitted_count, limit_related};
