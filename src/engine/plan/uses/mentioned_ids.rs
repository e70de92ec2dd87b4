//! Collects the IDs and names that a stack owns, mentions (has in its attributes) and loses in its
//! next apply. If one stack loses an ID that another mentions, applying the first can break the
//! second.
//!
//! ```hcl
//! # keys: owns this key's ARN, and loses it if the user deletes the block.
//! resource "aws_kms_key" "data" {}
//!
//! # app: mentions the key, because its state records that ARN in `kms_key_id`.
//! resource "aws_ebs_volume" "db" { kms_key_id = var.key_arn }
//! ```
//!
//! The IDs are read from each [row](gantrycd_identity::StateRow) in the state or a saved plan, so
//! this works even if the variable's value is unknown.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{NameForm, ReferringType, is_found_object, is_hint};
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::search::SearchType;
use gantrycd_identity::{
    IdHash, IdOrigin, Mention, Mode, NoIdentity, PlacementPart, ProviderRules, Realm, ResourceType,
    StateRow, is_echo,
};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::state::RecordedRow;
use gantrycd_inputs::state::saved_plan::ResourceChange;
use gantrycd_language::syntax::ExpressionKind;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use super::ended_names::removes_name;
use crate::model::{Action, IdentityAfter, Place, ResolvedRow, Stack, overlap_uses_of_row};

use super::object_names::{
    ObjectName, OwnNames, RecordedPlaces, complete_by_plan, list_recorded_names,
};

/// The IDs and names that a stack owns, mentions and loses.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StackIds {
    pub owned: Arc<OwnedIds>,
    /// Mentions of objects that the stack doesn't manage itself, sorted by row.
    pub mentions: Box<[RowMention]>,
    /// The IDs and names that the next apply removes, sorted by row.
    pub lost: Box<[LostIds]>,
    /// For a stack in another repository, the realms of its published IDs. They can't be taken from
    /// its objects, which are mostly unknown.
    pub published_realms: Box<[Option<Realm>]>,
    /// See [`Place::completed_by`].
    pub provider_places: Box<[Place]>,
}

/// The IDs and names of the objects in one state.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OwnedIds {
    /// Sorted by row.
    pub ids: Box<[(RowId, IdHash)]>,
    /// Sorted by row.
    pub names: Box<[(RowId, ObjectName)]>,
    /// The distinct accounts and the distinct regions that occur in the state, in that order.
    pub placements: [Vec<ArcStr>; 2],
}

/// The part of [`StackIds`] that depends only on the state, and so remains valid across edits.
#[derive(Debug)]
pub(crate) struct RecordedIds {
    pub owned: Arc<OwnedIds>,
    /// Mentions of objects outside this state, each as the row, an index into that row's mentions,
    /// and the account and region in which it applies.
    pub foreign_mentions: Box<[(RowId, u32, Place)]>,
}

/// An ID or name in one of a resource instance's attributes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RowMention {
    pub row: RowId,
    pub mention: Mention,
    /// `Create` or `Destroy` if the next apply adds or removes the mention, and `Keep` otherwise.
    /// Edits to an argument only show up here with a saved plan; for predictions, see
    /// [`FutureUse`].
    pub action: Action,
    pub place: Place,
    /// Whether the mention is in a data source.
    pub is_read: bool,
    /// See [`is_hint`].
    pub is_hint: bool,
}

/// The IDs and names that a resource instance loses in the next apply. They will no longer refer to
/// any object, unless a new one takes them over.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LostIds {
    pub row: RowId,
    pub ids: Box<[IdHash]>,
    pub names: Box<[IdHash]>,
    /// The object's full ID as a string, if it is in the state.
    pub full_id: Option<ArcStr>,
}

impl LostIds {
    pub fn ids_and_names(&self) -> impl Iterator<Item = IdHash> {
        self.ids.iter().chain(&self.names).copied()
    }
}

impl StackIds {
    /// Returns a row's names, filling in an unknown account from the provider configuration.
    pub fn names_of_row(&self, row: RowId) -> impl Iterator<Item = ObjectName> {
        self.owned.names_of_row(row).map(|name| ObjectName {
            place: name.place.completed_by(&self.provider_places),
            ..*name
        })
    }

