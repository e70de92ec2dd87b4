//! Finds the consumers that an edit has already broken because it was applied before being merged.
//!
//! ```hcl
//! # events: the topic was renamed from "orders", and the new one is already in the state.
//! resource "aws_sns_topic" "orders" { name = "orders-v2" }
//!
//! # billing
//! data "aws_sns_topic" "orders" { name = "orders" }
//! ```
//!
//! The plan for `events` is empty, but the next plan for `billing` fails. Assuming that `events` is
//! still at the base revision wouldn't work here, because that would also blame the edit for
//! consumers that have caught up since. Instead, each submodule looks for one kind of consumer that
//! still relies on the old version.

mod ended_keys;
mod new_values;
mod old_ids;
mod other_managers;
mod searches;

use gantrycd_base::versions::Versions;
use gantrycd_identity::Address;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::{find_change_sources, find_root_cause, locate_replacing_argument};
use gantrycd_plan::{Action, LazyStack, OverlapUse};

use super::OlderSnapshot;
use super::affected::{Affected, ObjectChange};
use crate::snapshot::Snapshot;

/// Adds the consumers that a stack's applied edit has broken, besides those of its ended names.
pub(super) fn add_applied_breaks(
    older: &OlderSnapshot,
    reviewed: &Snapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let Versions { old, new } = stacks;
    let is_ended = |it: &OverlapUse| {
        it.action == Action::Create && is_lost(older, stacks, old.force().address(it.row))
    };
    ended_keys::add_users_of_keys(older, (old, new.id, ObjectChange::Gone), is_ended, found);
    other_managers::add_other_managers(older, stacks, found);
    new_values::add_applied_outputs(reviewed, stacks, found);
    if searches::has_applied_tags(stacks) {
        searches::add_searches(older, stacks, found);
        searches::add_second_matches(older, stacks, found);
    }
    old_ids::add_readers_of_old_ids(older, stacks, found);
}

/// Adds the consumers of a deleted stack that don't refer to it by name. As after an apply, there
/// is no plan to reveal them.
pub(super) fn add_abandoned_users(older: &OlderSnapshot, old: &LazyStack, found: &mut Affected) {
    let owner = (old, old.id, ObjectChange::StackDeleted);
    ended_keys::add_users_of_keys(older, owner, OverlapUse::stays, found);
    searches::add_abandoned_searches(&older.current, old, found);
}

/// Whether the edit removes a resource's object, or makes it give up a name or an overlap key (such
/// as a bucket's only policy). Being absent from the state doesn't prove this, since a `removed`
/// block can forget an object without destroying it.
fn is_lost(older: &OlderSnapshot, stacks: Versions<&LazyStack>, address: &Address) -> bool {
    older.find_effect(stacks).lost.contains(address)
}

/// Locates the edits that may have removed the object at `address`, using the plan that the
/// stack would have had before it was applied.
pub(super) fn locate_causes(older: &OlderSnapshot, owner: StackId, address: &str) -> Vec<Location> {
    let effect = older.find_effect(Versions {
        old: &older.revision.edited[&owner],
        new: older.current.stacks.lazy(owner),
    });
    let (Some(plan), Some(address)) = (effect.plan, Address::parse(address)) else {
        return Vec::new();
    };
    let Some(row) = plan
        .losing_rows()
        .find(|row| *plan.address(*row) == address)
    else {
        return Vec::new();
    };
    let root_cause = find_root_cause(&plan, row);
    let sources = find_change_sources(&plan, root_cause, &|path| older.current.file(path).cloned());
    let block = plan
        .rows
        .resource_id(root_cause)
        .map(|id| plan.resource(id).base().header_location());
    sources
        .iter()
        .map(|source| source.location.clone())
        .chain(locate_replacing_argument(&plan, root_cause))
        .chain(block)
        .collect()
}
