//! Checks for mistakes in the comments that control gantrycd-ls, which would otherwise silently
//! have no effect.
//!
//! `# gantrycd:resource-identity: ignore=true` excludes a resource from duplicate detection, and
//! `# gantrycd-ls: allow CODE` suppresses a finding.

pub(crate) mod malformed_allow;
pub(crate) mod malformed_ignore;
pub(crate) mod misplaced_ignore;
pub(crate) mod unused_ignore;

/// The title shared by most findings about a comment.
const NO_EFFECT: &str = "This comment has no effect";
