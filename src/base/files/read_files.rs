//! Approximates the set of files that a function call may read, without accessing the disk.
//!
//! In `file("policies/${var.name}.json")`, the exact path may be unknown, but any `.json` file
//! below `policies` could be the one. That is enough to tell whether a changed file may affect the
//! stack.

use std::path::{Path, PathBuf};

use super::normalize;

/// The files that a single function call may read.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ReadFiles {
    One(PathBuf),
    /// Any file below the directory whose path ends with the suffix. This is used when the path is
    /// a glob or is partly unknown.
    Below(PathBuf, String),
}

impl ReadFiles {
    /// Parses a path or glob relative to `directory`. Unknown parts of the path are written as `*`.
    pub fn new(directory: &Path, pattern: &str) -> Self {
        let Some((start, rest)) = pattern.split_once(['*', '?', '{', '[']) else {
            return Self::One(normalize(&directory.join(pattern)));
        };
        let parent = start.rsplit_once('/').map_or("", |(parent, _)| parent);
        let ending = rest
            .rsplit(['*', '?', '}', ']', '/'])
            .next()
            .unwrap_or_default();
        Self::Below(normalize(&directory.join(parent)), ending.to_owned())
    }

    /// Whether `path` is one of these files, or a directory that contains all of them.
    pub fn contains(&self, path: &Path) -> bool {
        match self {
            Self::One(file) => file.starts_with(path),
            Self::Below(directory, ending) => {
                directory.starts_with(path)
                    || path.starts_with(directory) && path.to_string_lossy().ends_with(ending)
            }
        }
    }
}
