//! Finds the stacks that can only be applied safely after another stack.
//!
//! ```hcl
//! # network: this output is new, so it isn't in the state yet.
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app: its plan fails until network is applied.
//! locals { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! Stacks may also have to wait for each other over an object, a *slot* (a unique name or setting),
//! a *list* (a table's routes) or a *parent* (a DNS zone) and its *contents*.
//!
//! Each constraint is returned as a `Conflict` whose *cause* is the waiting stack or
//! [row](gantrycd_identity::StateRow), here `app`. Its *consumers* are the ones to apply first.
//! Nothing breaks as long as that order is followed.

use std::collections::BTreeSet;

use arcstr::ArcStr;
use gantrycd_identity::overlap::{OverlapKey, OverlapRole};
use gantrycd_identity::partial_id::last_name;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{Action, LookupName, NewRead, OverlapUse, overlap_uses_of_row};

use crate::index::ClaimIndex;
use crate::index::facts::{StackFacts, UseRole};
use crate::index::object_uses::Claimant;
use crate::index::types::stacks_providing;
use crate::managers::overlaps::{KeyUser, has_several_stacks, key_users};
use crate::model::{
    AffectedConsumer, Conflict, ConflictSubject, ObjectKey, RowOrStack, RowRef, StackDependency,
    Timing, WaitReason,
};

impl Conflict {
    /// Pairs the first cause's stack with each consumer's stack.
    pub fn stack_pairs(&self) -> impl Iterator<Item = (StackId, StackId)> {
        self.consumers
            .iter()
            .map(|consumer| (self.causes[0].stack, consumer.party.stack))
    }

    /// Builds a conflict saying that `cause` must be applied after `consumers`, or returns `None`
    /// if there are none.
    pub fn waiting(
        reason: WaitReason,
        cause: RowOrStack,
        consumers: Vec<RowOrStack>,
    ) -> Option<Self> {
        (!consumers.is_empty()).then(|| Self {
            subject: ConflictSubject::Order(reason),
            causes: [cause].into(),
            harm: None,
            consumers: consumers
                .iter()
                .map(|it| AffectedConsumer::new(*it, false))
                .collect(),
            timing: Timing::UntilApply,
        })
    }
}

/// Finds the resources that must wait for another stack to vacate a parent, list, slot or name, or
/// to create a slot or parent.
pub fn waiting_resources(claims: &ClaimIndex) -> Vec<Conflict> {
    let mut keys = BTreeSet::new();
    for facts in claims.all_facts() {
        let uses = facts.overlap_uses.iter().filter(|used| match used.role() {
            _ if !used.stays() => true,
            OverlapRole::Reader => used.is_new(),
            OverlapRole::Parent => facts.creates(used),
            _ => false,
        });
        keys.extend(uses.map(|used| used.key));
    }
    let by_key = keys
        .into_iter()
        .flat_map(|key| waiting_for_key(claims, key));
    let by_object = claims
        .removed_objects
        .iter()
        .flat_map(|object| waiting_for_object(claims, object));
    by_key.chain(by_object).collect()
}

/// Finds the users of one slot, list or parent that must wait for another stack.
fn waiting_for_key(claims: &ClaimIndex, key: OverlapKey) -> Vec<Conflict> {
    if !has_several_stacks(claims, key) {
        return Vec::new();
    }
    let users: Vec<_> = key_users(claims, key).collect();
    let leaving: Vec<_> = users.iter().filter(|user| user.is_leaving()).collect();
    let new_slots = find_creators(&users, OverlapRole::Slot);
    let new_parents = find_creators(&users, OverlapRole::Parent);
    let conflicts = users.iter().filter_map(|cause| {
        let role = cause.awaited_role(&users)?;
        let others = match cause.used.role() {
            OverlapRole::Reader => &new_slots,
            // If this stack creates the parent too, that's a duplicate and is reported separately.
            OverlapRole::Content if new_parents.iter().any(|it| it.stack.id == cause.stack.id) => {
                return None;
            }
            OverlapRole::Content => &new_parents,
            _ => &leaving,
        };
        let others = others
            .iter()
            .filter(|it| it.used.role() == role && cause.can_conflict_with(it));
        let mut rows: Vec<_> = others.map(|other| other.row().into()).collect();
        rows.dedup();
        let reason = WaitReason::Overlap(cause.used.clone());
        Conflict::waiting(reason, cause.row().into(), rows)
    });
    conflicts.collect()
}

