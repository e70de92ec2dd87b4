//! Summarizes a planned stack as [`StackFacts`]: everything needed to compare it with other stacks.
//!
//! The facts might say that the stack manages the bucket `acme-logs`, that its next apply destroys
//! the bucket, and that it reads the output `vpc_id` from another state. *Recorded* means in the
//! state, and *planned* means after the next apply. Objects are matched by type, ID and *realm*, an
//! optional tag value that tells apart objects with equal IDs.
//!
//! Facts contain no source spans, so most edits leave them unchanged and the cross-stack index
//! needs no update. Checks go back to the stack itself for locations, wording and fixes.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Address, IdOrigin, Identity, Mode, Realm};
use gantrycd_inputs::project::{RowId, StackId, StackState, StateAddress, StateIdentity};
use gantrycd_plan::uses::StackIds;
use gantrycd_plan::{
    Action, IdentityAfter, LookupName, NewName, NewRead, OnConflict, OverlapUse, PossibleRead,
    RowServers, Stack, StackOutputs, Successors, Uncertainty,
};
use serde::{Deserialize, Serialize};

use crate::index::output_uses::{OutputUse, output_uses, possible_reads};
use crate::index::packed_uses::PackedUses;
use crate::index::search_results::SearchFacts;
use crate::index::short_ids::ShortIds;
use crate::index::types::{TypeKeys, list_types};
use crate::model::{HarmUncertainty, ObjectKey, Timing};

/// What one stack manages, reads and changes. Source spans are left out, so that most edits produce
/// equal facts.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StackFacts {
    pub id: StackId,
    /// Identifies the state that the stack writes.
    pub state: StateIdentity,
    /// Whether the stack's state exists but is empty, as it is after `destroy`.
    pub has_empty_state: bool,
    pub(crate) objects: PackedUses,
    /// The slots, lists and parents through which the stack's resources can conflict with different
    /// resources in other stacks, sorted by row.
    pub overlap_uses: Arc<[OverlapUse]>,
    /// The objects that the stack keeps managing, but whose resources have an ignore comment.
    pub(crate) ignored_objects: PackedUses,
    /// The objects that the stack probably manages, although it may never be deployed, or unknown
    /// tags may set a realm.
    pub(crate) tentative_objects: PackedUses,
    /// The overlap uses of resources with an ignore comment. See [`Stack::ignored_overlap_uses`].
    pub(crate) ignored_overlap_uses: Arc<[OverlapUse]>,
    /// The unique names of new resources that are fully known apart from their scope.
    pub(crate) unscoped_names: Box<[NewName]>,
    /// Whether the stack may never be deployed.
    pub(crate) is_tentative: bool,
    pub(crate) types: TypeKeys,
    pub ids: StackIds,
    pub(crate) searches: SearchFacts,
    pub(crate) short_ids: ShortIds,
    pub(crate) successors: Successors,
    pub(crate) servers: RowServers,
    pub new_reads: Box<[NewRead]>,
    pub(crate) state_reads: Box<[StateRead]>,
    /// For a Terragrunt unit, the other units that it declares as dependencies.
    pub(crate) declared_dependencies: Box<[StateAddress]>,
    pub outputs: StackOutputs,
    pub(crate) output_uses: Box<[OutputUse]>,
    pub(crate) possible_reads: Box<[PossibleRead]>,
}

/// Records that a resource instance manages or reads an object.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct ObjectUse {
    pub(crate) row: RowId,
    pub(crate) address: Address,
    pub(crate) id: ArcStr,
    pub(crate) realm: Option<Realm>,
    pub(crate) timing: Timing,
    pub(crate) role: UseRole,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum UseRole {
    Manager(Manager),
    Reader(ObjectReader),
}

