//! A line-based diff with bounded cost, used to map findings between two versions of a file.
//!
//! The bound is a number of edits rather than a timeout, so that machine load can't affect where a
//! finding is shown.

use std::iter::zip;
use std::ops::Range;

use gantrycd_base::versions::Versions;
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// The maximum number of deleted and added lines to diff precisely. The cost is quadratic in this
/// number.
const MAX_EDITS: usize = 2000;

/// Returns the old and new line ranges of each change. If there are more than [`MAX_EDITS`] edits,
/// returns a single change from the first difference to the last.
pub fn find_changed_lines(old: &[String], new: &[String]) -> Vec<Versions<Range<usize>>> {
    if !has_few_edits(old, new) {
        let start = count_equal(old.iter(), new.iter());
        let end = count_equal(old[start..].iter().rev(), new[start..].iter().rev());
        return vec![Versions {
            old: start..old.len() - end,
            new: start..new.len() - end,
        }];
    }
    let changes = capture_diff_slices(Algorithm::Myers, old, new)
        .into_iter()
        .filter(|step| step.tag() != DiffTag::Equal);
    changes
        .map(|change| Versions {
            old: change.old_range(),
            new: change.new_range(),
        })
        .collect()
}

/// Whether at most [`MAX_EDITS`] lines were deleted or added. This is the forward pass of Myers'
/// algorithm, with one iteration per edit.
fn has_few_edits(old: &[String], new: &[String]) -> bool {
    // `equal[d]` is the greatest number of matching lines that can be reached with the edits so
    // far, if `d` of them are deletions.
    let mut equal = vec![0; MAX_EDITS + 1];
    for edits in 0..=MAX_EDITS {
        for deletions in (edits.saturating_sub(new.len())..=edits.min(old.len())).rev() {
            let passed = equal[deletions].max(equal[deletions.saturating_sub(1)]);
            let old_rest = old.get(passed + deletions..).unwrap_or_default();
            let new_rest = new.get(passed + edits - deletions..).unwrap_or_default();
            let further = count_equal(old_rest.iter(), new_rest.iter());
            if further == old_rest.len() && further == new_rest.len() {
                return true;
            }
            equal[deletions] = passed + further;
        }
    }
    false
}

fn count_equal<'a, Lines: Iterator<Item = &'a String>>(old: Lines, new: Lines) -> usize {
    zip(old, new).take_while(|(old, new)| old == new).count()
}
