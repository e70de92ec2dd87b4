//! Finds a location in each stack's own code for a finding that no edit caused, such as a duplicate
//! that has already been applied.
//!
//! ```hcl
//! # Stacks `dev` and `prod` both contain this call, so they manage the same bucket.
//! module "logs" {
//!   source = "../modules/bucket"
//!   name   = "acme-logs"
//! }
//! ```
//!
//! The resource block is a poor place for this finding: it may be in a shared module that other
//! stacks use correctly, or the resource may only exist in the state. Each stack therefore shows
//! the finding at its *call site*, which is the module call, Terragrunt unit or `backend` block
//! that leads to the resource. Baselines and machine-readable formats still contain a single
//! finding.

use std::collections::HashSet;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Conflict, Harm, RowRef};
use gantrycd_language::eval::Location;

use crate::model::causes::CallSite;
use crate::model::{Finding, MAX_RELATED, RelatedLocation};

/// A finding with more parties than this is shown at the block they share instead of at each call.
const MAX_CALLS: usize = 64;

/// Adds a call site for each of the finding's resource instances that has one, if no change caused
/// the conflict or the finding has no location in the configuration.
pub(crate) fn add_call_sites(snapshot: &Snapshot, finding: &mut Finding, conflict: &Conflict) {
    let is_in_state = snapshot.source(&finding.location.path).is_none();
    // If a change caused the conflict, the finding is shown at its cause sites instead.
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

/// Whether a finding is shown at its call sites instead of at its own block.
pub(crate) fn is_shown_at_calls(finding: &Finding) -> bool {
    // The finding's location comes from its first party, so that party must have a call site. The
    // others may only exist in a state.
    finding
        .causes
        .calls
        .first()
        .is_some_and(|site| Some(site.row) == finding.parties[0].row())
}

/// Returns the module call that leads to a resource instance, if the module hasn't been downloaded.
pub(crate) fn find_unread_call(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    let stack = snapshot.stacks.get_lazy(row.stack)?;
    let address = snapshot.address(row);
    if stack.tree.as_ref()?.find(&address.module).is_some() {
        return None;
    }
    Some(snapshot.written_location(stack.module_call_location(address)?))
}

/// Locates a resource instance at its block, falling back to the call of its undownloaded module
/// and then to its state file. Returns `None` for an instance in another repository.
pub fn locate_claim(snapshot: &Snapshot, row: RowRef) -> Option<Location> {
    if row.stack.is_elsewhere() {
        return None;
    }
    snapshot
        .location(row)
        .or_else(|| find_unread_call(snapshot, row))
        .or_else(|| snapshot.state_location(row))
}

/// Finds the module call, Terragrunt unit or `backend` block where a stack should show the finding
/// for a resource instance. Returns `None` if the instance's own block is the better location.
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
    // Any other kind of finding needs no action from the module's caller.
    let needs_action =
        conflict.harm == Some(Harm::Overwrites) || duplicate.is_some_and(|it| it.is_tentative);
    if !needs_action || block.path.parent() == Some(&*stack.directory) {
        return None;
    }
    if conflict.parties().any(|party| party.stack != row.stack) {
        return calls.into_iter().next().filter(|call| *call != block);
    }
    // Within one stack, a call that leads to both resources isn't the cause of their conflict.
    let other = conflict
        .parties()
        .filter_map(|party| party.row())
        .find(|other| *other != row)?;
    let shared = list_calls(snapshot, other);
    calls
        .into_iter()
        .find(|call| !shared.contains(call) && *call != block)
}

/// Lists the Terragrunt unit and module calls that lead from a stack's directory to a resource
/// instance, outermost first.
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
