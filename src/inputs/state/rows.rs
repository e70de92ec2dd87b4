//! The rows of a state, while they are read and afterwards.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use super::RecordedRow;

/// The rows that were read, and the number of those that were not.
#[derive(Default)]
pub(super) struct ReadRows {
    pub(super) rows: Vec<RecordedRow>,
    pub(super) malformed: usize,
}

impl ReadRows {
    /// `None` stands for a malformed entry.
    pub(super) fn push(&mut self, row: Option<impl Into<RecordedRow>>) {
        match row {
            Some(row) => self.rows.push(row.into()),
            None => self.malformed += 1,
        }
    }
}

/// Loads the rows of a cached state.
pub(crate) type RowLoader = Arc<dyn Fn() -> RecordedRows + Send + Sync>;

/// The rows of a state. Those of a cached state are loaded when they are first used.
#[derive(Clone)]
pub struct RecordedRows {
    count: usize,
    loaded: OnceLock<Box<[RecordedRow]>>,
    loader: Option<RowLoader>,
}

impl RecordedRows {
    pub(super) fn deferred(count: usize, loader: RowLoader) -> Self {
        Self {
            count,
            loaded: OnceLock::new(),
            loader: Some(loader),
        }
    }

    /// Does not load the rows.
    pub fn len(&self) -> usize {
        self.count
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }
}

impl From<Vec<RecordedRow>> for RecordedRows {
    fn from(rows: Vec<RecordedRow>) -> Self {
        Self {
            count: rows.len(),
            loaded: rows.into_boxed_slice().into(),
            loader: None,
        }
    }
}

impl Deref for RecordedRows {
    type Target = [RecordedRow];

    fn deref(&self) -> &[RecordedRow] {
        self.loaded.get_or_init(|| {
            let rows = self
                .loader
                .as_ref()
                .and_then(|load| load().loaded.into_inner());
            rows.unwrap_or_default()
        })
    }
}

impl fmt::Debug for RecordedRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.deref().fmt(f)
    }
}
