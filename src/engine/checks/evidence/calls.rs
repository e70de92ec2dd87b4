//! Shows a finding that no edit causes, such as an applied duplicate, in the code of each stack.
//!
//! ```hcl
//! # Both dev and prod have this call, so both manage one bucket.
//! module "logs" {
//!   source = "../modules/bucket"
//!   name   = "acme-logs"
//! }
//! ```
//!
//! The resource can be in a module that other stacks call correctly, or only in a state. So each
//! stack shows the finding at its call. Baselines and the formats for programs keep one finding.

use std::collections::HashSet;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, Harm, RowRef};
use gantrycd_language::eval::Location;

use crate::model::causes::CallSite;
use crate::model::{Finding, MAX_RELATED, RelatedLocation};

/// If more calls than this have one problem, their common block shows it.
const MAX_CALLS: usize = 64;

pub(crate) fn add_call_sites(snapshot: &Snapshot, finding: &mut Finding, conflict: &Conflict) {
    let is_in_state = snapshot.source(&finding.location.path).is_none();
    // A change has cause sites instead.
    let is_unchanged = conflict.is_mutual() && finding.causes.changing_parties.is_empty();
    if !(is_unchanged || is_in_state) || finding.parties.len() > MAX_CALLS {
        return;
    }
    for row in finding.parties.iter().filter_map(|party| party.row()) {
        let Some(location) = find_call(snapshot, conflict, row, is_in_state) else {
            continue;
        };
        let address = snapshot.address(row).to_string();
        let mut related = if conflict.is_about_managed_object() {
            list_other_claims(snapshot, conflict, row)
        } else {
            finding.text.related.clone()
        };
        let block = snapshot.location(row);
        related.extend(block.map(|block| RelatedLocation::declaration(&address, block)));
        finding.causes.calls.push(CallSite {
            location,
            row,
            title: None,
            address,
            related,
        });
    }
}

/// Whether the calls stand for the block of a finding.
pub(crate) fn is_shown_at_calls(finding: &Finding) -> bool {
    // The first party gives the finding its location. Others may have only a state.
    finding
        .causes
        .calls
        .first()
        .is_some_and(|site| Some(site.row) == finding.parties[0].row())
}

/// The call of a module that is not downloaded, for one of its rows.
pub(crate) fn find_unread_call(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    let stack = snapshot.stacks.get_lazy(row.stack)?;
    let address = snapshot.address(row);
    if stack.tree.as_ref()?.find(&address.module).is_some() {
        return None;
    }
    Some(snapshot.written_location(stack.module_call_location(address)?))
}

/// The block of a row, or else the call of its unread module, or else its state.
pub fn locate_claim(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    if row.stack.is_elsewhere() {
        return None;
    }
    snapshot
        .location(row)
        .or_else(|| find_unread_call(snapshot, row))
        .or_else(|| snapshot.state_location(row))
}

/// Finds the module call, unit or backend block at which a stack shows the finding of a row.
/// Returns `None` if the block of the row is the better location.
fn find_call(
    snapshot: &Snapshot,
    conflict: &Conflict,
    row: RowRef,
    is_in_state: bool,
) -> Option<Location> {
    let stack = snapshot.stacks.get_lazy(row.stack)?;
    let calls = list_calls(snapshot, row);
    let Some(block) = snapshot.location(row) else {
        let call = calls
            .first()
            .filter(|_| is_in_state || find_unread_call(snapshot, row).is_some());
        let backend = if is_in_state {
            stack.backend_location()
        } else {
            None
        };
        return call
            .cloned()
            .or(backend.map(|it| snapshot.written_location(it)));
    };
    let duplicate = conflict
        .duplicate_key()
        .and_then(|key| snapshot.duplicate(key));
    // Other notes require no action from the caller.
    let needs_action =
        conflict.harm == Some(Harm::Overwrites) || duplicate.is_some_and(|it| it.is_tentative);
    if !needs_action || block.path.parent() == Some(&*stack.directory) {
        return None;
    }
    if conflict.parties().any(|party| party.stack != row.stack) {
        return calls.into_iter().next().filter(|call| *call != block);
    }
    // Within one stack, a call that leads to both resources does not cause their conflict.
    let other = conflict
        .parties()
        .filter_map(|party| party.row())
        .find(|other| *other != row)?;
    let shared = list_calls(snapshot, other);
    calls
        .into_iter()
        .find(|call| !shared.contains(call) && *call != block)
}

/// The texts that lead from the directory of a stack to a row, the outermost first.
fn list_calls(snapshot: &Snapshot, row: RowRef) -> Vec<Location> {
    let stack = snapshot.stacks.lazy(row.stack);
    let calls = stack.module_call_locations(snapshot.planned_address(row));
    let mut calls: Vec<_> = calls
        .into_iter()
        .map(|it| snapshot.written_location(it))
        .collect();
    if let Some(unit) = &stack.unit
        && calls
            .first()
            .is_none_or(|call| call.path.parent() != Some(&*stack.directory))
    {
        calls.insert(0, unit.location.clone());
    }
    calls
}

fn list_other_claims(
    snapshot: &Snapshot,
    conflict: &Conflict,
    own: RowRef,
) -> Vec<RelatedLocation> {
    let mut seen = HashSet::from([own]);
    let rows = conflict.parties().filter_map(|party| party.row());
    let others = rows.filter(|row| seen.insert(*row)).take(MAX_RELATED);
    let located = others.filter_map(|row| {
        let call = find_call(snapshot, conflict, row, false);
        Some((row, call.or_else(|| locate_claim(snapshot, row))?))
    });
    let relation = match conflict.harm {
        Some(_) => "manages it too",
        None => "has the same ID",
    };
    located
        .map(|(row, location)| {
            RelatedLocation::new(
                format!("{} {relation}", snapshot.describe_party(row)),
                location,
            )
        })
        .collect()
}
