//! Drops the `data-loss` findings that another finding already describes.
//!
//! If a table's block moves to another stack, `unfinished-move` says that the table is destroyed and
//! how to keep it, so a second finding would only repeat that. This step comes after the settings
//! and filters have been applied, so that turning one check off can't hide a loss.
//!
//! The type alone decides whether a loss is a warning. Searches for consumers, moves and renames
//! only choose the help text, because a loss must not pass when one of them misses. An argument
//! such as `deletion_protection` makes no difference: it only fails the apply, and removing it
//! later wouldn't look like a new loss.

use std::collections::HashMap;

use gantrycd_analysis::{Snapshot, stack_moves};
use gantrycd_claims::{ConflictSubject, RowRef};

use crate::model::{Finding, Severity};

/// Removes each loss that an equally severe finding covers, provided that the user sees that
/// finding. `unreported` holds the codes that the caller is going to filter out.
pub(super) fn drop_covered_losses(
    snapshot: &Snapshot,
    findings: &mut Vec<Finding>,
    unreported: &[&str],
) {
    let mut covered = HashMap::<RowRef, Severity>::new();
    for finding in findings.iter().filter(|it| !unreported.contains(&it.code)) {
        for row in list_covered_rows(snapshot, finding) {
            let severity = covered.entry(row).or_insert(finding.severity);
            *severity = finding.severity.max(*severity);
        }
    }
    findings.retain(|finding| {
        let row = finding.parties.first().and_then(|it| it.row());
        let cover = row.and_then(|row| covered.get(&row));
        // Raising the severity of `data-loss` to an error is no reason to repeat a warning.
        let severity = finding.severity.min(Severity::Warning);
        !finding.is_data_loss() || cover.is_none_or(|it| *it < severity)
    });
}

fn list_covered_rows(snapshot: &Snapshot, finding: &Finding) -> Vec<RowRef> {
    let Some(conflict) = &finding.conflict else {
        return Vec::new();
    };
    match conflict.subject {
        ConflictSubject::Move { from, to, .. } => {
            let moves = stack_moves(snapshot).iter();
            let moves = moves.filter(|it| (it.from, it.to) == (from, to));
            let rows = moves.flat_map(|it| it.lost_objects().map(|object| it.old_row(object)));
            rows.collect()
        }
        ConflictSubject::OutputValue(_) | ConflictSubject::PassedValue => {
            conflict.consumer_rows().collect()
        }
        _ => Vec::new(),
    }
}
