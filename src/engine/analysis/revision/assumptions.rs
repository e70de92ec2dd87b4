//! Gives a stack without a state the one that the older revision has written.
//!
//! ```hcl
//! # storage: the name was "logs". Neither stack has a stored state.
//! resource "aws_s3_bucket" "logs" { bucket = "audit-logs" }
//!
//! # app
//! data "aws_s3_bucket" "logs" { bucket = "logs" }
//! ```
//!
//! Without states, both blocks look new. With assumed states, `storage` replaces a bucket that
//! `app` has found.
//!
//! Planning all stacks with such a state would take too long. So an edited stack gets it if the
//! planner finds a difference, and then the users of its changed objects get theirs.
//!
//! The planner takes assumed rows like real ones, so no rule exists twice. The summary of a report
//! comes from the snapshot without them.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_claims::{ObjectKey, RowRef, User, empties_object, new_reads_of, rows_affected_by};
use gantrycd_identity::{Address, ResourceType};
use gantrycd_inputs::project::{AssumedRead, AssumedState, Assumptions, StackId, StackInput};
use gantrycd_plan::assumed::{
    ChangedValues, applied_configuration, apply_with_values, assume_applied, find_parameter_value,
};
use gantrycd_plan::{GivenValues, LazyStack, overlap_uses_of_row};
use rayon::prelude::*;

use super::OlderSnapshot;
use super::defaults::{find_confirmed_defaults, find_edited_values};
use super::searches::resolve_searches;
use crate::harm::uses::users_of;
use crate::model::TruncatedSearches;
use crate::revision::searches::ResolvedSearch;
use crate::snapshot::Snapshot;

/// The assumptions about all stacks, by today's id.
pub(super) struct AssumedStacks<'a> {
    older: &'a OlderSnapshot,
    pub all: BTreeMap<StackId, Assumptions>,
    /// The older values that each reader of a changed value has read.
    value_readers: BTreeMap<StackId, GivenValues>,
}

/// All that the change takes from the users of one stack.
struct ChangedObjects {
    owner: StackId,
    /// The objects that end, lose a name, or get another value.
    rows: Vec<RowRef>,
    values: ChangedValues,
}

impl ChangedObjects {
    fn list(older: &OlderSnapshot, planned: &Snapshot) -> Vec<Self> {
        older
            .revision
            .edited
            .par_iter()
            // An edit with an effect has given its stack an assumed state.
            .filter(|(id, _)| planned.stacks.lazy(**id).state.is_some())
            .map(|(&owner, old)| {
                let values = ChangedValues::find(old, older.current.stacks.lazy(owner));
                let mut rows = older.list_harmful_rows(planned, owner);
                if !values.parameters.is_empty() {
                    let passed = planned
                        .stacks
                        .lazy(owner)
                        .passed_values()
                        .found
                        .keys()
                        .map(|&row| RowRef { stack: owner, row });
                    rows.extend(
                        passed.filter(|row| values.parameters.contains_key(planned.address(*row))),
                    );
                }
                Self {
                    owner,
                    rows,
                    values,
                }
            })
            .collect()
    }
}

impl<'a> AssumedStacks<'a> {
    pub(super) fn for_edited_stacks(older: &'a OlderSnapshot) -> Self {
        let edited = older.revision.edited.par_iter();
        let all = edited.filter_map(|(&id, old)| {
            Some((
                id,
                older.assume_edited(Versions {
                    old,
                    new: older.current.stacks.lazy(id),
                })?,
            ))
        });
        Self {
            older,
            all: all.collect(),
            value_readers: BTreeMap::new(),
        }
    }

