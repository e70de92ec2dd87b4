//! Looks up the address and source location of a [row](gantrycd_identity::StateRow) without
//! planning its stack, that is, without predicting the stack's next apply.
//!
//! A stack loaded from the cache is only planned on demand. One object can have hundreds of
//! consumers, and planning all their stacks just to name them in a finding would defeat the cache.

use gantrycd_claims::RowRef;
use gantrycd_identity::Address;
use gantrycd_language::eval::Location;

use crate::snapshot::Snapshot;

/// Reads a resource instance's address directly from its state. Returns `None` if the instance
/// isn't in the state, or if its stack has already been planned.
pub(crate) fn unplanned_address(snapshot: &Snapshot, row: RowRef) -> Option<&Address> {
    let stack = snapshot.stacks.lazy(row.stack);
    let unplanned = stack.if_planned().is_none().then_some(stack)?;
    let record = unplanned.state.as_ref()?.file.rows.get(row.row.index())?;
    Some(&record.row.address)
}

/// Finds the location to show for a resource instance in an unplanned stack. Returns `None` if the
/// address alone isn't enough to determine it.
pub(crate) fn unplanned_location(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    let address = unplanned_address(snapshot, row)?;
    let tree = snapshot.stacks.lazy(row.stack).tree.as_ref()?;
    let node = tree.find(&address.module)?;
    // A `moved` block may assign the instance to a different resource block.
    if (tree.with_callers(node)).any(|it| !it.module.refactorings.is_empty()) {
        return None;
    }
    let module = &tree.nodes()[node].module;
    let block = module.resource(address.mode, &address.resource_type, &address.name)?;
    let location = tree.editable_location(node, block.base().header_location())?;
    Some(snapshot.written_location(location))
}
