//! Lists the objects whose data the next apply would destroy, apart from those already reported as
//! part of a move between stacks.
//!
//! ```hcl
//! # This block is deleted, and no matching block is added to another stack.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! The apply destroys the table and its items, whether or not another stack uses it.

use std::collections::BTreeSet;

use gantrycd_claims::RowRef;
use gantrycd_identity::ResourceType;
use rayon::prelude::*;

use crate::harm::overview::stack_moves;
use crate::model::NamedLoss;
use crate::snapshot::Snapshot;

/// Lists the resource instances that lose their data outside of a known move. Deletions are usually
/// intentional, but one could also be half of a move that we failed to detect.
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

/// Lists the resource instances whose loss is either reported as part of a move or accepted by an
/// `allow` comment on one.
fn list_named_moves(snapshot: &Snapshot) -> BTreeSet<RowRef> {
    let mut moving = BTreeSet::new();
    for found in stack_moves(snapshot) {
        let named = found.lost_objects().chain(&found.accepted);
        moving.extend(named.map(|object| found.old_row(object)));
    }
    moving
}

/// Names what a resource instance's own stack loses when its object is removed.
pub fn name_row_loss(snapshot: &Snapshot, row: RowRef) -> NamedLoss {
    let (address, change) = (snapshot.address(row), &snapshot.row(row).change);
    NamedLoss {
        stack: row.stack,
        address: address.to_string(),
        action: change.action,
        causes: change.list_causes().into_iter().map(Box::from).collect(),
        is_cause_assumed: false,
        has_content: ResourceType::find(&address.resource_type).has_content(),
        consumers: Vec::new(),
    }
}
