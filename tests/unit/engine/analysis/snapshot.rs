//! Tests for building and updating a `Snapshot`, the result of analyzing all stacks in a workspace.

mod incremental;
mod line_diff;
mod pinned_files;
mod skipped_files;
mod update;
