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
    pub(crate) fn packed(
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::state::{LostRows, read};

    const ROW_COUNT: usize = 3 * ROWS_PER_CHUNK + 1;

    fn state(name: &str) -> State {
        let resources = (0..ROW_COUNT).map(|number| {
            let arn = format!("arn:aws:sqs:eu-west-1:111122223333:{name}{number}");
            json!({
                "module": format!("module.m{}", number / 5),
                "mode": "managed",
                "type": "aws_sqs_queue",
                "name": format!("q{number}"),
                "provider": "provider.aws",
                "instances": [{"attributes": {"arn": arn, "tags": {}, "tags_all": {}}}],
            })
        });
        let resources = Vec::from_iter(resources);
        let state = json!({"version": 4, "serial": 1, "lineage": "a", "resources": resources});
        read(state.to_string().as_bytes()).unwrap()
    }

    /// The packed state of `old`, whose file now has the state of `new`.
    fn pack(old: &str, new: &'static str, is_damaged: bool) -> State {
        let store = |mut bytes: Vec<u8>| {
            *bytes.last_mut().unwrap() ^= u8::from(is_damaged);
            bytes.into()
        };
        let bytes = binary::encode(&state(old)).unwrap();
        State::packed(bytes, store, Box::new(move || Some(state(new)))).unwrap()
    }

    #[test]
    fn one_row_is_unpacked_without_the_others() {
        let (expected, packed) = (state("a"), pack("a", "b", false));
        for (position, row) in expected.rows.unpack_all().iter().enumerate() {
            assert_eq!(packed.rows.unpacked_count(), position);
            let unpacked = packed.rows.get(position).unwrap();
            assert_eq!(format!("{unpacked:?}"), format!("{row:?}"));
        }
        assert!(packed.rows.get(ROW_COUNT).is_none());
        assert_eq!(format!("{packed:?}"), format!("{expected:?}"));
    }

    #[test]
    fn a_temporary_copy_leaves_the_rows_packed() {
        let rows = pack("a", "a", false).rows;
        assert_eq!(rows.temporary().unpack_all().iter().count(), ROW_COUNT);
        assert_eq!(rows.unpacked_count(), 0);
    }

    #[test]
    fn damaged_rows_come_from_the_file_only_if_it_is_unchanged() {
        let last_row = |state: State| format!("{:?}", state.rows.get(ROW_COUNT - 1));
        assert_eq!(last_row(pack("a", "a", true)), last_row(state("a")));
        assert!(LostRows::catch(|| last_row(pack("a", "b", true))).is_err());
    }
}