    pub fn mentions_of_row(&self, row: RowId) -> &[RowMention] {
        let rest = &self.mentions[self.mentions.partition_point(|it| it.row < row)..];
        &rest[..rest.partition_point(|it| it.row == row)]
    }

    pub fn lost_by_row(&self, row: RowId) -> Option<&LostIds> {
        let position = self.lost.binary_search_by_key(&row, |lost| lost.row);
        Some(&self.lost[position.ok()?])
    }
}

impl OwnedIds {
    pub fn ids_of_row(&self, row: RowId) -> impl Iterator<Item = IdHash> {
        let rest = &self.ids[self.ids.partition_point(|(owner, _)| *owner < row)..];
        let own = rest.iter().take_while(move |(owner, _)| *owner == row);
        own.map(|(_, id)| *id)
    }

    fn names_of_row(&self, row: RowId) -> impl Iterator<Item = &ObjectName> {
        let rest = &self.names[self.names.partition_point(|(owner, _)| *owner < row)..];
        let own = rest.iter().take_while(move |(owner, _)| *owner == row);
        own.map(|(_, name)| name)
    }

    /// Whether two states are known to use entirely different accounts or entirely different
    /// regions.
    pub fn is_apart_from(&self, other: &Self) -> bool {
        self.placements
            .iter()
            .zip(&other.placements)
            .any(|(own, other)| {
                !own.is_empty() && !other.is_empty() && own.iter().all(|it| !other.contains(it))
            })
    }
}

impl StackIds {
    pub fn new(stack: &Stack) -> Self {
        let recorded = stack.state_query_cache.get_or_init(|| read_state(stack));
        let changes = changes_by_row(stack);
        let mut mentions = Vec::new();
        for &(row, position, place) in &recorded.foreign_mentions {
            let Some(record) = stack.record(row) else {
                continue;
            };
            let mention = &record.row.attributes.mentions[position as usize];
            let change = &stack.rows[row].change;
            let is_read = record.row.address.mode == Mode::Data;
            let is_ended = change.action == Action::Destroy
                || is_read && change.identity_after == IdentityAfter::Gone
                || changes.get(&row).is_some_and(|it| ends(it, mention));
            mentions.push(RowMention {
                row,
                mention: mention.clone(),
                action: if is_ended {
                    Action::Destroy
                } else {
                    Action::Keep
                },
                place: place.completed_by(&stack.provider_places),
                is_read,
                is_hint: is_weak(&stack.rows[row], &mention.attribute),
            });
        }
        if !changes.is_empty() {
            mentions.extend(find_planned_mentions(stack, &changes, &recorded.owned));
            mentions.sort_by(|a, b| (a.row, &a.mention).cmp(&(b.row, &b.mention)));
        }
        mentions.retain(|it| counts(stack, it));
        let rows = stack.rows.indices();
        let mut lost: Vec<_> = rows
            .filter_map(|row| find_lost_ids(stack, row, &changes, &recorded.owned))
            .collect();
        drop_kept_names(&mut lost, &recorded.owned);
        Self {
            owned: recorded.owned.clone(),
            mentions: mentions.into(),
            lost: lost.into(),
            provider_places: stack.provider_places.clone(),
            published_realms: Box::default(),
        }
    }
}

