//! Collects the rows of a file.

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
