//! The rows of a state, while they are read and afterwards.

use std::fmt;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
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

/// Loads the rows of a cached state. `None` if they can no longer be read.
pub(crate) type RowLoader = Arc<dyn Fn() -> Option<RecordedRows> + Send + Sync>;

/// Ends an analysis whose cached results refer to rows that are gone. Any access to a row can notice
/// that, so it unwinds the stack. The server then starts again, and a command fails.
#[derive(Debug, thiserror::Error)]
#[error(
    "a state changed or became unreadable during this run, so there is no result: run it again"
)]
pub(crate) struct LostRows;

impl LostRows {
    pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Self> {
        catch_unwind(AssertUnwindSafe(work)).map_err(|payload| match payload.downcast() {
            Ok(lost) => *lost,
            Err(panic) => resume_unwind(panic),
        })
    }
}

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
                .and_then(|load| load()?.loaded.into_inner());
            match rows {
                Some(rows) if rows.len() == self.count => rows,
                _ => resume_unwind(Box::new(LostRows)),
            }
        })
    }
}

impl fmt::Debug for RecordedRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.deref().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_that_cannot_be_loaded_are_no_empty_state() {
        let load = |count, loader: RowLoader| {
            LostRows::catch(|| RecordedRows::deferred(count, loader).to_vec().len()).ok()
        };
        assert_eq!(load(1, Arc::new(|| None)), None);
        assert_eq!(load(1, Arc::new(|| Some(Vec::new().into()))), None);
        assert_eq!(load(0, Arc::new(|| Some(Vec::new().into()))), Some(0));
    }
}
