//! Keeps large files, such as a stray copy of the binary, out of this repository. Once committed,
//! they stay in every clone.

use super::words::in_repository;

/// Leaves room for the recordings, which are the largest files that belong here.
const MAX_BYTES: u64 = 5_000_000;

#[test]
fn no_file_that_git_would_add_is_large() {
    let large: Vec<_> = ignore::WalkBuilder::new(in_repository(""))
        .require_git(false)
        .build()
        .map(Result::unwrap)
        .filter(|entry| entry.metadata().unwrap().len() > MAX_BYTES)
        .map(ignore::DirEntry::into_path)
        .collect();
    assert!(large.is_empty(), "delete or ignore these files: {large:#?}");
}
