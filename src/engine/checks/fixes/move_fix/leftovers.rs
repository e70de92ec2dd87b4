//! Handles the `removed` and `moved` blocks that an earlier move left behind in the stack that a
//! resource is now moving to.
//!
//! ```hcl
//! # Left over from when the table moved out of this stack. The fix deletes this block.
//! removed {
//!   from = aws_dynamodb_table.orders
//!   lifecycle { destroy = false }
//! }
//!
//! # The user has pasted the table back.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! Terraform refuses to plan if a resource is declared at the `from` address of such a block, so
//! the move can't be finished while the block is there.

use std::collections::BTreeMap;

use gantrycd_identity::{Address, ModulePath};
use gantrycd_inputs::config::{MoveEndpoint, MovedBlock};
use gantrycd_inputs::project::NodeId;

use super::DirectoryMove;
use super::refusal::{MoveObstacle, Obstacles};
use crate::fixes::forget_fix::delete_block;
use crate::fixes::forget_obstacle::ForgetObstacle;
use crate::model::Edit;

/// Builds edits that delete the conflicting `removed` blocks. A conflicting `moved` block is
/// reported as an obstacle instead, because some state may still need it.
pub(super) fn delete_old_blocks(all: &DirectoryMove, obstacles: &mut Obstacles) -> Vec<Edit> {
    let snapshot = all.snapshot;
    let new = all.moves[0].to;
    let Some(tree) = &snapshot.stacks.lazy(new).tree else {
        return Vec::new();
    };
    let in_root = |keyword| {
        let blocks = tree.refactoring_blocks(keyword);
        blocks.filter_map(|(node, block)| (node == NodeId::ROOT).then_some(block))
    };
    let moves: Vec<_> = in_root("moved")
        .filter_map(MovedBlock::from_block)
        .collect();
    let mut removals = BTreeMap::<_, Vec<_>>::new();
    for block in in_root("removed") {
        if let Some(from) = MoveEndpoint::from_target(block) {
            removals.entry(from.to_string()).or_default().push(block);
        }
    }
    let root = ModulePath::default();
    let mut edits = Vec::new();
    for object in all.moves.iter().flat_map(|found| &found.objects) {
        let address = &object.new_address;
        if moves.iter().any(|it| it.apply(&root, address).is_some()) {
            obstacles.add(address, MoveObstacle::MovedAway(new));
        }
        let names = list_names(address).into_iter();
        for block in names.filter_map(|name| removals.remove(&name)).flatten() {
            match delete_block(snapshot, block) {
                Some(edit) => edits.push(edit),
                None => {
                    let path = snapshot.relative(&block.file.path);
                    let obstacle =
                        ForgetObstacle::ForeignFile(path, "delete its old `removed` block");
                    obstacles.add(address, MoveObstacle::NotRemovable(obstacle));
                }
            }
        }
    }
    edits
}

/// Lists the addresses that a `removed` block could use to cover a resource: each enclosing module
/// call, and the resource itself.
fn list_names(address: &Address) -> Vec<String> {
    let mut names = Vec::new();
    let mut prefix = String::new();
    for (call, _) in address.module.steps() {
        names.push(format!("{prefix}module.{call}"));
        prefix = format!("{prefix}module.{call}.");
    }
    names.push(format!(
        "{prefix}{}.{}",
        address.resource_type, address.name
    ));
    names
}