fn read_state(stack: &Stack) -> RecordedIds {
    let rows = || {
        let rows = stack.records_enumerated().map(|(id, it)| (id, &it.row));
        rows.filter(|(_, row)| row.address.mode == Mode::Managed)
    };
    let all: Vec<_> = rows()
        .flat_map(|(id, row)| row.own_ids().map(move |it| (id, it)))
        .collect();
    let is_adopted =
        |row: RowId| ResourceType::find(&stack.address(row).resource_type).is_only_adopted();
    let own: FxHashSet<_> = all
        .iter()
        .filter(|(row, _)| !is_adopted(*row))
        .map(|(_, id)| *id)
        .collect();
    let adopted: FxHashMap<_, _> = all
        .iter()
        .filter(|(row, _)| is_adopted(*row))
        .map(|(row, id)| (*id, *row))
        .collect();
    let compared: Vec<bool> = (stack.records().zip(stack.rows.unpack_all()))
        .map(|(record, row)| is_compared(&record.row, row))
        .collect();
    let places = RecordedPlaces::new(stack.records().map(|record| &record.row));
    let mut names = Vec::new();
    for (id, row) in rows().filter(|(id, _)| compared[id.index()]) {
        let own = list_recorded_names(row, places.find_for_own_names(row));
        names.extend(own.into_iter().map(|name| (id, name)));
    }
    let own_names = OwnNames::new(names.iter().map(|(_, name)| name));
    let mut foreign = Vec::new();
    for (id, RecordedRow { row, .. }) in stack.records_enumerated() {
        if !compared[id.index()] || row.attributes.mentions.is_empty() {
            continue;
        }
        let mut place = places.find(row);
        if row.address.mode == Mode::Data {
            place.parent = row.find_parent().map_or_default(Into::into);
        }
        for (position, mention) in (0..).zip(&row.attributes.mentions) {
            // A resource that merely adopts an object doesn't own it, and still depends on the
            // stack that caused it to be created.
            let is_own =
                own.contains(&mention.id) || adopted.get(&mention.id).is_some_and(|row| *row != id);
            // A machine's address is one of its own generated names, but may still have been
            // supplied by another stack.
            let is_own_name = row
                .attributes
                .names
                .iter()
                .any(|it| it.id == mention.id && it.form == NameForm::Generated);
            if !is_own && (is_own_name || !own_names.resolves_locally(mention, place)) {
                foreign.push((id, position, place.for_mention(&row.address, mention)));
            }
        }
    }
    let placements = [PlacementPart::Account, PlacementPart::Region].map(|part| {
        let values = rows().filter_map(|(_, row)| {
            ProviderRules::behavior_for(&row.provider).recorded_placement(row, part)
        });
        let mut distinct = BTreeSet::new();
        distinct.extend(values);
        distinct.into_iter().map(Into::into).collect()
    });
    let ids = all.into_iter().filter(|(id, _)| compared[id.index()]);
    RecordedIds {
        foreign_mentions: foreign.into(),
        owned: Arc::new(OwnedIds {
            ids: ids.collect(),
            names: names.into(),
            placements,
        }),
    }
}

/// Whether a resource instance's IDs are compared with those of other stacks. This doesn't require
/// an identity, but excludes instances that are opted out or have invalid gantrycd tags. Objects in
/// an emulator, whose IDs aren't unique, are only compared if they have a realm.
fn is_compared(recorded: &StateRow, row: &ResolvedRow) -> bool {
    match &row.claim {
        Some(Err(
            NoIdentity::ProviderOff(_)
            | NoIdentity::OptedOutByTag(_)
            | NoIdentity::IdentityInDefaultTags(_)
            | NoIdentity::MalformedRealm(_)
            | NoIdentity::OtherUniverse,
        )) => false,
        Some(Ok(identity)) if identity.realm.is_some() => true,
        _ => !ProviderRules::behavior_for(&recorded.provider).is_in_emulator(recorded),
    }
}

/// The changes in a saved plan, by row.
type Changes<'a> = FxHashMap<RowId, &'a ResourceChange>;

fn changes_by_row(stack: &Stack) -> Changes<'_> {
    let Some(plan) = stack.saved_plan() else {
        return Changes::default();
    };
    let new = stack
        .rows
        .unpack_all()
        .iter_enumerated()
        .skip(stack.record_count());
    let new: FxHashMap<_, _> = new.map(|(id, row)| (&row.address, id)).collect();
    let entries = plan.changes.iter().filter_map(|entry| {
        let recorded = entry.row.map(RowId::new);
        Some((recorded.or(new.get(&entry.address).copied())?, entry))
    });
    entries.collect()
}

