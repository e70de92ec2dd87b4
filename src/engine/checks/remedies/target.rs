//! Builds the `Target` of a piece of advice: the resource instance or output to edit, and whether
//! its block is shared.
//!
//! A block is shared if it has several instances through `count` or `for_each`, or if its module
//! has several callers. Advice such as "rename it" must take that into account, because editing the
//! block would change the other instances too.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::RowRef;
use gantrycd_identity::Address;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::StackId;

use crate::fixes::forget_fix::has_keys;
use crate::model::steps::Target;

impl Target {
    pub(crate) fn for_row(snapshot: &Snapshot, row: RowRef) -> Self {
        Self {
            stack: row.stack,
            address: Some(snapshot.planned_address(row).clone()),
            is_shared: has_other_callers(snapshot, row) || is_one_of_instances(snapshot, row),
        }
    }

    /// Creates a target from an address alone. This is for checks that only see one stack, and must
    /// therefore assume that any child module has other callers.
    pub(crate) fn for_address(stack: StackId, address: &Address) -> Self {
        Self {
            stack,
            address: Some(address.clone()),
            is_shared: has_keys(address) || !address.module.steps().is_empty(),
        }
    }

    pub(crate) fn for_output(snapshot: &Snapshot, stack: StackId) -> Self {
        let directory = &snapshot.stacks.lazy(stack).directory;
        Self {
            stack,
            address: None,
            is_shared: snapshot.nodes_of_directory(directory).len() > 1,
        }
    }
}

pub(super) fn has_other_callers(snapshot: &Snapshot, row: RowRef) -> bool {
    find_block(snapshot, row).is_some_and(|block| {
        let file = &block.base().file;
        snapshot.nodes_of_file(file).len() > 1 || snapshot.is_symlink_or_target(&file.path)
    })
}

/// Whether two different stacks are Terraform workspaces of the same directory.
pub(super) fn are_workspaces(snapshot: &Snapshot, first: StackId, second: StackId) -> bool {
    let stacks = &snapshot.stacks;
    let pair = stacks.get_lazy(first).zip(stacks.get_lazy(second));
    pair.is_some_and(|(a, b)| a.directory == b.directory && a.workspace != b.workspace)
}

pub(crate) fn find_block(snapshot: &Snapshot, row: RowRef) -> Option<&MergedBlock> {
    let stack = snapshot.stacks.try_plan(row.stack)?;
    Some(stack.resource(stack.rows[row.row].resource_id?))
}

/// Whether the block that declares `row` has other instances in the same stack, because of `count`
/// or `for_each`.
pub(crate) fn is_one_of_instances(snapshot: &Snapshot, row: RowRef) -> bool {
    let block = snapshot.row(row).resource_id;
    let mut rows = block
        .into_iter()
        .flat_map(|id| snapshot.stack(row).rows_of_resource(id));
    rows.any(|other| snapshot.stack(row).address(other) != snapshot.address(row))
}
