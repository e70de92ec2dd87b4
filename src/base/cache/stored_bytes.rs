//! A handle to cached bytes that the current run may need again, but rarely does. Leaving them in
//! the cache file until they are needed saves memory.

use std::borrow::Cow;
use std::ops::Range;

use super::pack::SharedFile;

/// Bytes that can be reread on demand. The cache file is held open, so they remain available even
/// if it is replaced or deleted.
pub enum StoredBytes {
    /// The fallback for when there is no cache, or it can't be written.
    InMemory(Box<[u8]>),
    InFile {
        file: SharedFile,
        start: u64,
    },
}

impl StoredBytes {
    /// Reads a range of the bytes. The file could be damaged at any time, so the caller must verify
    /// a checksum.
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