/// Whether a saved plan proves that the attribute no longer contains the mentioned ID.
fn ends(change: &ResourceChange, mention: &Mention) -> bool {
    change.after.as_ref().is_some_and(|after| {
        let mut unknown = after.unknown_attributes.iter();
        !after.row.attributes.mentions.contains(mention)
            && unknown.all(|name| **name != *mention.attribute)
    })
}

/// Finds the mentions that a saved plan adds.
fn find_planned_mentions(stack: &Stack, changes: &Changes, owned: &OwnedIds) -> Vec<RowMention> {
    let own: FxHashSet<_> = owned.ids.iter().map(|(_, id)| *id).collect();
    let places = RecordedPlaces::new(stack.records().map(|record| &record.row));
    let mut mentions = Vec::new();
    for (&row, change) in changes {
        let Some(after) = &change.after else {
            continue;
        };
        let recorded = stack.record(row).map(|it| &*it.row.attributes.mentions);
        let is_new = |mention: &&Mention| {
            !own.contains(&mention.id) && recorded.is_none_or(|it| !it.contains(mention))
        };
        let new = after.row.attributes.mentions.iter().filter(is_new);
        mentions.extend(new.map(|mention| RowMention {
            row,
            mention: mention.clone(),
            action: Action::Create,
            place: complete_by_plan(places.find(&after.row), stack, after),
            is_read: false,
            is_hint: is_hint(&after.row.address.resource_type, &mention.attribute),
        }));
    }
    mentions
}

/// Whether a mention is evidence of a dependency. It isn't if the resource has an ignore comment,
/// if the attribute merely mirrors other resources, or if a more specific rule handles the data
/// source.
fn counts(stack: &Stack, used: &RowMention) -> bool {
    let row = &stack.rows[used.row];
    let attribute = &*used.mention.attribute;
    let resource_type = &*row.address.resource_type;
    let block = row.resource_id.map(|id| stack.resource(id));
    let is_set = || block.is_some_and(|block| sets_attribute(block, attribute));
    if is_ignored(stack, row) {
        return false;
    }
    if !used.is_read {
        // A block that couldn't be loaded may set the attribute.
        return used.action == Action::Create
            || !is_echo(resource_type, attribute)
            || is_set()
            || row.has_unread_block();
    }
    let known = ResourceType::find(resource_type);
    let search = SearchType::find(resource_type);
    // Lookups by name and by filter are handled by their own, more precise rules.
    let has_rule = row.extras.lookup_name.is_some()
        || match search {
            Some(search) => !search.has_further_arguments,
            None => known.is_read_by_name(),
        };
    // Those rules don't notice when an object keeps its ID but changes its name.
    let asks_for_name = row.extras.lookup_name.is_some() && !known.has_predictable_id();
    let is_decided = is_found_object(attribute)
        || known.is_read_by_name()
        || row.lookup.is_some() && !asks_for_name;
    // Keep mentions of the parent: even if no stack manages the object that was found, it is
    // deleted along with its parent.
    let is_parent = || {
        ReferringType::new(Mode::Managed, resource_type)
            .list_parent_arguments()
            .contains(&attribute)
    };
    if known
        .placement
        .as_ref()
        .is_some_and(|it| !it.can_select_scope())
        || has_rule && is_decided && !is_parent()
    {
        return false;
    }
    if is_found_object(attribute) {
        return true;
    }
    let rules = || ReferringType::new(Mode::Data, resource_type);
    is_set()
        || (block.is_none() || row.has_unread_block()) && rules().find_listed(attribute).is_some()
}

/// Whether an attribute merely hints at a dependency. For example, the state keeps listing a policy
/// after its attachment is destroyed, until the next refresh.
fn is_weak(row: &ResolvedRow, attribute: &str) -> bool {
    let resource_type = &row.address.resource_type;
    is_hint(resource_type, attribute)
        || row.has_unread_block()
            && ResourceType::find(resource_type)
                .deprecated_echoes
                .contains(&attribute)
}

fn sets_attribute(block: &MergedBlock, name: &str) -> bool {
    match block.attribute(name) {
        Some(argument) => !matches!(argument.value.kind, ExpressionKind::Null),
        None => block.has_blocks(&[name]),
    }
}

