//! Finishes several moves between stacks at once and validates them together, which is much faster
//! when one stack is split into many.
//!
//! If stack `shop` hands a table to `orders` and a queue to `events`, both fixes add `removed`
//! blocks to `shop`. Their edits are merged, and the three stacks are planned just once to check
//! the result.

use std::collections::{BTreeMap, HashMap};

use gantrycd_analysis::{Snapshot, stack_moves};
use gantrycd_base::text::with_unix_line_ends;

use super::{DirectoryMove, MoveRefusal};
use crate::fixes::validator::try_edits;
use crate::model::{Edit, Fix};

/// Builds the fix for each move, and the snapshot that results from applying them all. All `moves`
/// must come from `snapshot`.
///
/// Returns `None` if two fixes would write the same block, in which case one of them has to be
/// applied first. This can't happen with a single move.
///
/// # Errors
///
/// Fails if a move can't be finished, either on its own or in combination with the others.
pub fn finish_together(
    snapshot: &Snapshot,
    moves: &[DirectoryMove],
) -> Result<Option<(Vec<Fix>, Snapshot)>, MoveRefusal> {
    let fixes: Vec<_> = moves
        .iter()
        .map(DirectoryMove::draft)
        .collect::<Result<_, _>>()?;
    if fixes_write_same_block(&fixes) {
        return Ok(None);
    }
    let after = try_edits(snapshot, &merge_edits(snapshot, &fixes))?;
    for directory_move in moves {
        directory_move.check_result(&after, stack_moves(&after))?;
    }
    Ok(Some((fixes, after)))
}

/// Whether two fixes write the same text or `generate` label to one file, for example because both
/// forget the same module call.
fn fixes_write_same_block(fixes: &[Fix]) -> bool {
    let mut writers = HashMap::new();
    for (position, fix) in fixes.iter().enumerate() {
        for edit in &fix.edits {
            let text = with_unix_line_ends(&edit.new_text);
            let labels = text.lines().filter(|line| line.starts_with("generate "));
            for part in text.split("\n\n").chain(labels).map(str::trim) {
                let key = (edit.location.path.clone(), part.to_owned());
                if *writers.entry(key).or_insert(position) != position && !part.is_empty() {
                    return true;
                }
            }
        }
    }
    false
}

/// Merges the edits of several fixes, combining blocks inserted at the same location into one edit.
fn merge_edits(snapshot: &Snapshot, fixes: &[Fix]) -> Vec<Edit> {
    let mut merged = Vec::<Edit>::new();
    let mut earlier = BTreeMap::new();
    for fix in fixes {
        let start = merged.len();
        for edit in &fix.edits {
            match earlier
                .get(&edit.location)
                .filter(|position| **position < start)
            {
                Some(&position) => {
                    let source = snapshot.source(&edit.location.path);
                    let blank_line = source.map_or("\n", |it| it.line_ending()).repeat(2);
                    let known: &mut Edit = &mut merged[position];
                    known.new_text.truncate(known.new_text.trim_end().len());
                    known
                        .new_text
                        .extend([&*blank_line, edit.new_text.trim_start()]);
                }
                None => {
                    earlier.insert(&edit.location, merged.len());
                    merged.push(edit.clone());
                }
            }
        }
    }
    merged
}
