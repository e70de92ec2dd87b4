//! Finds the data sources that read a resource or the state of another stack.

use std::collections::{BTreeMap, BTreeSet};

use crate::identity::Identity;
use crate::plan::{IdentityAfter, Stack, Stacks};
use crate::project::StackId;

use super::entries::{claimed_identities, entry_key, object_hash, object_key, reader_stacks};
use super::table::ClaimRole;
use super::{ClaimIndex, RowOrStack, RowRef, Timing, is_same_state};

/// A data source reads an object that another stack manages, or the state of that stack.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StackDependency {
    /// The data source.
    pub reader: RowRef,
    /// The resource, or the whole stack if its state is read.
    pub owner: RowOrStack,
    pub timing: Timing,
}

impl StackDependency {
    /// The name of its kind in JSON output.
    pub fn kind(&self) -> &'static str {
        match self.owner.row() {
            Some(_) => "inferred",
            None => "remote-state",
        }
    }
}

impl ClaimIndex {
    /// All dependencies, sorted by reader.
    pub(in super::super) fn dependencies(&self) -> impl Iterator<Item = &StackDependency> {
        self.dependencies.values().flat_map(|it| &**it)
    }

    /// The dependencies of one stack, sorted by reader.
    pub(in super::super) fn dependencies_of(&self, stack: StackId) -> &[StackDependency] {
        self.dependencies.get(&stack).map_or(&[], |it| it)
    }

    /// The dependencies on one resource.
    pub(in super::super) fn dependencies_on(
        &self,
        stacks: &Stacks,
        owner: RowRef,
    ) -> Vec<StackDependency> {
        let resource_type = &stacks[owner.stack].address(owner.row).resource_type;
        let claims = claimed_identities(&stacks[owner.stack].rows[owner.row]);
        let keys = claims.map(|identity| object_hash(object_key(identity, resource_type)));
        let readers = keys.flat_map(|hash| reader_stacks(self.entries.with_hash(hash)));
        // Removes repeated stacks, and sorts them.
        let readers: BTreeSet<StackId> = readers.collect();
        let dependencies = readers.into_iter().flat_map(|it| self.dependencies_of(it));
        dependencies
            .filter(|dependency| dependency.owner.row() == Some(owner))
            .copied()
            .collect()
    }

    /// Recomputes the recorded and planned dependencies of one stack.
    pub(super) fn update_dependencies(&mut self, stacks: &Stacks, reader: StackId) {
        let mut found: BTreeMap<(String, StackId, Option<String>), StackDependency> =
            BTreeMap::new();
        let address = |row: RowRef| stacks[row.stack].address(row.row).to_string();
        let rows = (0..stacks[reader].rows.len()).map(|row| RowRef { stack: reader, row });
        let inferred = rows.flat_map(|row| self.find_owners(stacks, row));
        for dependency in inferred.chain(self.state_owners.dependencies(stacks, reader)) {
            let owner = dependency.owner;
            let addresses = (
                address(dependency.reader),
                owner.stack,
                owner.row().map(address),
            );
            // A deposed and a current object at one address are one owner.
            let known = found.entry(addresses).or_insert(dependency);
            known.timing = known.timing.or(dependency.timing);
        }
        if found.is_empty() {
            self.dependencies.remove(&reader);
        } else {
            _ = self
                .dependencies
                .insert(reader, found.into_values().collect())
        }
    }

    /// The dependencies of one data source: for each owner, a recorded one, a planned one, or both.
    fn find_owners(&self, stacks: &Stacks, reader: RowRef) -> Vec<StackDependency> {
        let stack = &stacks[reader.stack];
        let row = &stack.rows[reader.row];
        let resource_type = &stack.address(reader.row).resource_type;
        let claimed = |identity: &Identity| {
            let wanted = object_key(identity, resource_type);
            let entries = self.entries.with_hash(object_hash(wanted)).iter();
            let same = entries.filter(|entry| entry_key(stacks, entry) == Some(wanted));
            let others =
                same.filter(|entry| !is_same_state(stacks, entry.row_ref().stack, reader.stack));
            others
                .map(|entry| (entry.row_ref().into(), entry.role()))
                .collect::<Vec<_>>()
        };
        let mut dependencies = Vec::new();
        for (owner, role) in row.lookup.as_deref().map(claimed).unwrap_or_default() {
            let is_planned = match role {
                ClaimRole::Claims => matches!(row.change.identity_after, IdentityAfter::Unchanged),
                ClaimRole::ClaimsUntilApply => false,
                // After the next apply, the data source reads the owner's new tags.
                ClaimRole::ChangesIdentity => {
                    matches!(row.change.identity_after, IdentityAfter::Unchanged)
                        && records_tags(stack, reader)
                }
                ClaimRole::ClaimsAfterApply | ClaimRole::Reads | ClaimRole::ReadsAfterApply => {
                    continue;
                }
            };
            let timing = Timing::new(true, is_planned);
            dependencies.push(StackDependency {
                reader,
                owner,
                timing,
            });
        }
        for (owner, role) in row.planned_lookup().map(claimed).unwrap_or_default() {
            if matches!(role, ClaimRole::ClaimsAfterApply | ClaimRole::Claims) {
                let timing = Timing::AfterApply;
                dependencies.push(StackDependency {
                    reader,
                    owner,
                    timing,
                });
            }
        }
        dependencies
    }
}

/// Whether the state records the tags of the object that a data source read. Also true if an
/// inventory states the identity of the row.
fn records_tags(stack: &Stack, reader: RowRef) -> bool {
    let record = stack.record(reader.row);
    record.is_some_and(|record| {
        record.row.attributes.tags.is_some() || record.inventory_verdict.is_some()
    })
}
