//! Collects the ids that the rows of a planned stack own, mention and lose.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use crate::engine::plan::model::{Action, ResolvedRow, Stack, overlap_uses_of_row};
use crate::identity::overlap::OverlapRole;
use crate::identity::{
    IdHash, IdOrigin, Mention, Mode, NoIdentity, PlacementPart, ProviderRules, Realm, StateRow,
    is_echo,
};
use crate::inputs::project::RowId;
use crate::inputs::state::saved_plan::ResourceChange;

/// The ids that a stack owns, mentions and loses.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StackIds {
    pub owned: Arc<OwnedIds>,
    /// The mentions of objects that the stack does not manage, sorted by row.
    pub mentions: Box<[RowMention]>,
    /// Sorted by row.
    pub lost: Box<[LostIds]>,
    /// The realms of these ids, for a stack of another repository. Its objects are mostly unknown.
    pub published_realms: Box<[Option<Realm>]>,
}

/// The ids of the objects in one state.
#[derive(Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct OwnedIds {
    /// Sorted by row.
    pub ids: Box<[(RowId, IdHash)]>,
    /// The accounts, and the regions, that the ids of the state show.
    pub placements: [Vec<ArcStr>; 2],
}

/// The part of [`StackIds`] that follows from the state alone, so that an edit leaves it valid.
#[derive(Debug)]
pub(crate) struct RecordedIds {
    pub owned: Arc<OwnedIds>,
    /// Each element is a row and a position in its mentions. Leaves out the objects of the same state.
    pub foreign_mentions: Box<[(RowId, u32)]>,
}

/// A row mentions an id.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct RowMention {
    pub row: RowId,
    pub mention: Mention,
    /// `Create` or `Destroy` if the next apply starts or ends the mention, otherwise `Keep`. Only a
    /// real plan shows an edited argument here. See [`FutureUse`].
    pub action: Action,
}

/// The ids that name no object after the next apply of a row, unless a new object gets them.
#[derive(PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct LostIds {
    pub row: RowId,
    pub ids: Box<[IdHash]>,
    /// The text of its full id, if the state has one.
    pub full_id: Option<ArcStr>,
}

impl StackIds {
    pub(crate) fn mentions_of_row(&self, row: RowId) -> &[RowMention] {
        let rest = &self.mentions[self.mentions.partition_point(|it| it.row < row)..];
        &rest[..rest.partition_point(|it| it.row == row)]
    }

    pub(crate) fn lost_by_row(&self, row: RowId) -> Option<&LostIds> {
        let position = self.lost.binary_search_by_key(&row, |lost| lost.row);
        Some(&self.lost[position.ok()?])
    }
}

impl OwnedIds {
    pub(crate) fn ids_of_row(&self, row: RowId) -> impl Iterator<Item = IdHash> {
        let rest = &self.ids[self.ids.partition_point(|(owner, _)| *owner < row)..];
        let own = rest.iter().take_while(move |(owner, _)| *owner == row);
        own.map(|(_, id)| *id)
    }

    /// Whether two states certainly have no account or no region in common.
    pub(crate) fn is_apart_from(&self, other: &Self) -> bool {
        let mut parts = self.placements.iter().zip(&other.placements);
        parts.any(|(own, other)| {
            !own.is_empty() && !other.is_empty() && own.iter().all(|it| !other.contains(it))
        })
    }
}

impl StackIds {
    pub(crate) fn new(stack: &Stack) -> Self {
        let recorded = stack.state_answers.get_or_init(|| read_state(stack));
        let changes = changes_by_row(stack);
        let mut mentions = Vec::new();
        for &(row, position) in &recorded.foreign_mentions {
            let Some(record) = stack.record(row) else {
                continue;
            };
            let mention = &record.row.attributes.mentions[position as usize];
            let is_ended = stack.rows[row].change.action == Action::Destroy
                || changes.get(&row).is_some_and(|it| ends(it, mention));
            mentions.push(RowMention {
                row,
                mention: mention.clone(),
                action: if is_ended {
                    Action::Destroy
                } else {
                    Action::Keep
                },
            });
        }
        if !changes.is_empty() {
            mentions.extend(find_planned_mentions(stack, &changes, &recorded.owned));
            mentions.sort_by(|a, b| (a.row, &a.mention).cmp(&(b.row, &b.mention)));
        }
        mentions.retain(|it| counts(stack, it));
        let rows = stack.rows.indices();
        let lost = rows.filter_map(|row| find_lost_ids(stack, row, &changes, &recorded.owned));
        Self {
            owned: recorded.owned.clone(),
            mentions: mentions.into(),
            lost: lost.collect(),
            published_realms: Box::default(),
        }
    }
}

