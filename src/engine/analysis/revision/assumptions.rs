//! Gives stacks that lack state an *assumed state*: the one that applying the base revision would
//! have written.
//!
//! ```hcl
//! # storage: the bucket is renamed from "logs". Neither stack has cached state.
//! resource "aws_s3_bucket" "logs" { bucket = "audit-logs" }
//!
//! # app
//! data "aws_s3_bucket" "logs" { bucket = "logs" }
//! ```
//!
//! Without state, both blocks look new. With assumed state, it becomes clear that `storage`
//! replaces a bucket that `app` reads.
//!
//! Planning every stack this way would take too long, so it happens in two passes. An edited stack
//! receives an assumed state if the edit removes something or changes a value that other stacks may
//! read. The consumers of the affected objects then receive theirs.
//!
//! The planner treats an assumed [row](gantrycd_identity::StateRow) like a real one, so no rule has
//! to be implemented twice. A report's summary is still computed from the snapshot without
//! assumptions.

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

/// Collects the assumptions about each stack, keyed by its ID in the current workspace.
pub(super) struct AssumedStacks<'a> {
    older: &'a OlderSnapshot,
    pub all: BTreeMap<StackId, Assumptions>,
    /// For each stack that reads a changed output or parameter, the values it would have read in
    /// the base revision.
    value_readers: BTreeMap<StackId, GivenValues>,
}

/// The objects and exported values in one edited stack whose changes may affect its consumers.
struct ChangedObjects {
    owner: StackId,
    /// The resource instances that are removed, give up a name, or are parameters whose value
    /// changes.
    rows: Vec<RowRef>,
    values: ChangedValues,
}

impl ChangedObjects {
    fn list(older: &OlderSnapshot, planned: &Snapshot) -> Vec<Self> {
        older
            .revision
            .edited
            .par_iter()
            // If the edit has any effect, the stack has either real or assumed state by this point.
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

    /// Assumes a state for each consumer of a changed object. Otherwise the consumer would look
    /// like a new stack that has never read the object.
    ///
    /// `planned` is the snapshot that was planned with the assumptions about the edited stacks.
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

    /// Registers a stack as a consumer of a changed value, and returns the base revision's values
    /// collected for it so far. Returns `None` if no state can or needs to be assumed for the
    /// stack.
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

    /// Adds the base revision's value of each parameter that `reader` looks up, such as an
    /// `aws_ssm_parameter`. Unchanged parameters are needed too, because one resource name may be
    /// built from both changed and unchanged values.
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

    /// Finds the data sources that look up a changed object by name, and records in their stacks'
    /// assumed state that they found it.
    fn add_readers(&mut self, planned: &Snapshot, changed: &ChangedObjects) {
        for &row in &changed.rows {
            let Some(claim) = planned.row(row).recorded_claim() else {
                continue;
            };
            let address = planned.address(row);
            let key = ObjectKey::new(address, claim);
            for (reader, read) in new_reads_of(&self.older.current.claims, &key) {
                // Only data sources matter here, since ephemeral resources are never stored in
                // state.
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

    /// Returns a stack's assumed state, building it on first use. Returns `None` if the stack has
    /// real state, or if nothing can be assumed about it.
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

/// Lists the other stacks for which the impact of changing `owner` depends on whether they have
/// already been applied.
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
            // Recreating the object with the same ID is fine for a consumer that hasn't been
            // applied yet, but not for one that already keeps data in the old object.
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
    /// Decides which state and which variable defaults to assume for an edited stack. Returns
    /// `None` if it can be planned without assumptions.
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
        // Only trust an edited default if the edit removes something. Real state couldn't confirm a
        // default either, unless an object depends on it.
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

    /// Whether the stack's next apply has an effect that can only be detected by assuming that the
    /// base revision was applied.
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

    /// Lists the resource instances in edited stack `id` whose next apply takes something away from
    /// consumers, such as the object or its name. If both revisions are predicted from the same
    /// state, losses that were already pending in the base revision are left out.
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

    /// Returns the base and current versions of the stack whose current ID is `id`, or `None` if
    /// the stack is new.
    pub(super) fn find_versions(&self, id: StackId) -> Option<Versions<&LazyStack>> {
        let old = if self.diff.stacks.contains(&id) {
            self.revision.predecessor(id)?
        } else {
            id
        };
        Some(Versions {
            old: self.snapshot.stacks.get_lazy(old)?,
            new: self.current.stacks.get_lazy(id)?,
        })
    }

    /// Whether the stack qualifies for an assumed state: its real state is missing or may predate
    /// the base revision, and both versions of the stack use the same state address.
    pub(super) fn lacks_state(&self, stacks: Versions<&LazyStack>) -> bool {
        let Versions { old, new } = stacks;
        let may_lack_rows = |stack: &StackInput| {
            let is_unknown = stack.state.is_none() && !stack.is_never_applied();
            let base = self.revision.bases.find(&stack.directory);
            let arrival = base.and_then(|base| base.arrived_at);
            (is_unknown || arrival.is_some_and(|time| stack.has_cached_state_older_than(time)))
                && stack.completeness.is_deployed()
                && stack.completeness.is_root_module()
        };
        let has_one_state = || match [old, new].map(|stack| stack.find_state_address()) {
            [None, None] => old.id == new.id && old.backend == new.backend,
            [Some(before), Some(after)] => {
                // Stacks with different `workspace_key_prefix` values only share the state of the
                // unused `default` workspace, so they aren't competing for this state.
                let pattern = |id| &self.current.claims.facts(id).state.workspace_pattern;
                let mut writers = self.current.claims.states.owners(&after).iter();
                before == after
                    && writers.all(|id| *id == new.id || pattern(*id) != pattern(new.id))
            }
            _ => false,
        };
        may_lack_rows(old) && may_lack_rows(new) && has_one_state()
    }

    /// Collects the exceeded limits that may have hidden objects in the base revision, or the
    /// consumers of a deleted stack.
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