    /// Gives assumed states to the users of the changed objects. Without one, a user looks new, and
    /// has found no object. `planned` has the assumptions so far.
    pub(super) fn add_users(&mut self, planned: &Snapshot) {
        let older = self.older;
        if older
            .current
            .stacks
            .iter_lazy()
            .all(|it| it.state.is_some())
        {
            return;
        }
        let changed = ChangedObjects::list(older, planned);
        for objects in &changed {
            for user in objects
                .rows
                .iter()
                .flat_map(|row| list_users(planned, *row))
            {
                self.assume(user);
            }
            self.add_output_readers(objects);
            self.add_readers(planned, objects);
        }
        let lost = changed
            .iter()
            .flat_map(|it| &it.rows)
            .map(|row| (row.stack, planned.address(*row)))
            .collect();
        for search in resolve_searches(older, &lost) {
            self.add_search(search);
        }
        self.apply_value_readers();
    }

    fn add_search(&mut self, search: ResolvedSearch) {
        for owner in search.edited.into_iter().chain([search.owner]) {
            self.assume(owner);
        }
        self.add_read(search.reader, search.address, search.read);
        if let Some(state) = self.assume(search.owner) {
            for (address, id) in search.recorded_ids {
                state
                    .found_ids
                    .entry(address.clone())
                    .or_default()
                    .insert(id);
            }
        }
    }

    fn add_output_readers(&mut self, ChangedObjects { owner, values, .. }: &ChangedObjects) {
        let claims = &self.older.current.claims;
        for state in claims.facts(*owner).state.addresses() {
            for &reader in claims.states.readers(state) {
                if values
                    .output_names
                    .iter()
                    .any(|name| claims.facts(reader).may_use_output(state, name))
                    && let Some(given) = self.add_value_reader(reader)
                {
                    given
                        .outputs
                        .insert(state.clone(), (*owner, values.outputs.clone()));
                }
            }
        }
    }

    /// Registers the reader of a changed value, and returns the older values that it has read so far.
    /// Returns `None` if the reader needs no assumed state.
    fn add_value_reader(&mut self, id: StackId) -> Option<&mut GivenValues> {
        self.assume(id)?;
        Some(self.value_readers.entry(id).or_default())
    }

    fn apply_value_readers(&mut self) {
        let older = self.older;
        for (id, mut given) in std::mem::take(&mut self.value_readers) {
            self.add_parameters(id, &mut given);
            if let Some(Versions { old, .. }) = older.find_versions(id)
                && let Some(state) = self.assume(id)
            {
                state.applied = apply_with_values(old, given, &older.snapshot.registry);
            }
        }
    }

    /// Adds the older value of every parameter that a stack reads. One name can combine a changed
    /// value with unchanged ones.
    fn add_parameters(&mut self, reader: StackId, given: &mut GivenValues) {
        let OlderSnapshot {
            snapshot: base,
            current,
            revision,
            ..
        } = self.older;
        for read in &current.claims.facts(reader).new_reads {
            let resource_type = &read.address.resource_type;
            if read.block.data_source().is_none()
                || ResourceType::find(resource_type).passed_values.is_empty()
            {
                continue;
            }
            let key = read.id.clone().map(|id| ObjectKey {
                id,
                realm: None,
                resource_type: resource_type.clone(),
            });
            if let Some(key) = key
                && let [row] = base.claims.rows_with_object(&key)[..]
                && let Some(owner) = revision.successor(row.stack)
                && let Some(claim) = base.row(row).planned_claim()
                && let Some(value) =
                    find_parameter_value(base.stacks.lazy(row.stack), base.planned_address(row))
            {
                self.assume(owner);
                self.add_read(reader, &read.address, AssumedRead::by_name(claim));
                given.parameters.insert(read.address.clone(), value);
            }
        }
    }

    /// Records in their assumed states that data sources have found the changed objects by name.
    fn add_readers(&mut self, planned: &Snapshot, changed: &ChangedObjects) {
        for &row in &changed.rows {
            let Some(claim) = planned.row(row).recorded_claim() else {
                continue;
            };
            let address = planned.address(row);
            let key = ObjectKey::new(address, claim);
            for (reader, read) in new_reads_of(&self.older.current.claims, &key) {
                // No state has a row for an ephemeral resource.
                if reader.id == row.stack
                    || read.block.data_source().is_none()
                    || read.address.resource_type != key.resource_type
                {
                    continue;
                }
                self.add_read(reader.id, &read.address, AssumedRead::by_name(claim));
                if let Some(value) = changed.values.parameters.get(address)
                    && let Some(given) = self.add_value_reader(reader.id)
                {
                    given.parameters.insert(read.address.clone(), value.clone());
                }
            }
        }
    }

