//! Tests for `find_changed_lines`, which diffs two versions of a file. Beyond 2,000 deleted and
//! added lines, it gives up and returns one range from the first difference to the last.

use gantrycd_analysis::internals::find_changed_lines;
use gantrycd_base::versions::Versions;

/// Returns the lines `0`, `1`, `2` and so on.
fn number_lines(count: usize) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

#[test]
fn diff_collapses_into_one_range_only_beyond_2000_added_and_deleted_lines() {
    let old = number_lines(20_000);
    let mut new = old.clone();
    // Change lines 5, 15, 25 and so on. Each is a deletion and an addition, so this just reaches
    // the limit.
    for line in new.iter_mut().skip(5).step_by(10).take(1000) {
        line.push('x');
    }
    let changes = find_changed_lines(&old, &new);
    assert_eq!(changes.len(), 1000);
    assert_eq!(
        changes[1],
        Versions {
            old: 15..16,
            new: 15..16
        }
    );

    // One more edit exceeds the limit, so the range runs from line 5 to the deleted line.
    new.remove(15_000);
    assert_eq!(
        find_changed_lines(&old, &new),
        [Versions {
            old: 5..15_001,
            new: 5..15_000
        }]
    );
}

#[test]
fn rewritten_or_reversed_large_file_is_diffed_as_one_change() {
    let large = number_lines(200_000);
    // The line `100` is in both versions, but the diff gives up before it can match them.
    let small = ["old", "100", "older"].map(String::from);
    assert_eq!(
        find_changed_lines(&small, &large),
        [Versions {
            old: 0..3,
            new: 0..200_000
        }]
    );
    assert_eq!(
        find_changed_lines(&large, &[]),
        [Versions {
            old: 0..200_000,
            new: 0..0
        }]
    );
    let reversed = Vec::from_iter(large.iter().rev().cloned());
    assert_eq!(
        find_changed_lines(&large, &reversed),
        [Versions {
            old: 0..200_000,
            new: 0..200_000
        }]
    );
    assert!(find_changed_lines(&large, &large).is_empty());
}
