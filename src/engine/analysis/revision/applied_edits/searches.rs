//! Finds the data source lookups ("searches") that are broken by an edit which was applied before
//! being merged.
//!
//! ```hcl
//! # This lookup fails unless exactly one VPC has the tag.
//! data "aws_vpc" "main" {
//!   tags = { Name = "shop" }
//! }
//! ```
//!
//! An edit in another stack breaks this lookup if it deletes the VPC, changes its tag, or adds the
//! same tag to a second VPC. Once that stack has been applied, its plan is empty, so we compare its
//! state and its current configuration with the base revision instead.

use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_claims::AffectedConsumer;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::{ObjectProperties, WrittenObject, WrittenSearch};
use gantrycd_plan::{LazyStack, PlaceMatch};

use super::is_lost;
use crate::revision::OlderSnapshot;
use crate::revision::affected::ObjectChange::{Gone, SecondMatch, StackDeleted};
use crate::revision::affected::{Affected, to_affected_consumer};
use crate::revision::searches::{list_candidates, list_changed_objects, list_searches};
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

/// Whether the state already reflects an edit that affects lookups. That is the case if
/// reapplying the base revision would add, remove or retag an object that applying the current
/// configuration wouldn't.
pub(super) fn has_applied_tags(stacks: Versions<&LazyStack>) -> bool {
    let undone = stacks.old.search_changes();
    let pending = stacks.new.search_changes();
    let gained: BTreeSet<_> = pending
        .gained
        .found
        .iter()
        .map(|it| &it.block.address)
        .collect();
    undone
        .gained
        .found
        .iter()
        .any(|it| !gained.contains(&it.block.address))
        || undone
            .leaving
            .found
            .iter()
            .any(|row| pending.leaving.found.binary_search(row).is_err())
}

/// Adds the lookups that matched one of this stack's objects in the base revision, but no
/// longer match anything in its state or in the current configuration.
pub(super) fn add_searches(
    older: &OlderSnapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let records = stacks.new.temporary_records();
    for object in list_changed_objects(stacks.old, stacks.new) {
        let rows: Vec<_> = records
            .unpack_all()
            .iter()
            .map(|record| &record.row)
            .filter(|it| it.address.resource_type == object.address.resource_type)
            .collect();
        let is_same = |it: &WrittenObject| it.address == object.address;
        for (reader, search) in list_searches_for(&older.current, stacks.new.id, object) {
            if !rows
                .iter()
                .any(|it| search.may_match(&ObjectProperties::recorded(it)))
                && list_reachable(&older.current, reader, search).is_empty()
                && (stacks.new.written_objects().iter().any(is_same)
                    || is_lost(older, stacks, &object.address))
            {
                let reader = to_reader(reader, search);
                found.add(stacks.new.id, Gone, &object.address, reader);
            }
        }
    }
}

/// Adds the lookups that only match objects of the deleted stack `old`.
pub(super) fn add_abandoned_searches(current: &Snapshot, old: &LazyStack, found: &mut Affected) {
    for object in old.written_objects() {
        for (reader, search) in list_searches_for(current, old.id, object) {
            if list_reachable(current, reader, search).is_empty() {
                let reader = to_reader(reader, search);
                found.add(old.id, StackDeleted, &object.address, reader);
            }
        }
    }
}

/// Adds the lookups that require exactly one result and had one in the base revision, but that
/// the applied edit has given a second match.
pub(super) fn add_second_matches(
    older: &OlderSnapshot,
    stacks: Versions<&LazyStack>,
    found: &mut Affected,
) {
    let records = stacks.new.temporary_records();
    for object in list_changed_objects(stacks.new, stacks.old) {
        let record = records
            .unpack_all()
            .iter()
            .find(|it| it.row.address == object.address);
        for (reader, search) in list_searches_for(&older.current, stacks.new.id, object) {
            // If the edit hasn't been applied yet, the stack's plan already reveals the second
            // match.
            let is_applied =
                record.is_some_and(|it| search.matches(&ObjectProperties::recorded(&it.row)));
            if search.needs_one
                && is_applied
                && let [(owner, first)] = list_reachable(&older.snapshot, reader, search)[..]
                && (owner != stacks.old.id || first.address != object.address)
                && list_reachable(&older.current, reader, search)
                    .iter()
                    .filter(|(_, it)| search.finds(it) && it.place.scope == object.place.scope)
                    .count()
                    > 1
            {
                let reader = to_reader(reader, search);
                found.add(stacks.new.id, SecondMatch, &object.address, reader);
            }
        }
    }
}

/// Lists the lookups in other stacks that match `object` and run in its account and region,
/// each with the stack that contains it.
pub(super) fn list_searches_for<'a>(
    snapshot: &'a Snapshot,
    owner: StackId,
    object: &WrittenObject,
) -> Vec<(&'a LazyStack, &'a WrittenSearch)> {
    let types = BTreeSet::from([object.object_type]);
    let searches = list_searches(snapshot, &types).filter(|(reader, search)| {
        reader.id != owner
            && search.finds(object)
            && search.place.compare(object.place) == PlaceMatch::Same
    });
    searches.collect()
}

/// Lists the objects that a lookup in stack `reader` may match, leaving out those that seem to
/// belong to a different account or environment.
fn list_reachable<'a>(
    snapshot: &'a Snapshot,
    reader: &LazyStack,
    search: &WrittenSearch,
) -> Vec<(StackId, &'a WrittenObject)> {
    let mut candidates = list_candidates(snapshot, search);
    candidates.retain(|(owner, it)| {
        search.place.compare(it.place) == PlaceMatch::Same
            || may_share_scope(reader, snapshot.stacks.lazy(*owner), it.object_type)
    });
    candidates
}

fn to_reader(reader: &LazyStack, search: &WrittenSearch) -> AffectedConsumer {
    let (block, location) = (search.address.to_string(), search.location.clone());
    AffectedConsumer {
        is_read: true,
        ..to_affected_consumer(reader.id, block, location)
    }
}
