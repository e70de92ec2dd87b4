//! Relates destructive changes to the `allow` comments that accept them by name: what a conflict's
//! losses are called, which comments would accept them, and which comments accept nothing.

pub(crate) mod naming;
pub(crate) mod suggestions;
pub(crate) mod unused_comments;
