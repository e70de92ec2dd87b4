//! Checks of `gantrycd:` comments.

pub(crate) mod malformed_allow;
pub(crate) mod malformed_ignore;
pub(crate) mod misplaced_ignore;
pub(crate) mod unused_ignore;
