mod skipped_files;
mod update;
