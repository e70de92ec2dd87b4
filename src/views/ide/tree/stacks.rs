//! Builds the list of stacks in the editor's tree view.
//!
//! A short list is flat. In a long one, stacks such as `prod/web` and `prod/db` are folded into a
//! `prod/` entry that can be expanded. The snapshot's stacks are sorted by name, so those in one
//! directory form a contiguous range.

use std::ops::Range;

use gantrycd_analysis::Snapshot;

use super::TreeLine;
use super::item::{line_of_directory, line_of_stack};

/// The most stacks to list without grouping them by directory.
const MAX_STACKS: usize = 50;

/// Lists the stacks whose names start with `prefix`, labeled relative to their common directory. If
/// there are more than [`MAX_STACKS`], each subdirectory with several stacks becomes a single line.
pub(super) fn lines_with_prefix(snapshot: &Snapshot, prefix: &str) -> Vec<TreeLine> {
    let (stacks, prefix) =
        common_directory(snapshot, stacks_with_prefix(snapshot, prefix), prefix.len());
    let all = snapshot.stacks.iter_lazy().as_slice();
    let name = |stack: usize| &*all[stack].name;
    let mut lines = Vec::new();
    let mut from = stacks.start;
    while from < stacks.end {
        let directory = name(from)[prefix.len()..]
            .find('/')
            .filter(|_| stacks.len() > MAX_STACKS)
            .map(|slash| &name(from)[..prefix.len() + slash + 1]);
        let same = directory.map(|it| stacks_with_prefix(snapshot, it));
        match (directory, same) {
            (Some(directory), Some(same)) if same.len() > 1 => {
                from = same.end;
                lines.push(line_of_directory(same.len(), directory));
            }
            _ => {
                let label = &name(from)[prefix.len()..];
                lines.push(line_of_stack(snapshot, &all[from], label));
                from += 1;
            }
        }
    }
    lines
}

/// Returns the index range of the stacks whose names start with `prefix`.
fn stacks_with_prefix(snapshot: &Snapshot, prefix: &str) -> Range<usize> {
    let stacks = snapshot.stacks.iter_lazy().as_slice();
    let start = stacks.partition_point(|stack| *stack.name < *prefix);
    let rest = stacks[start..].partition_point(|it| it.name.starts_with(prefix));
    start..start + rest
}

/// Returns `stacks` together with the longest directory prefix that their names share. The caller
/// knows that they share the first `length` bytes, so the prefix is at least that long unless the
/// range is empty.
fn common_directory(
    snapshot: &Snapshot,
    stacks: Range<usize>,
    length: usize,
) -> (Range<usize>, &str) {
    if stacks.is_empty() {
        return (stacks, "");
    }
    // The names are sorted, so any prefix of both the first and the last is common to all.
    let all = snapshot.stacks.iter_lazy().as_slice();
    let first = &*all[stacks.start].name;
    let last = &*all[stacks.end - 1].name;
    let common_bytes = first.bytes().zip(last.bytes());
    let common_length = common_bytes.take_while(|(a, b)| a == b).count();
    let slash = first.as_bytes()[..common_length]
        .iter()
        .rposition(|byte| *byte == b'/');
    let length = slash.map_or(length, |it| length.max(it + 1));
    (stacks, &first[..length])
}