    fn add_read(&mut self, reader: StackId, address: &Address, read: AssumedRead) {
        if let Some(state) = self.assume(reader) {
            state.reads.insert(address.clone(), read);
        }
    }

    /// Returns the assumed state of a stack, and builds it at the first call. Returns `None` if the
    /// stack has a state, or if nothing can be assumed about it.
    fn assume(&mut self, id: StackId) -> Option<&mut AssumedState> {
        let older = self.older;
        let stacks = older.find_versions(id)?;
        if stacks.new.state.is_some() || !older.lacks_state(stacks) {
            return None;
        }
        let assumptions = self.all.entry(id).or_insert_with(|| older.assume(stacks));
        assumptions.state.as_mut()
    }
}

/// The other stacks for which the harm of a row's change depends on whether they are applied.
#[deny(clippy::wildcard_enum_match_arm)]
fn list_users(snapshot: &Snapshot, owner: RowRef) -> BTreeSet<StackId> {
    let stack = snapshot.stack(owner);
    let mut users = BTreeSet::new();
    for user in users_of(snapshot, owner) {
        users.extend(match user {
            User::Manager(row) | User::IgnoredManager(row) | User::Content(row, _) => {
                Some(row.stack)
            }
            User::Reader(reader) => reader.party.row().map(|row| row.stack),
            // A new object with the old id serves a new user, but not one that has data in the old
            // object.
            User::Argument(party, argument, confidence) => {
                let is_open = argument.is_new && !confidence.is_possible();
                (is_open && empties_object(&snapshot.claims, owner)).then_some(party.stack)
            }
            User::Search(_) | User::Mention(..) => None,
        });
    }
    for uses in [&stack.overlap_uses, &stack.ignored_overlap_uses] {
        for used in overlap_uses_of_row(uses, owner.row)
            .iter()
            .filter(|it| !it.is_new())
        {
            users.extend(rows_affected_by(&snapshot.claims, used).map(|row| row.stack));
        }
    }
    users.remove(&owner.stack);
    users
}

impl OlderSnapshot {
    /// Decides which state and which defaults to assume for an edited stack. Returns `None` if its
    /// plan needs no assumption.
    fn assume_edited(&self, stacks: Versions<&LazyStack>) -> Option<Assumptions> {
        let new = stacks.new;
        let used_defaults = find_confirmed_defaults(self, stacks);
        let mut state = None;
        if self.lacks_state(stacks) && self.has_effect(stacks) {
            let assumptions = self.assume(stacks);
            if new.state.is_none() {
                return Some(assumptions);
            }
            state = assumptions.state;
        }
        (state.is_some() || !used_defaults.is_empty()).then_some(Assumptions {
            state,
            used_defaults,
        })
    }

    fn assume(&self, stacks: Versions<&LazyStack>) -> Assumptions {
        let Versions { old, new } = stacks;
        let mut assumptions = assume_applied(stacks, &self.snapshot.registry);
        // A real state could confirm an edited default only by an object that depends on it.
        let edited = find_edited_values(old, new);
        if !edited.is_empty() && self.find_effect(stacks).lost.is_empty() {
            assumptions
                .used_defaults
                .retain(|name| !edited.contains(name));
        }
        if let Some(state) = &mut assumptions.state {
            state.collided = self.find_collided_resources(old.force());
            state.copy = new.real_state().cloned();
        }
        assumptions
    }

