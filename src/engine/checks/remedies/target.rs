//! Works out whether editing the block of a resource instance would reach other instances too.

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

    /// For rules that see only one stack, and so must assume that a module has other callers.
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
        snapshot.nodes_of_file(file).len() > 1 || snapshot.has_other_names(&file.path)
    })
}

pub(crate) fn find_block(snapshot: &Snapshot, row: RowRef) -> Option<&MergedBlock> {
    let stack = snapshot.stacks.try_plan(row.stack)?;
    Some(stack.resource(stack.rows[row.row].resource_id?))
}

/// Whether `count` or `for_each` gives the block of a row further rows in its stack.
pub(crate) fn is_one_of_instances(snapshot: &Snapshot, row: RowRef) -> bool {
    let block = snapshot.row(row).resource_id;
    let mut rows = block
        .into_iter()
        .flat_map(|id| snapshot.stack(row).rows_of_resource(id));
    rows.any(|other| snapshot.stack(row).address(other) != snapshot.address(row))
}
