//! Tests for building and updating a `Snapshot`.

mod incremental;
mod line_diff;
mod pinned_files;
mod skipped_files;
mod update;
