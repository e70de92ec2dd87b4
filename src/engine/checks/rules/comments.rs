//! Checks of the comments that steer this tool: `# gantrycd:resource-identity: ignore=true` and
//! `# gantrycd-ls: allow CODE`.

pub(crate) mod malformed_allow;
pub(crate) mod malformed_ignore;
pub(crate) mod misplaced_ignore;
pub(crate) mod unused_ignore;

/// The title of most findings about a comment.
const NO_EFFECT: &str = "This comment has no effect";
