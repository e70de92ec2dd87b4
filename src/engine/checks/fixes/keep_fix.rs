//! Chooses the quick fix that keeps an object which the next apply would destroy.

use crate::engine::analysis::Snapshot;
use crate::engine::claims::RowRef;
use crate::engine::plan::Action;
use crate::identity::Address;

use super::Fix;
use super::forget_fix::{add_to_stack, forget_fix};

/// A `moved` block if the object only has a new address, otherwise a `removed` block. After a
/// `removed` block, the creation at the new address would fail.
pub(crate) fn keep_fix(snapshot: &Snapshot, row: RowRef) -> Option<Fix> {
    let Some(to) = new_address(snapshot, row) else {
        return forget_fix(snapshot, row);
    };
    let from = snapshot.planned_address(row);
    let block = format!("moved {{\n  from = {from}\n  to   = {to}\n}}");
    let title = format!("Keep the object: move {from} to {to} in {}", row.stack);
    Some(Fix::new(title, vec![add_to_stack(snapshot, row, &block)?]))
}

/// The help for a finding that [`keep_fix`] resolves.
pub(crate) fn describe_keep_fix(snapshot: &Snapshot, row: RowRef) -> Option<&'static str> {
    if new_address(snapshot, row).is_some() {
        return Some("keep it with a `moved` block");
    }
    forget_fix(snapshot, row)?;
    Some(match snapshot.row(row).refactoring_block {
        Some(_) => "keep it with `destroy = false` in the `removed` block",
        None => "keep it with a `removed` block and `destroy = false`",
    })
}

/// The address at which the stack creates the destroyed object of a row again.
fn new_address(snapshot: &Snapshot, at: RowRef) -> Option<&Address> {
    let (stack, row) = (snapshot.stack(at), snapshot.row(at));
    let is_deposed = stack.record(at.row)?.row.deposed.is_some();
    if row.change.action != Action::Destroy || is_deposed || row.refactoring_block.is_some() {
        return None;
    }
    let resource_type = &snapshot.address(at).resource_type;
    let id = &row.recorded_claim()?.id;
    let with_id = snapshot
        .identity_matches(id)
        .planned
        .into_iter()
        .filter(|new| new.stack == at.stack && snapshot.row(*new).change.action == Action::Create)
        .map(|new| snapshot.address(new));
    // A successor without a row has no predicted id, so its name decides.
    let with_name = stack.unplanned_successors(id);
    with_id
        .chain(with_name)
        .find(|new| new.resource_type == *resource_type)
}