/// A resource that manages an object, or that will create or import it in the next apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Manager {
    /// What the next apply does to this particular object. If a replacement changes the identity,
    /// the action on the new object is `Create`.
    pub(crate) action: Action,
    pub(crate) on_conflict: Option<OnConflict>,
    pub(crate) presence: StatePresence,
    /// Whether the ID came from the provider's own attributes, rather than from an identity tag or
    /// an inventory.
    pub(crate) has_provider_id: bool,
    /// Whether the stack still needs the object after its next apply.
    pub(crate) needs_object: bool,
    /// Whether the next apply switches the resource to a different, known identity.
    pub(crate) changes_identity: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum StatePresence {
    Current,
    Deposed,
    /// The resource instance isn't in the state yet.
    New,
}

/// A data source that reads an object.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ObjectReader {
    /// Whether the data source stores the object's tags, in which case its identity changes along
    /// with them.
    pub(crate) records_tags: bool,
    /// The name or ID that the data source uses to look up the object after its next apply.
    pub(crate) name: Option<Arc<LookupName>>,
}

/// Records that a data source reads another stack's state.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StateRead {
    pub(crate) row: RowId,
    pub(crate) address: Address,
    pub(crate) state: StateAddress,
    pub(crate) timing: Timing,
}

impl StackFacts {
    pub fn new(stack: &Stack) -> Self {
        let mut objects = Vec::with_capacity(stack.rows.len());
        let mut ignored = Vec::new();
        let mut tentative = Vec::new();
        for row in stack.rows.indices() {
            let resolved = &stack.rows[row];
            let to_use =
                |identity, is_recorded| new_planned_manager_use(stack, row, identity, is_recorded);
            let has_record = stack.record(row).is_some();
            ignored.extend(
                resolved
                    .kept_ignored_claim()
                    .map(|it| to_use(it, has_record)),
            );
            // If the row has an object already, this claim is on the one that replaces it.
            tentative.extend(resolved.possible_claim().map(|it| to_use(it, false)));
            add_object_uses(stack, row, &mut objects);
        }
        Self {
            id: stack.id,
            state: StateIdentity::new(stack, stack.state_address.clone()),
            has_empty_state: has_empty_state(stack),
            objects: PackedUses::new(&objects),
            overlap_uses: stack.overlap_uses.clone(),
            ignored_objects: PackedUses::new(&ignored),
            tentative_objects: PackedUses::new(&tentative),
            ignored_overlap_uses: stack.ignored_overlap_uses.clone(),
            unscoped_names: (stack.new_names.iter().chain(&stack.tentative_names))
                .filter(|it| it.lacks_only_scope && it.missing_scope.is_some())
                .cloned()
                .collect(),
            is_tentative: stack.completeness.is_tentative(),
            types: list_types(stack),
            ids: StackIds::new(stack),
            searches: SearchFacts::new(stack),
            short_ids: ShortIds::new(stack),
            successors: stack.successors.clone(),
            servers: stack.servers.clone(),
            new_reads: stack.new_reads.clone(),
            state_reads: state_reads(stack).collect(),
            declared_dependencies: declared_dependencies(stack).collect(),
            outputs: stack.outputs.clone(),
            output_uses: output_uses(stack),
            possible_reads: possible_reads(stack),
        }
    }

    /// Returns the lists of objects that are entered in the index: regular, ignored and tentative.
    pub(crate) fn indexed_objects(&self) -> [&PackedUses; 3] {
        [
            &self.objects,
            &self.ignored_objects,
            &self.tentative_objects,
        ]
    }

    /// Returns the lists of objects that are enough for a note: regular and tentative.
    pub(crate) fn likely_objects(&self) -> impl Iterator<Item = &PackedUses> {
        [&self.objects, &self.tentative_objects].into_iter()
    }

    pub(crate) fn uses_of_row(&self, row: RowId) -> &[ObjectUse] {
        self.objects.of_row(row)
    }

    /// Whether two versions of a stack write the same state and use the same API servers. If not,
    /// all of the stack's uses must be treated as changed.
    pub(crate) fn has_same_state_and_servers(&self, other: &Self) -> bool {
        self.state == other.state && self.servers == other.servers
    }

