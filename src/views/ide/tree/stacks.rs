//! The list of stacks. A long list is grouped by directories.

use std::ops::Range;

use gantrycd_analysis::Snapshot;

use super::TreeLine;
use super::item::{line_of_directory, line_of_stack};

/// A longer list is grouped by directories.
const MAX_STACKS: usize = 50;

/// The stacks whose names start with `prefix`, or their directories.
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

/// The stacks whose names start with `prefix`.
fn stacks_with_prefix(snapshot: &Snapshot, prefix: &str) -> Range<usize> {
    let stacks = snapshot.stacks.iter_lazy().as_slice();
    let start = stacks.partition_point(|stack| *stack.name < *prefix);
    let rest = stacks[start..].partition_point(|it| it.name.starts_with(prefix));
    start..start + rest
}

/// The longest directory that some stacks share. They share at least `length` bytes.
fn common_directory(
    snapshot: &Snapshot,
    stacks: Range<usize>,
    length: usize,
) -> (Range<usize>, &str) {
    if stacks.is_empty() {
        return (stacks, "");
    }
    // names are sorted: all share what the first and the last share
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