fn is_ignored(stack: &Stack, row: &ResolvedRow) -> bool {
    stack.is_ignored(row.resource_id)
        || matches!(row.claim, Some(Err(NoIdentity::OptedOutByComment)))
}

/// Finds the IDs and names that a resource instance's object loses in the next apply.
fn find_lost_ids(stack: &Stack, at: RowId, changes: &Changes, owned: &OwnedIds) -> Option<LostIds> {
    let row = &stack.rows[at];
    let change = changes.get(&at);
    let ended = &stack.ended_names[stack.ended_names.partition_point(|(row, _)| *row < at)..];
    let ended = &ended[..ended.partition_point(|(row, _)| *row == at)];
    let keeps_id = (row.recorded_claim().zip(row.planned_claim()))
        .is_some_and(|(recorded, planned)| recorded.id == planned.id);
    let listed = match (row.change.action, change) {
        // A plan may show the old IDs for the replacement. Treat them all as lost, and let
        // `ClaimIndex` decide which consumers can use the new object.
        (Action::Replace, Some(_)) if keeps_id => None,
        (Action::Update | Action::Replace, Some(change)) => Some(&change.lost_ids[..]),
        (action, _) if action.removes_object() => None,
        _ if ended.is_empty() => return None,
        _ => Some(&[][..]),
    };
    if is_ignored(stack, row) && !row.extras.is_ignored_removal {
        return None;
    }
    // For a provider without identities, the overlap rules know when destroying a resource leaves
    // its object in place.
    let mut uses = overlap_uses_of_row(&stack.overlap_uses, at).iter();
    if row.change.action == Action::Destroy
        && uses.any(|used| used.role() == OverlapRole::Parent && used.action == Action::Forget)
    {
        return None;
    }
    let recorded = &stack.record(at)?.row;
    let ids = owned.ids_of_row(at);
    let ids: Box<[_]> = ids
        .filter(|id| listed.is_none_or(|lost| lost.contains(id)))
        .collect();
    let own_names = recorded.own_names();
    let is_lost = |id: &IdHash| match (own_names.iter().find(|name| name.id == *id), change) {
        _ if row.change.action == Action::Destroy => true,
        (Some(name), Some(change)) => removes_name(change, name),
        (Some(_), None) => ended.contains(&(at, *id)),
        // This name is a `Name` tag. Whether the replacement has it too is determined from its
        // block.
        (None, _) => row.change.action == Action::Replace,
    };
    let names: Box<[_]> = owned
        .names_of_row(at)
        .map(|name| name.id)
        .filter(is_lost)
        .collect();
    let claim = row.recorded_claim();
    let claim = claim.filter(|claim| claim.origin == IdOrigin::Discovered);
    let full_id = recorded.attributes.full_id();
    (!ids.is_empty() || !names.is_empty()).then(|| LostIds {
        row: at,
        ids,
        names,
        full_id: full_id.or(claim.map(|claim| &claim.id)).cloned(),
    })
}

/// Removes from `lost` any name that another instance in the state keeps, as when a deposed object
/// and its replacement share a name.
fn drop_kept_names(lost: &mut Vec<LostIds>, owned: &OwnedIds) {
    if lost.iter().all(|it| it.names.is_empty()) {
        return;
    }
    let ended: FxHashSet<_> = lost
        .iter()
        .flat_map(|it| it.names.iter().map(|id| (it.row, *id)))
        .collect();
    let kept = owned
        .names
        .iter()
        .filter(|(row, name)| !ended.contains(&(*row, name.id)));
    let kept = OwnNames::new(kept.map(|(_, name)| name));
    for of_row in lost.iter_mut() {
        let names = owned.names_of_row(of_row.row);
        let names = names.filter(|name| of_row.names.contains(&name.id) && !kept.serves(name));
        of_row.names = names.map(|name| name.id).collect();
    }
    lost.retain(|it| !it.ids.is_empty() || !it.names.is_empty());
}
