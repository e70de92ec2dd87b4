//! Decides whether another stack needs the object of a row. Only then does it matter that the next
//! apply may replace this object.

use crate::engine::analysis::Snapshot;
use crate::engine::claims::RowRef;
use crate::engine::plan::{GapReason, ResourceCoverage};

pub(crate) fn row_coverage(snapshot: &Snapshot, row: RowRef) -> ResourceCoverage {
    let is_in_doubt = snapshot.row(row).extras.replacement_doubt.is_some();
    match snapshot
        .stack(row)
        .row_coverage(row.row, &snapshot.registry)
    {
        ResourceCoverage::Compared if is_in_doubt && is_needed_by_others(snapshot, row) => {
            ResourceCoverage::NotCompared(GapReason::MayReplace)
        }
        coverage => coverage,
    }
}

/// It plans no stack.
pub(crate) fn is_needed_by_others(snapshot: &Snapshot, row: RowRef) -> bool {
    let mut indexes = snapshot.claim_indexes();
    indexes.any(|claims| claims.has_stack(row.stack) && claims.is_needed_by_others(row))
}
