//! Keeps the rows of a state in their [binary form](binary), and unpacks them on demand.

use std::sync::Arc;

use gantrycd_base::cache::StoredBytes;
use gantrycd_base::work::Work;

use super::binary::{self, ROWS_PER_CHUNK, RowChunks};
use super::interner::Interner;
use super::rows::{RecordedRows, RowSource};
use super::{RecordedRow, State};

/// Reads the file of a state once more.
pub(crate) type StateReader = Box<dyn Fn() -> Option<State> + Send + Sync>;

struct PackedRows {
    chunks: RowChunks,
    stored: StoredBytes,
    /// Used if the stored bytes are damaged.
    read_again: StateReader,
}

impl State {
    /// The state with the binary form `bytes`. `store` gets them, and keeps them for the rows.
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
        // The checksums show whether the file still has the same rows.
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