fn read_state(stack: &Stack) -> RecordedIds {
    let rows = || {
        let rows = stack.records_enumerated().map(|(id, it)| (id, &it.row));
        rows.filter(|(_, row)| row.address.mode == Mode::Managed)
    };
    let all = Vec::from_iter(rows().flat_map(|(id, row)| row.own_ids().map(move |it| (id, it))));
    let own: FxHashSet<_> = all.iter().map(|(_, id)| *id).collect();
    let compared: Vec<bool> = (stack.records().zip(stack.rows.unpack_all()))
        .map(|(record, row)| is_compared(&record.row, row))
        .collect();
    let foreign = rows().filter(|(id, _)| compared[id.index()]);
    let foreign = foreign.flat_map(|(id, row)| {
        let mentions = (0..).zip(&row.attributes.mentions);
        let foreign = mentions.filter(|(_, mention)| !own.contains(&mention.id));
        foreign.map(move |(position, _)| (id, position))
    });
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
        foreign_mentions: foreign.collect(),
        owned: Arc::new(OwnedIds {
            ids: ids.collect(),
            placements,
        }),
    }
}

/// A row needs no identity to own or use an id. But the user can opt it out, and emulators repeat ids.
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

/// The entries of a real plan.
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

/// Whether an attribute certainly lacks the id after a change.
fn ends(change: &ResourceChange, mention: &Mention) -> bool {
    change.after.as_ref().is_some_and(|after| {
        let mut unknown = after.unknown_attributes.iter();
        !after.row.attributes.mentions.contains(mention)
            && unknown.all(|name| **name != *mention.attribute)
    })
}

/// The mentions that a real plan adds.
fn find_planned_mentions(stack: &Stack, changes: &Changes, owned: &OwnedIds) -> Vec<RowMention> {
    let own: FxHashSet<_> = owned.ids.iter().map(|(_, id)| *id).collect();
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
        }));
    }
    mentions
}

/// Whether a mention counts. It does not if its row has an ignore comment. An attribute that repeats
/// other resources counts only if the block sets it.
fn counts(stack: &Stack, used: &RowMention) -> bool {
    let (row, attribute) = (&stack.rows[used.row], &*used.mention.attribute);
    let is_set = || {
        let block = row.resource_id.map(|id| stack.resource(id));
        block.is_some_and(|it| it.attribute(attribute).is_some() || it.has_blocks(&[attribute]))
    };
    !is_ignored(stack, row)
        && (used.action == Action::Create
            || !is_echo(&row.address.resource_type, attribute)
            || is_set())
}

fn is_ignored(stack: &Stack, row: &ResolvedRow) -> bool {
    stack.is_ignored(row.resource_id)
        || matches!(row.claim, Some(Err(NoIdentity::OptedOutByComment)))
}

fn find_lost_ids(stack: &Stack, at: RowId, changes: &Changes, owned: &OwnedIds) -> Option<LostIds> {
    let row = &stack.rows[at];
    let keeps_id = (row.recorded_claim().zip(row.planned_claim()))
        .is_some_and(|(recorded, planned)| recorded.id == planned.id);
    let listed = match (row.change.action, changes.get(&at)) {
        // A plan can show the old ids for the new object. The index knows whom that object serves.
        (Action::Replace, Some(_)) if keeps_id => None,
        (Action::Update | Action::Replace, Some(change)) => Some(&change.lost_ids),
        (action, _) if action.removes_object() => None,
        _ => return None,
    };
    if is_ignored(stack, row) && row.extras.ignored_removal.is_none() {
        return None;
    }
    // The rules of a provider without identities know when a destruction leaves the object.
    let mut uses = overlap_uses_of_row(&stack.overlap_uses, at).iter();
    if row.change.action == Action::Destroy
        && uses.any(|used| used.role() == OverlapRole::Parent && used.action == Action::Forget)
    {
        return None;
    }
    let ids = owned.ids_of_row(at);
    let ids: Box<[_]> = ids
        .filter(|id| listed.is_none_or(|lost| lost.contains(id)))
        .collect();
    let claim = row.recorded_claim();
    let claim = claim.filter(|claim| claim.origin == IdOrigin::Discovered);
    let full_id = stack.record(at)?.row.attributes.full_id();
    (!ids.is_empty()).then(|| LostIds {
        row: at,
        ids,
        full_id: full_id.or(claim.map(|claim| &claim.id)).cloned(),
    })
}
