//! Stands for the files that a glob may match, without a look at the disk.

use std::path::{Path, PathBuf};

use super::normalize;

/// The files that one call of a function may read.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ReadFiles {
    One(PathBuf),
    /// A part of the path is unknown: all files below this directory whose paths have this suffix.
    Below(PathBuf, String),
}

impl ReadFiles {
    /// Reads a path relative to a directory. `*` is an unknown part.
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

    /// Whether a path is one of the files, or a directory above all of them.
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
