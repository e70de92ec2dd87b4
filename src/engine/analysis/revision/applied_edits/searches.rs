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

use gantrycd_claims::AffectedConsumer;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::{ObjectProperties, WrittenObject, WrittenSearch};
use gantrycd_plan::{LazyStack, PlaceMatch};

use crate::revision::searches::{list_candidates, list_changed_objects, list_searches};
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit, to_affected_consumer};
use crate::scopes::may_share_scope;
use crate::snapshot::Snapshot;

impl<'a> StackEdit<'a> {
    /// Whether the state already reflects an edit that affects lookups. That is the case if
    /// reapplying the base revision would add, remove or retag an object that applying the current
    /// configuration wouldn't.
    pub(crate) fn has_applied_tags(&self) -> bool {
        let undone = self.old.search_changes();
        let pending = self.new.search_changes();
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
    pub(crate) fn add_searches(&self, found: &mut ConsumersByAddress) {
        let records = self.new.temporary_records();
        for object in list_changed_objects(self.old, self.new) {
            let rows: Vec<_> = records
                .unpack_all()
                .iter()
                .map(|record| &record.row)
                .filter(|it| it.address.resource_type == object.address.resource_type)
                .collect();
            for (reader, search) in self.list_searches_for(object) {
                if !rows
                    .iter()
                    .any(|it| search.may_match(&ObjectProperties::recorded(it)))
                    && list_reachable(self.current, reader, search).is_empty()
                    && (self
                        .new
                        .written_objects()
                        .iter()
                        .any(|it| it.address == object.address)
                        || self.is_lost(&object.address))
                {
                    add_reader(found, object, reader, search);
                }
            }
        }
    }

    /// Adds the lookups that require exactly one result and had one in the base revision, but that
    /// the applied edit has given a second match.
    pub(crate) fn add_second_matches(&self, found: &mut ConsumersByAddress) {
        let records = self.new.temporary_records();
        for object in list_changed_objects(self.new, self.old) {
            let record = records
                .unpack_all()
                .iter()
                .find(|it| it.row.address == object.address);
            for (reader, search) in self.list_searches_for(object) {
                // If the edit hasn't been applied yet, the stack's plan already reveals the second
                // match.
                let is_applied =
                    record.is_some_and(|it| search.matches(&ObjectProperties::recorded(&it.row)));
                if search.needs_one
                    && is_applied
                    && let [(owner, first)] =
                        list_reachable(&self.older.snapshot, reader, search)[..]
                    && (owner != self.old.id || first.address != object.address)
                    && list_reachable(self.current, reader, search)
                        .iter()
                        .filter(|(_, it)| search.finds(it) && it.place.scope == object.place.scope)
                        .count()
                        > 1
                {
                    add_reader(found, object, reader, search);
                }
            }
        }
    }

    /// Lists the lookups in other stacks that match `object` and run in its account and region,
    /// each with the stack that contains it.
    pub(crate) fn list_searches_for(
        &self,
        object: &WrittenObject,
    ) -> Vec<(&'a LazyStack, &'a WrittenSearch)> {
        let types = BTreeSet::from([object.object_type]);
        self.current
            .stacks
            .iter_lazy()
            .filter(|reader| reader.id != self.new.id)
            .flat_map(|reader| {
                list_searches(reader, &types)
                    .iter()
                    .map(move |search| (&**reader, search))
            })
            .filter(|(_, search)| {
                search.finds(object) && search.place.compare(object.place) == PlaceMatch::Same
            })
            .collect()
    }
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

fn add_reader(
    found: &mut ConsumersByAddress,
    object: &WrittenObject,
    reader: &LazyStack,
    search: &WrittenSearch,
) {
    let consumer = to_affected_consumer(
        reader.id,
        search.address.to_string(),
        search.location.clone(),
    );
    found
        .entry((&object.address).into())
        .or_default()
        .push(AffectedConsumer {
            is_read: true,
            ..consumer
        });
}
