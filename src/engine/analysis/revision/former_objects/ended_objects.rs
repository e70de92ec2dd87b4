//! Lists what the base revision provides to other stacks and the current files don't.
//!
//! ```hcl
//! # registry, in the base revision
//! resource "aws_ecr_repository" "web" { name = "web" }
//! ```
//!
//! The name `web` has *ended* whether the change edits it, deletes the block, or deletes the whole
//! directory. It makes no difference either whether that has been applied, or whether `registry`
//! has state. Those facts only decide how the loss is described, and how sure we are of it.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_claims::{NameOwner, list_objects_named};
use gantrycd_identity::Address;
use gantrycd_identity::mention::{NameForm, TypeWords};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::uses::ObjectName;
use gantrycd_plan::{LazyStack, PlaceMatch};

use super::block_removal::find_plain_removal;
use crate::harm::uses::configured_uses;
use crate::revision::OlderSnapshot;
use crate::revision::affected::ObjectChange;
use crate::scopes::may_share_scope;

/// A resource or module call in the base revision that has lost some of its names.
pub(super) struct EndedObject<'a> {
    /// The stack's current ID, or its old one if it was deleted.
    pub owner: StackId,
    pub old: &'a LazyStack,
    pub block: ArcStr,
    /// The resource's address. `None` for a call to a module that wasn't read.
    pub resource: Option<Address>,
    /// The resource's row in `old`, if the object's ID has ended and no plan shows that.
    pub row: Option<RowId>,
    pub names: Vec<NameOwner<'a>>,
    pub change: ObjectChange,
    pub evidence: Evidence,
}

/// What shows that an [`EndedObject`] is lost.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The owner's plan against its assumed state, which also reveals the consumers.
    AssumedPlan,
    /// The owner's plan against its real state, which misses consumers that only know a guessed
    /// name.
    Plan,
    /// The object was there in the base revision, and no plan is left to show its loss.
    Base,
    /// The block or its stack can't be planned, but the edit plainly deletes it or changes the name.
    Code,
    /// The block can't be planned, and may keep the name.
    Unclear,
}

/// The names that each block has lost, keyed by its address and by whether they are in the state.
type EndedNames<'a> = BTreeMap<(ArcStr, bool), Vec<NameOwner<'a>>>;

pub(super) fn list_ended_objects(older: &OlderSnapshot) -> Vec<EndedObject<'_>> {
    let (edited, deleted) = (
        older.revision.edited.iter(),
        older.revision.deleted.values(),
    );
    let edited =
        edited.flat_map(|(id, old)| list_in_edited(older, old, older.current.stacks.lazy(*id)));
    edited
        .chain(deleted.flat_map(|old| list_in_deleted(older, old)))
        .collect()
}

fn list_in_deleted<'a>(older: &'a OlderSnapshot, old: &'a LazyStack) -> Vec<EndedObject<'a>> {
    let facts = older.snapshot.claims.facts(old.id);
    let mut blocks = BTreeMap::<_, (_, Vec<_>)>::new();
    for ((block, _), names) in list_ended_names(older, old, None) {
        blocks.entry(block).or_default().1.extend(names);
    }
    for (id, row) in old.force().rows.unpack_all().iter_enumerated() {
        if row.planned_claim().is_some() {
            let block = ArcStr::from(row.planned_address().to_string());
            let recorded = NameOwner::recorded(facts, id);
            let ended = recorded.filter(|it| !has_successor(older, old, &it.name, &block));
            let (row, names) = blocks.entry(block.clone()).or_default();
            *row = Some(id);
            names.extend(ended);
        }
    }
    let to_object = |(block, (row, names)): (ArcStr, _)| {
        let resource = Address::parse(&block);
        EndedObject {
            owner: old.id,
            old,
            evidence: resource.as_ref().map_or(Evidence::Code, |_| Evidence::Base),
            change: ObjectChange::StackDeleted,
            block,
            resource,
            row,
            names,
        }
    };
    blocks.into_iter().map(to_object).collect()
}