/// Finds the resource that must wait because it creates `object` while another stack has yet to
/// remove it.
fn waiting_for_object(claims: &ClaimIndex, object: &ObjectKey) -> Vec<Conflict> {
    let mut managers = claims.managers_of(object);
    managers.retain(|manager| manager.role.has_provider_id);
    // A handover has exactly two managers. More would be a duplicate, which is reported separately.
    let [first, second] = managers[..] else {
        return Vec::new();
    };
    let conflicts = [(first, second), (second, first)]
        .into_iter()
        .filter_map(|(new, old)| {
            let is_handed_over = new.role.action == Action::Create
                && old.role.action.removes_object()
                && !new.stack.state.is_same(&old.stack.state)
                && !new.server().is_apart_from(old.server());
            let consumers: Vec<_> = is_handed_over
                .then(|| old.row().into())
                .into_iter()
                .collect();
            let reason = WaitReason::SameObject(object.clone());
            Conflict::waiting(reason, new.row().into(), consumers)
        });
    conflicts.collect()
}

/// Finds the stacks that require an output that won't be in `owner`'s state until its next apply.
/// If `is_never_applied` is set, all of its outputs are treated as new, even without state to prove
/// it.
pub fn waiting_for_outputs(
    claims: &ClaimIndex,
    owner: StackId,
    is_never_applied: bool,
) -> Vec<Conflict> {
    let StackFacts { outputs, state, .. } = claims.facts(owner);
    let is_new = |name: &ArcStr| match outputs.actions.get(name) {
        Some(action) => is_never_applied || outputs.are_recorded && *action == Action::Create,
        None => false,
    };
    if !outputs.unrecorded.iter().any(is_new) {
        return Vec::new();
    }
    let has_no_output = outputs.actions.keys().all(is_new);
    let mut conflicts = Vec::new();
    for address in state.addresses() {
        for &reader in claims.states.readers(address) {
            let needed = claims.facts(reader).output_uses.iter().filter(|used| {
                used.is_required
                    && !(used.is_mocked_without_outputs && has_no_output)
                    && is_new(&used.name)
                    && *used.state == *address
            });
            conflicts.extend(needed.filter_map(|used| {
                let reason = WaitReason::NewOutput(used.state.clone(), used.name.clone());
                Conflict::waiting(reason, reader.into(), vec![owner.into()])
            }));
        }
    }
    conflicts.dedup();
    conflicts
}

/// Finds the data sources in `reader` that look up an object that another stack has yet to create.
pub fn waiting_for_objects(claims: &ClaimIndex, reader: StackId) -> impl Iterator<Item = Conflict> {
    let reader = claims.facts(reader);
    // A block that may have no instances doesn't prove that the stack has to wait.
    let reads = reader
        .new_reads
        .iter()
        .filter(|read| read.uncertainty.is_none());
    reads.filter_map(move |read| {
        // If no ID could be derived from the name, the name may itself be the full ID.
        let id = read.id.as_ref().unwrap_or(&read.name);
        let creator = find_creator(claims, reader.id, id, &read.address.resource_type);
        let creator = creator.or_else(|| find_renaming_owner(claims, reader, read))?;
        let reason = WaitReason::NewObject(read.clone());
        Conflict::waiting(reason, reader.id.into(), vec![creator.into()])
    })
}

/// Finds the resource instance that will create the object `id`. Returns `None` if some state
/// already contains the ID, if several resources plan to manage it, or if the creator writes the
/// same state as `user`.
pub fn find_creator(
    claims: &ClaimIndex,
    user: StackId,
    id: &str,
    resource_type: &str,
) -> Option<RowRef> {
    let matches = claims.identity_matches(id);
    let ([], [creator]) = (&matches.recorded[..], &matches.planned[..]) else {
        return None;
    };
    let stack = claims.facts(creator.stack);
    let is_created = stack.uses_of_row(creator.row).iter().any(|object| {
        object.id == id
            && object.address.resource_type == resource_type
            && matches!(object.role, UseRole::Manager(manager)
                if manager.action == Action::Create && manager.has_provider_id)
    });
    (is_created && !stack.state.is_same(&claims.facts(user).state)).then_some(*creator)
}

/// For an edited data source, finds the resource that removes the object it used to read, provided
/// that the same stack creates an object with the newly requested name. This works even if the new
/// object's ID can't be predicted.
fn find_renaming_owner(claims: &ClaimIndex, reader: &StackFacts, read: &NewRead) -> Option<RowRef> {
    let old = reader.uses_of_row(read.previous?).first()?;
    // The data source still asks for the existing object, so it doesn't have to wait.
    if read.id.as_ref() == Some(&old.id) {
        return None;
    }
    let wanted = LookupName::certain(read.name.clone());
    let is_renaming = |owner: &Claimant| {
        let mut successors = owner.stack.successors.find(&wanted).into_iter();
        owner.role.action.removes_object()
            && !owner.stack.state.is_same(&reader.state)
            && !reader.is_apart(old.row, owner.stack, owner.object.row)
            && successors.any(|successor| {
                successor.uncertainty.is_none()
                    && successor.resource_type == read.address.resource_type
            })
    };
    let owner = claims
        .managers_of(&old.key())
        .into_iter()
        .find(is_renaming)?;
    Some(owner.row())
}

