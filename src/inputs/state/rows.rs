//! The rows of a state, while they are read and afterwards.
//!
//! If the cache is damaged, the rows come from the state file again. If that has changed too, the
//! checksums differ: a command then fails, and the server starts its analysis again.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use gantrycd_base::lazy_list::LazyList;

use super::RecordedRow;

/// The rows that were read, and the number of those that were not.
#[derive(Default)]
pub(super) struct ReadRows {
    pub(super) rows: Vec<RecordedRow>,
    pub(super) malformed: usize,
}

impl ReadRows {
    /// Adds a row, or counts a malformed entry if `row` is `None`.
    pub(super) fn push(&mut self, row: Option<impl Into<RecordedRow>>) {
        match row {
            Some(row) => self.rows.push(row.into()),
            None => self.malformed += 1,
        }
    }
}

/// The rows of a state, in a form that needs little memory. `None` means that they are lost.
pub trait RowSource: Send + Sync {
    fn read_all(&self) -> Option<Vec<RecordedRow>>;

    /// Reads one row. Returns `None` if that fails, or if the source can only read all rows at
    /// once.
    fn read_one(&self, _position: usize) -> Option<RecordedRow> {
        None
    }
}

impl<F: Fn() -> Option<Vec<RecordedRow>> + Send + Sync> RowSource for F {
    fn read_all(&self) -> Option<Vec<RecordedRow>> {
        self()
    }
}

/// Ends an analysis whose results refer to rows that are gone. Any access to a row can notice
/// that, so it unwinds the stack. The server then starts again, and a command fails.
#[derive(Debug, thiserror::Error)]
#[error(
    "a state file changed or became unreadable during this run, so there are no results: try again"
)]
pub struct LostRows;

impl LostRows {
    pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Self> {
        catch_unwind(AssertUnwindSafe(work)).map_err(|payload| match payload.downcast() {
            Ok(lost) => *lost,
            Err(panic) => resume_unwind(panic),
        })
    }
}

/// The rows of a state. Those of a workspace are packed, and stay unpacked from their first use on.
///
/// [`Self::get`] unpacks one row.
#[derive(Clone)]
pub struct RecordedRows {
    count: usize,
    unpacked: Arc<LazyList<RecordedRow>>,
    /// `None` if `unpacked` has had all rows from the start.
    source: Option<Arc<dyn RowSource>>,
}

impl RecordedRows {
    pub fn new(count: usize, source: Arc<dyn RowSource>) -> Self {
        Self {
            count,
            unpacked: Arc::default(),
            source: Some(source),
        }
    }

    /// Unpacks no row.
    pub fn len(&self) -> usize {
        self.count
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    #[inline]
    pub fn get(&self, position: usize) -> Option<&RecordedRow> {
        let unpack = || {
            let row = self.source.as_ref().and_then(|it| it.read_one(position));
            row.unwrap_or_else(|| self.unpack_all()[position].clone())
        };
        (position < self.count).then(|| self.unpacked.get(position, unpack))
    }

    /// Unpacks all rows. They then stay in memory, so work on all rows should use a
    /// [temporary](Self::temporary) copy. Unwinds with [`LostRows`] if they can no longer be read.
    #[inline]
    pub fn unpack_all(&self) -> &[RecordedRow] {
        self.unpacked.all(
            || match self.source.as_ref().and_then(|source| source.read_all()) {
                Some(rows) if rows.len() == self.count => rows,
                _ => resume_unwind(Box::new(LostRows)),
            },
        )
    }

    /// A copy that frees the rows which it unpacks.
    pub fn temporary(&self) -> Self {
        if self.unpacked.has_all() {
            self.clone()
        } else {
            self.packed()
        }
    }

    /// A copy without unpacked rows, unless the state has no packed form.
    pub fn packed(&self) -> Self {
        match &self.source {
            Some(source) => Self::new(self.count, source.clone()),
            None => self.clone(),
        }
    }

    pub fn unpacked_count(&self) -> usize {
        self.unpacked.unpacked_count()
    }
}

impl From<Vec<RecordedRow>> for RecordedRows {
    fn from(rows: Vec<RecordedRow>) -> Self {
        Self {
            count: rows.len(),
            unpacked: Arc::new(rows.into()),
            source: None,
        }
    }
}

impl fmt::Debug for RecordedRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.unpack_all().fmt(f)
    }
}