fn list_in_edited<'a>(
    older: &'a OlderSnapshot,
    old: &'a LazyStack,
    new: &LazyStack,
) -> Vec<EndedObject<'a>> {
    let stacks = Versions { old, new };
    let has_state = new.local_state().is_some() && old.has_same_state(new);
    let is_applied = |it: &LazyStack| it.completeness.is_deployed() && !it.is_never_applied();
    if !has_state && (new.state.is_some() || !is_applied(old) || !is_applied(new)) {
        return Vec::new();
    }
    let is_assumed = older.lacks_state(stacks);
    let lost = LazyCell::new(|| older.find_effect(stacks).lost);
    // In a partly read unit, a plan can't tell that a block is gone.
    let is_partly_read = new.unit.as_ref().is_some_and(|it| it.gap.is_some());
    let is_planned = |address: &Address| {
        !is_partly_read
            && applied_configuration(old, &older.current.registry)
                .rows
                .contains_key(address)
    };
    let to_object = |((block, is_recorded), names): ((ArcStr, bool), Vec<NameOwner<'a>>)| {
        let resource = Address::parse(&block);
        let is_lost = resource.as_ref().is_some_and(|it| lost.contains(it));
        let removal = || find_plain_removal(stacks, &block, &names);
        let leaving = ObjectChange::Leaving;
        let (change, evidence) = match (has_state, is_recorded, is_lost) {
            (true, false, true) => (ObjectChange::Gone, Evidence::Base),
            (true, false, false) => return None,
            (true, true, true) => (removal().unwrap_or(leaving), Evidence::Plan),
            (false, _, true) if is_assumed => (leaving, Evidence::AssumedPlan),
            (false, _, true) => (removal().unwrap_or(leaving), Evidence::Code),
            // A `removed` block or `ignore_changes` keeps the name, for example.
            _ if resource.as_ref().is_some_and(is_planned) => return None,
            _ => removal().map_or((leaving, Evidence::Unclear), |it| (it, Evidence::Code)),
        };
        let mut ids = names.iter().filter(|it| it.name.form == NameForm::Id);
        Some(EndedObject {
            owner: new.id,
            old,
            row: ids
                .find_map(|it| it.row)
                .filter(|_| evidence == Evidence::Base),
            block,
            resource,
            names,
            change,
            evidence,
        })
    };
    list_ended_names(older, old, Some(new))
        .into_iter()
        .filter_map(to_object)
        .collect()
}

/// Lists the names that are written in `old`, but neither in `new` nor in a stack that takes the
/// object over.
fn list_ended_names<'a>(
    older: &'a OlderSnapshot,
    old: &'a LazyStack,
    new: Option<&LazyStack>,
) -> EndedNames<'a> {
    let facts = older.snapshot.claims.facts(old.id);
    let kept = new.iter().flat_map(|it| it.argument_ids().written_names());
    let kept: BTreeSet<_> = kept.map(|(_, it)| (it.id, it.words)).collect();
    let kept_ids: BTreeSet<_> = kept.iter().map(|(id, _)| *id).collect();
    // An object in a module that couldn't be read may be of any type.
    let is_kept = |name: &ObjectName| {
        [name.words, TypeWords::UNKNOWN]
            .iter()
            .any(|it| kept.contains(&(name.id, *it)))
            || !name.words.is_known() && kept_ids.contains(&name.id)
    };
    let in_state = LazyCell::new(|| {
        let names = facts.ids.owned.names.iter().map(|(_, it)| it.id);
        BTreeSet::from_iter(names.chain(facts.ids.owned.ids.iter().map(|(_, id)| *id)))
    });
    let mut ended = EndedNames::new();
    for (instance, name) in old.argument_ids().written_names() {
        let address = &instance.block.address;
        // State may show that another object has taken the name, or that no object in an unread
        // module ever had it. It can't confirm a guess.
        if !is_kept(name)
            && (matches!(name.form, NameForm::Guessed { .. })
                || in_state.contains(&name.id) == instance.is_applied)
            && !has_successor(older, old, name, address)
        {
            let names = ended.entry((address.clone(), instance.is_applied));
            names
                .or_default()
                .push(NameOwner::declared(facts, instance, *name));
        }
    }
    ended
}

/// Whether the consumers of a `name` that `block` had in `old` would find another stack's object
/// instead: one in the same place, or one that the change adds with the same credentials.
fn has_successor(older: &OlderSnapshot, old: &LazyStack, name: &ObjectName, block: &str) -> bool {
    let (current, revision) = (&older.current, &older.revision);
    let is_added = |stack: StackId| match revision.edited.get(&stack) {
        Some(old) => (old.argument_ids().written_names()).all(|(_, it)| it.id != name.id),
        None => revision.edits(stack),
    };
    let has_credentials = |stack: StackId| {
        let other = current.stacks.lazy(stack);
        Address::parse(block).is_none_or(|it| may_share_scope(old, other, &it.resource_type))
    };
    let named = list_objects_named(&current.claims, name.id, configured_uses(current));
    let own = revision.successor(old.id).unwrap_or(old.id);
    named.filter(|it| it.stack() != own).any(|other| {
        let is_equal = name.is_interchangeable_with(&other.name);
        // An object in a module that couldn't be read may be of any type.
        let may_be_equal = is_equal || !name.words.is_known() || !other.name.words.is_known();
        is_equal && (name.is_global || name.place.compare(other.name.place) == PlaceMatch::Same)
            || may_be_equal && is_added(other.stack()) && has_credentials(other.stack())
    })
}