/// For an edited data source, finds the resource that removes the object it used to read, provided
/// that no stack declares the newly requested name. This suggests that the two edits don't match.
pub fn find_owner_of_mismatched_read(
    claims: &ClaimIndex,
    reader: StackId,
    read: &NewRead,
) -> Option<RowRef> {
    let reader = claims.facts(reader);
    let old = reader.uses_of_row(read.previous?).first()?;
    let owners = claims.managers_of(&old.key());
    let owner = owners.iter().find(|it| it.role.action.removes_object())?;
    let stacks = stacks_providing(claims, read.object_type()).into_iter();
    let mut all = stacks.flat_map(|it| claims.facts(it).managed_ids());
    let is_served = all.any(|it| last_name(it.id) == last_name(&read.name))
        || read.asks_for(&old.address.resource_type, &old.id)
        || find_renaming_owner(claims, reader, read).is_some();
    (!is_served && owner.stack.id != reader.id).then(|| owner.row())
}

/// Whether both sides drop a dependency: the owner removes the object, and the reader is certain to
/// stop looking it up. Neither plan fails in that case, whichever is applied first.
pub fn is_dropped_by_both_sides(claims: &ClaimIndex, dependency: &StackDependency) -> bool {
    let Some((reader, owner)) = dependency.reader.row().zip(dependency.owner.row()) else {
        return false;
    };
    let facts = claims.facts(reader.stack);
    let mut uses = facts.uses_of_row(reader.row).iter();
    let mut reads = facts.new_reads.iter();
    dependency.timing == Timing::UntilApply
        && (claims.object_keys(owner)).any(|key| claims.removed_objects.contains(&key))
        && (uses.any(|object| object.timing == Timing::UntilApply)
            || reads.any(|read| read.previous == Some(reader.row)))
}

/// Returns the users with `role` if all of them are about to be created, meaning that the slot or
/// parent doesn't exist yet. Otherwise returns nothing.
fn find_creators<'u, 'a>(users: &'u [KeyUser<'a>], role: OverlapRole) -> Vec<&'u KeyUser<'a>> {
    let mut creators: Vec<_> = users
        .iter()
        .filter(|user| user.used.role() == role)
        .collect();
    if !creators.iter().all(|user| user.stack.creates(user.used)) {
        creators.clear();
    }
    creators
}

impl StackFacts {
    /// Whether the next apply is known to create `used`. This requires state, because every
    /// resource looks new without it.
    fn creates(&self, used: &OverlapUse) -> bool {
        used.action == Action::Create && self.state.is_known()
    }
}

impl KeyUser<'_> {
    /// Whether the next apply takes the object out of its parent, list or slot. An object that is
    /// merely removed from the state stays where it is.
    fn is_leaving(&self) -> bool {
        let moves = || {
            overlap_uses_of_row(&self.stack.overlap_uses, self.used.row)
                .iter()
                .any(|other| other.is_new() && other.rule == self.used.rule)
        };
        match self.used.action {
            Action::Destroy => true,
            // An uncertainty here means that the call to an unread module was removed.
            Action::Forget => {
                self.used.role() == OverlapRole::Content
                    && (self.used.uncertainty.is_some() || moves())
            }
            _ => false,
        }
    }

    /// Returns the role of the uses in other stacks that must change before this one is applied.
    /// For example, deleting a parent has to wait for its contents.
    fn awaited_role(&self, users: &[Self]) -> Option<OverlapRole> {
        match self.used.role() {
            // A renamed parent goes first, since its contents can't switch until the new name
            // exists.
            OverlapRole::Parent if self.used.is_renamed() => None,
            OverlapRole::Parent => self.used.is_removal().then_some(OverlapRole::Content),
            OverlapRole::List if self.used.action == Action::Destroy => {
                (!self.is_recreated_in_same_stack(users)).then_some(OverlapRole::Child)
            }
            OverlapRole::List => self.used.stays().then_some(OverlapRole::Child),
            OverlapRole::Slot => (self.used.action == Action::Create).then_some(OverlapRole::Slot),
            OverlapRole::Reader => {
                (self.used.is_new() && self.used.uncertainty.is_none()).then_some(OverlapRole::Slot)
            }
            OverlapRole::Content => {
                let is_created =
                    self.used.action == Action::Create && self.used.uncertainty.is_none();
                is_created.then_some(OverlapRole::Parent)
            }
            OverlapRole::Child => None,
        }
    }
}
