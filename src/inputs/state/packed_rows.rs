//! Keeps a state's [rows](gantrycd_identity::StateRow) in their [binary encoding](binary) and
//! decodes them on demand, so that a large workspace doesn't need all of them in memory.
//!
//! The bytes may live in the on-disk cache. If they turn out to be corrupt, the rows are recovered
//! by reading the original state file again.

use std::sync::Arc;

use gantrycd_base::cache::StoredBytes;
use gantrycd_base::work::Work;

use super::binary::{self, ROWS_PER_CHUNK, RowChunks};
use super::interner::Interner;
use super::rows::{RecordedRows, RowSource};
use super::{RecordedRow, State};

/// A callback that reads the original state file again.
pub(crate) type StateReader = Box<dyn Fn() -> Option<State> + Send + Sync>;

struct PackedRows {
    chunks: RowChunks,
    stored: StoredBytes,
    /// The fallback for when the stored bytes are corrupt.
    read_again: StateReader,
}

impl State {
    /// Creates a state whose rows are decoded on demand from the binary encoding in `bytes`.
    /// `store` takes ownership of the bytes and returns a handle for reading them later.
    pub fn packed(
        bytes: Vec<u8>,
        store: impl FnOnce(Vec<u8>) -> StoredBytes,
        read_again: StateReader,
    ) -> Option<Self> {
        let (state, chunks) = binary::decode_header(&bytes)?;
        let count = chunks.row_count();
        let source = PackedRows {
            chunks,
            stored: store(bytes),
            read_again,
        };
        Some(Self {
            rows: RecordedRows::new(count, Arc::new(source)),
            ..state
        })
    }
}

impl RowSource for PackedRows {
    fn read_all(&self) -> Option<Vec<RecordedRow>> {
        Work::UnpackedRows.add(self.chunks.row_count());
        let stored = self.stored.read(self.chunks.byte_range());
        if let Some(rows) = stored.and_then(|bytes| self.chunks.decode_all(&bytes)) {
            return Some(rows);
        }
        // Encode the original file again. Decoding it with the old checksums verifies that it still
        // contains the same rows.
        let bytes = binary::encode(&(self.read_again)()?)?;
        let (_, chunks) = binary::decode_header(&bytes)?;
        self.chunks.decode_all(bytes.get(chunks.byte_range())?)
    }

    fn read_one(&self, position: usize) -> Option<RecordedRow> {
        let chunk = position / ROWS_PER_CHUNK;
        let bytes = self.stored.read(self.chunks.byte_range_of(chunk))?;
        let mut rows = Vec::with_capacity(ROWS_PER_CHUNK);
        (self.chunks).decode(chunk, &bytes, &mut Interner::default(), &mut rows)?;
        Work::UnpackedRows.add(rows.len());
        rows.into_iter().nth(position % ROWS_PER_CHUNK)
    }
}