    /// Returns why the stack may be unaffected when an object or output that it reads is removed.
    /// An empty state takes precedence over the given `uncertainty`.
    pub fn reader_uncertainty(&self, uncertainty: Option<&Uncertainty>) -> Option<HarmUncertainty> {
        if self.has_empty_state {
            return Some(HarmUncertainty::EmptyState);
        }
        uncertainty.cloned().map(HarmUncertainty::Use)
    }

    /// Whether `row` and another stack's `other_row` are known to use different API servers, so
    /// that equal IDs refer to different objects.
    pub(crate) fn is_apart(&self, row: RowId, other: &Self, other_row: RowId) -> bool {
        self.servers
            .get(row)
            .is_apart_from(other.servers.get(other_row))
    }

    /// Whether the account, project or subscription `id` appears in any of the stack's identities
    /// or overlap keys.
    pub fn may_use_scope(&self, id: &str) -> bool {
        let id = id.to_ascii_lowercase();
        let mut keys = self.overlap_uses.iter().filter_map(|used| used.scope());
        let mut ids = self.objects.keys().iter().map(|key| self.objects.id(key));
        ids.any(|own| own.contains(&id)) || keys.any(|it| it.scope == id)
    }

    /// Lists the states that the stack reads, possibly with repetitions.
    pub fn read_states(&self) -> impl Iterator<Item = &StateAddress> {
        // A data source whose instances are unknown has no row, but its outputs can still be
        // referenced.
        let by_state = self.output_uses.chunk_by(|a, b| a.state == b.state);
        let with_rows = self.state_reads.iter().map(|read| &read.state);
        let with_outputs = by_state.map(|uses| &*uses[0].state);
        with_rows
            .chain(with_outputs)
            .chain(self.escaping_states())
            .chain(&self.declared_dependencies)
    }
}

impl ObjectUse {
    /// Whether the next apply destroys, replaces or renames the object, so that a data source may
    /// no longer find it.
    pub(crate) fn removes_object(&self) -> bool {
        matches!(self.role, UseRole::Manager(manager) if manager.action.removes_object())
    }

    pub(crate) fn key(&self) -> ObjectKey {
        ObjectKey {
            id: self.id.clone(),
            realm: self.realm.clone(),
            resource_type: self.address.resource_type.clone(),
        }
    }
}

/// Whether the state exists but is empty, as it is after `destroy`. A stack that was never applied
/// has either no state at all or an unused one.
///
/// Only a local copy of the state can show this, because published records omit many resources. A
/// saved plan with changes rules it out, since applying the plan fills the state again.
fn has_empty_state(stack: &Stack) -> bool {
    let is_empty = |state: &StackState| {
        state.file.rows.is_empty() && !state.file.has_content() && !state.file.is_unused()
    };
    stack.local_state().is_some_and(is_empty)
        && stack.unreadable.is_empty()
        && stack.saved_plan().is_none_or(|plan| {
            let mut records = stack.records();
            plan.changes.is_empty() && records.all(|record| record.row.address.mode == Mode::Data)
        })
}

fn add_object_uses(stack: &Stack, row: RowId, uses: &mut Vec<ObjectUse>) {
    let resolved = &stack.rows[row];
    let mut add = |identity: &Identity, timing, role| {
        uses.push(ObjectUse {
            row,
            address: stack.address(row).clone(),
            id: identity.id.clone(),
            realm: identity.realm.clone(),
            timing,
            role,
        });
    };
    for (identity, timing) in with_timing(resolved.recorded_claim(), resolved.planned_claim()) {
        add(
            identity,
            timing,
            UseRole::Manager(Manager::new(stack, row, identity, timing)),
        );
    }
    for (identity, timing) in with_timing(resolved.lookup.as_deref(), resolved.planned_lookup()) {
        add(
            identity,
            timing,
            UseRole::Reader(ObjectReader::new(stack, row, timing)),
        );
    }
}

