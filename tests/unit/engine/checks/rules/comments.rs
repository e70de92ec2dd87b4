//! Tests for the checks on `allow` and ignore comments.

mod malformed_allow;
mod malformed_ignore;
mod misplaced_ignore;
mod unused_ignore;
