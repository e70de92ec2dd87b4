//! Containers for a state's [rows](gantrycd_identity::StateRow): `ReadRows` during parsing, and
//! `RecordedRows` afterward.
//!
//! To save memory, rows are usually kept *packed* in a compact encoding and unpacked on demand. If
//! the cached encoding is corrupt, they are read from the state file again. If that file has
//! changed too, the analysis is aborted with `LostRows`: a command fails, and the language server
//! starts over.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use gantrycd_base::lazy_list::LazyList;

use super::RecordedRow;

/// The rows parsed so far, and the number of malformed entries that were skipped.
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

/// Compact storage from which a state's rows can be unpacked. `read_all` returns `None` if they can
/// no longer be read.
pub trait RowSource: Send + Sync {
    fn read_all(&self) -> Option<Vec<RecordedRow>>;

    /// Reads a single row. Returns `None` on failure, or if the source can only read all rows at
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

/// Aborts an analysis whose results refer to rows that can no longer be read.
///
/// Any access to a row can run into this, so it unwinds the stack up to [`LostRows::catch`] instead
/// of being returned. The language server then starts over, and a command fails.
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

/// The resource instances in a state. For state loaded from a workspace, they start out packed, and
/// each stays in memory once it has been unpacked.
///
/// Use [`Self::get`] to unpack a single row.
#[derive(Clone)]
pub struct RecordedRows {
    count: usize,
    unpacked: Arc<LazyList<RecordedRow>>,
    /// The packed rows, or `None` if `unpacked` was fully populated from the start.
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

    /// Returns the number of rows, without unpacking any.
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

    /// Unpacks all rows. They stay in memory afterward, so a one-off pass should use a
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

    /// Returns a copy for short-term use. Any rows that it unpacks are freed when it is dropped.
    pub fn temporary(&self) -> Self {
        if self.unpacked.has_all() {
            self.clone()
        } else {
            self.packed()
        }
    }

    /// Returns a copy with no rows unpacked, or a plain clone if the rows have no packed form.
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
