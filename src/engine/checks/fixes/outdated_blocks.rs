//! Corrects the existing `moved` and `import` blocks that Terraform would reject once a fix adds a
//! new `moved` block.
//!
//! ```hcl
//! # The bucket is `b` in the state, and the user has replaced "b" with "c" everywhere.
//! moved {
//!   from = aws_s3_bucket.a
//!   to   = aws_s3_bucket.c # The fix changes this back to `aws_s3_bucket.b`.
//! }
//! ```
//!
//! The new block from `b` to `c` then continues the chain. An `import` block that targets `b` is
//! deleted.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::ModulePath;
use gantrycd_inputs::config::{MoveEndpoint, MovedBlock};
use gantrycd_inputs::project::{ModuleTree, NodeId};
use gantrycd_plan::moves::Move;

use super::Edit;
use super::forget_fix::{can_write_blocks_to, delete_block};

/// Returns the edits to existing blocks that are needed before adding `moved`, or `None` if one of
/// those blocks can't be edited.
pub(super) fn prepare_move(
    snapshot: &Snapshot,
    tree: &ModuleTree,
    moved: &Move,
) -> Option<Vec<Edit>> {
    let new = moved.parse()?;
    let mut edits = continue_chain(snapshot, tree, &new)?;
    // The object is already in the state, so its `import` block is no longer needed.
    for (node, block) in tree.refactoring_blocks("import") {
        let root = ModulePath::default();
        let target = MoveEndpoint::from_target(block)?;
        let address = target.instance_address(&root)?;
        let is_gone = tree.declares(node, &target) == Some(false)
            && new.from.matches_resource(&root, &address);
        let is_moved = block.body().attribute("for_each").is_none() || !new.moves_instance();
        if is_gone || is_moved && new.apply(&root, &address).is_some() {
            edits.push(delete_block(snapshot, block)?);
        }
    }
    Some(edits)
}

/// Corrects or deletes the existing `moved` blocks that conflict with a new one.
///
/// A search and replace also changes the `to` of an earlier move. Since two moves can't have the
/// same destination, the earlier one has to point at the address in the state again.
fn continue_chain(snapshot: &Snapshot, tree: &ModuleTree, new: &MovedBlock) -> Option<Vec<Edit>> {
    let mut edits = Vec::new();
    for (node, block) in tree.refactoring_blocks("moved") {
        let old = MovedBlock::from_block(block)?;
        let [from, to] = [&new.from, &new.to].map(|address| {
            tree.relative_addresses(NodeId::ROOT, address)
                .find_map(|(at, form)| (at == node).then_some(form))
        });
        let is_reversed =
            to.as_ref() == Some(&old.from) && old.moves_instance() == new.moves_instance();
        if old.from == old.to || is_reversed {
            // The user has gone back to the earlier name.
            edits.push(delete_block(snapshot, block)?);
        } else if to.as_ref() == Some(&old.to) && old.moves_instance() == new.moves_instance() {
            if !can_write_blocks_to(snapshot, &block.file) {
                return None;
            }
            let span = block.body().attribute("to")?.span;
            edits.push(Edit::in_file(&block.file, span, from?.to_string()));
        }
    }
    Some(edits)
}
