//! Compares two lists of lines with bounded work. A deadline would let the load of the machine
//! decide where a finding is shown.

use std::iter::zip;
use std::ops::Range;

use gantrycd_base::versions::Versions;
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// The work of a diff grows with the square of the number of deleted and added lines.
const MAX_EDITS: usize = 2000;

/// The old and the new lines of each change. Beyond [`MAX_EDITS`], one change reaches from the
/// first difference to the last.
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

/// Whether at most [`MAX_EDITS`] lines are deleted or added. This is the first pass of Myers'
/// algorithm, with one round for each edit.
fn has_few_edits(old: &[String], new: &[String]) -> bool {
    // The number of equal lines that the edits so far can pass, by the number of deletions among
    // them.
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
