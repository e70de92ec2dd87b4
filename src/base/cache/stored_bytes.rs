//! Bytes that this run may need again, but rarely does.

use std::borrow::Cow;
use std::ops::Range;

use super::pack::SharedFile;

/// They stay in an open file of the cache, also if that file is replaced or deleted.
pub enum StoredBytes {
    /// There is no cache, or it cannot be written.
    InMemory(Box<[u8]>),
    InFile {
        file: SharedFile,
        start: u64,
    },
}

impl StoredBytes {
    /// A part of the bytes. A file can be damaged at any time, so the caller must compare a checksum.
    pub fn read(&self, range: Range<usize>) -> Option<Cow<'_, [u8]>> {
        match self {
            Self::InMemory(bytes) => bytes.get(range).map(Cow::Borrowed),
            Self::InFile { file, start } => file
                .read_at(start + range.start as u64, range.len() as u64)
                .map(Cow::Owned),
        }
    }
}

impl From<Vec<u8>> for StoredBytes {
    fn from(bytes: Vec<u8>) -> Self {
        Self::InMemory(bytes.into())
    }
}
