mod incremental;
mod line_diff;
mod pinned_files;
mod skipped_files;
mod update;