    /// Whether the next apply changes something that only the older revision shows.
    fn has_effect(&self, stacks: Versions<&LazyStack>) -> bool {
        let Versions { old, new } = stacks;
        let registry = &self.snapshot.registry;
        if new.state.is_some() {
            let applied = applied_configuration(old, registry);
            let is_unrecorded = |address: &Address| !applied.recorded.contains(address);
            return applied.rows.keys().any(is_unrecorded)
                && self.find_effect(stacks).lost.iter().any(is_unrecorded);
        }
        let effect = self.find_effect(stacks);
        let facts = self.current.claims.facts(new.id);
        let mut outputs = self.snapshot.claims.facts(old.id).outputs.planned();
        let is_read = facts.state.addresses().any(|state| {
            self.current
                .claim_indexes()
                .any(|it| !it.states.readers(state).is_empty())
        });
        !effect.lost.is_empty()
            || effect.forgets_objects
            || outputs.any(|name| facts.outputs.will_lack(name))
            || effect.changes_outputs && (is_read || effect.has_parameters)
    }

    /// The rows of an edited stack whose users may lose something because of the change.
    pub(super) fn list_harmful_rows(&self, planned: &Snapshot, id: StackId) -> Vec<RowRef> {
        let old = &self.revision.edited[&id];
        let new = planned.stacks.lazy(id);
        if new.state.is_none() || new.plan.is_none() && old.has_same_changes(new) {
            return Vec::new();
        }
        let mut rows: Vec<_> = new.force().losing_rows().collect();

        if new.plan.is_none() && old.has_same_state(new) {
            let earlier: BTreeSet<_> = old.force().losing_rows().collect();
            rows.retain(|row| !earlier.contains(row));
        }
        rows.into_iter()
            .map(|row| RowRef { stack: id, row })
            .collect()
    }

    /// The older and the current version of a stack. A new stack has none.
    pub(super) fn find_versions(&self, id: StackId) -> Option<Versions<&LazyStack>> {
        let mut successors = self.revision.successors.iter();
        let old = if self.diff.stacks.contains(&id) {
            *successors.find(|(_, new)| **new == Some(id))?.0
        } else {
            id
        };
        Some(Versions {
            old: self.snapshot.stacks.get_lazy(old)?,
            new: self.current.stacks.get_lazy(id)?,
        })
    }

    /// Whether no state shows the apply of the older version, and both versions write the same
    /// state.
    pub(super) fn lacks_state(&self, stacks: Versions<&LazyStack>) -> bool {
        let Versions { old, new } = stacks;
        let may_lack_rows = |stack: &StackInput| {
            let is_unknown = stack.state.is_none() && !stack.is_never_applied();
            let base = self.revision.bases.find(&stack.directory);
            let arrival = base.and_then(|base| base.arrived_at.filter(|_| base.extends_old_states));
            (is_unknown || arrival.is_some_and(|time| stack.has_copy_older_than(time)))
                && stack.unreadable.is_empty()
                && stack.completeness.is_deployed()
                && stack.completeness.is_root_module()
        };
        let has_one_state = || match [old, new].map(|stack| stack.find_state_address()) {
            [None, None] => old.id == new.id && old.backend == new.backend,
            [Some(before), Some(after)] => {
                // Stacks with their own `workspace_key_prefix` share only the unused `default`.
                let pattern = |id| &self.current.claims.facts(id).state.workspace_pattern;
                let mut writers = self.current.claims.states.owners(&after).iter();
                before == after
                    && writers.all(|id| *id == new.id || pattern(*id) != pattern(new.id))
            }
            _ => false,
        };
        may_lack_rows(old) && may_lack_rows(new) && has_one_state()
    }

    /// The limits that hide objects of the older revision, or the users of a deleted stack.
    pub(super) fn find_truncated_searches(&self) -> TruncatedSearches {
        let mut truncated = TruncatedSearches::default();
        for (&id, old) in &self.revision.edited {
            if self.lacks_state(Versions {
                old,
                new: self.current.stacks.lazy(id),
            }) {
                let limits = [&old.force().exceeded_limits(), &old.argument_ids().limits];
                let limits = limits.into_iter().flat_map(|it| it.keys());
                for limit in limits.filter(|limit| limit.hides_values()) {
                    truncated.add_without_location(id, *limit);
                }
            }
        }
        truncated.add_users(&self.current, &self.revision.deleted_stacks().collect());
        truncated
    }
}
