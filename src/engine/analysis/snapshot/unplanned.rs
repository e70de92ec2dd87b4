//! Answers about a recorded row that need no plan of its stack. An object can have hundreds of
//! users, whose stacks come from the cache.

use gantrycd_claims::RowRef;
use gantrycd_identity::Address;
use gantrycd_language::eval::Location;

use crate::snapshot::Snapshot;

/// Reads the address of a row from its state. Returns `None` if the row is not recorded, or if its
/// stack is planned already.
pub(crate) fn unplanned_address(snapshot: &Snapshot, row: RowRef) -> Option<&Address> {
    let stack = snapshot.stacks.lazy(row.stack);
    let unplanned = stack.if_planned().is_none().then_some(stack)?;
    let record = unplanned.state.as_ref()?.file.rows.get(row.row.index())?;
    Some(&record.row.address)
}

/// Finds the location to show for a row, if its address alone decides that.
pub(crate) fn unplanned_location(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    let address = unplanned_address(snapshot, row)?;
    let tree = snapshot.stacks.lazy(row.stack).tree.as_ref()?;
    let node = tree.find(&address.module)?;
    // A `moved` block may give the row another block.
    if (tree.with_callers(node)).any(|it| !it.module.refactorings.is_empty()) {
        return None;
    }
    let module = &tree.nodes()[node].module;
    let block = module.resource(address.mode, &address.resource_type, &address.name)?;
    let location = tree.editable_location(node, block.base().header_location())?;
    Some(snapshot.written_location(location))
}