/// Builds the use for a resource instance that manages `identity` after the next apply.
fn new_planned_manager_use(
    stack: &Stack,
    row: RowId,
    identity: &Identity,
    is_recorded: bool,
) -> ObjectUse {
    let timing = Timing::new(is_recorded, true);
    ObjectUse {
        row,
        address: stack.address(row).clone(),
        id: identity.id.clone(),
        realm: identity.realm.clone(),
        timing,
        role: UseRole::Manager(Manager::new(stack, row, identity, timing)),
    }
}

/// Pairs the recorded and planned identities with the time at which each applies, merging them into
/// one entry if they are equal.
fn with_timing<'a>(
    recorded: Option<&'a Identity>,
    planned: Option<&'a Identity>,
) -> impl Iterator<Item = (&'a Identity, Timing)> {
    let identities = match (recorded, planned) {
        (Some(a), Some(b)) if (&a.id, &a.realm) == (&b.id, &b.realm) => {
            [Some((a, Timing::Always)), None]
        }
        _ => [
            recorded.zip(Some(Timing::UntilApply)),
            planned.zip(Some(Timing::AfterApply)),
        ],
    };
    identities.into_iter().flatten()
}

impl Manager {
    fn new(stack: &Stack, row: RowId, identity: &Identity, timing: Timing) -> Self {
        let resolved = &stack.rows[row];
        let has_provider_id = identity.origin == IdOrigin::Discovered;
        let has_id_already = resolved
            .recorded_claim()
            .is_some_and(|claim| claim.id == identity.id);
        let action = match resolved.change.action {
            Action::Replace | Action::Rename | Action::Forget if !timing.is_recorded() => {
                Action::Create
            }
            action => action,
        };
        Self {
            action,
            // IDs that are only equal because of a tag don't collide in the cloud.
            on_conflict: if has_provider_id && !has_id_already {
                resolved.change.on_conflict
            } else {
                None
            },
            presence: match stack.record(row) {
                Some(record) if record.row.deposed.is_some() => StatePresence::Deposed,
                Some(_) => StatePresence::Current,
                None => StatePresence::New,
            },
            has_provider_id,
            needs_object: timing.is_planned() || resolved.keeps_object(),
            changes_identity: timing == Timing::UntilApply && resolved.planned_claim().is_some(),
        }
    }
}

impl ObjectReader {
    fn new(stack: &Stack, row: RowId, timing: Timing) -> Self {
        Self {
            name: if timing.is_planned() {
                stack.rows[row].extras.lookup_name.clone()
            } else {
                None
            },
            records_tags: stack.record(row).is_some_and(|record| {
                record.row.attributes.tags.is_some() || record.inventory_verdict.is_some()
            }),
        }
    }
}

fn declared_dependencies(stack: &Stack) -> impl Iterator<Item = StateAddress> {
    let declared = stack.unit.iter().flat_map(|unit| &unit.dependencies);
    let foreign = declared.filter(|it| it.directory != stack.directory);
    foreign.map(|it| StateAddress::Unit(it.directory.to_path_buf()))
}

fn state_reads(stack: &Stack) -> impl Iterator<Item = StateRead> {
    stack.remote_states.iter().filter_map(|read| {
        let is_own_state = stack.state_address.as_ref() == Some(&read.address);
        if is_own_state {
            return None;
        }
        let row = read.row?;
        // Without real state, we can't tell that a data source is new, so assume that it was
        // applied.
        let has_state = stack.state.is_some() && stack.assumed.is_none();
        let is_recorded = !has_state || stack.record(row).is_some();
        let is_planned = stack.rows[row].change.identity_after != IdentityAfter::Gone;
        Some(StateRead {
            row,
            address: stack.address(row).clone(),
            state: read.address.clone(),
            timing: Timing::new(is_recorded, is_planned),
        })
    })
}
