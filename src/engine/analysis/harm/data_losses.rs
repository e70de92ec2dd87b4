//! Lists the objects with data that an apply destroys, and that no finding about a move names.
//!
//! ```hcl
//! # This block is deleted, and no other stack gains one like it.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! The apply destroys the table with its items, whether or not another stack uses it.

use std::collections::BTreeSet;

use gantrycd_claims::RowRef;
use rayon::prelude::*;

use crate::harm::overview::stack_moves;
use crate::snapshot::Snapshot;

/// Lists the rows that lose their data outside of a known move. A deletion is mostly intended. But
/// it can also be half of a move that nothing shows.
pub fn find_data_losses(snapshot: &Snapshot) -> Vec<RowRef> {
    let moving = list_named_moves(snapshot);
    let stacks = snapshot.stacks.iter_lazy().as_slice().par_iter();
    let losses = stacks
        .filter(|it| it.outline.loses_data)
        .flat_map_iter(|stack| {
            let rows = stack.force().rows_that_lose_data();
            rows.map(|row| RowRef {
                stack: stack.id,
                row,
            })
        });
    losses.filter(|row| !moving.contains(row)).collect()
}

/// The rows whose loss a finding about a move names, or a comment accepts.
pub fn list_named_moves(snapshot: &Snapshot) -> BTreeSet<RowRef> {
    let mut moving = BTreeSet::new();
    for found in stack_moves(snapshot) {
        let named = found.lost_objects().chain(&found.accepted);
        moving.extend(named.map(|object| found.old_row(object)));
    }
    moving
}
