//! The ids by which stacks use each other's objects.

use std::sync::Arc;

use arcstr::ArcStr;
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use crate::identity::{Address, IdHash, Mention, Mode, ProviderRules, Realm, ResourceType};
use crate::inputs::project::RowId;
use crate::language::eval::{Location, TextPattern};

use super::argument_content::ArgumentContent;
use super::change::Action;
use super::doubt::Doubt;
use super::may_be_named;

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

/// The result of a stack's next apply for a recorded mention, as far as its configuration shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum FutureUse {
    Stays,
    MayStay(Doubt),
    Ends,
    /// The argument does not show the id, but may still name its object.
    DependsOnObject(Box<ArgumentContent>),
    /// `ignore_changes` covers the argument, so the state can be outdated.
    Ignored,
    /// The attribute only repeats other resources.
    Echo,
}

/// The future of each recorded mention, with the location of its argument.
pub(crate) type FutureUses = FxHashMap<(RowId, Mention), (FutureUse, Option<Location>)>;

/// An argument of a new block whose value comes from outside of the configuration.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UnknownId {
    pub address: Address,
    /// Such as `data.aws_sns_topic.sales.name`.
    pub argument: String,
    pub pattern: TextPattern,
}

impl UnknownId {
    /// Whether it may be an id of a removed object.
    pub(crate) fn may_be(&self, resource_type: &str, lost: &LostIds) -> bool {
        let (own_type, id) = (self.address.resource_type.as_str(), lost.full_id.as_deref());
        match self.address.mode {
            Mode::Data => {
                let read = ResourceType::find(own_type).reads;
                read.map_or(own_type, |(object_type, _)| object_type) == resource_type
                    && id.is_none_or(|id| may_be_named(id, &self.pattern))
            }
            Mode::Managed => {
                std::ptr::eq(
                    ProviderRules::for_type(own_type),
                    ProviderRules::for_type(resource_type),
                ) && (!self.pattern.has_text() || id.is_some_and(|id| self.pattern.may_match(id)))
            }
        }
    }
}

/// An argument of a resource evaluates to a value that mentions an id.
#[derive(Debug)]
pub(crate) struct IdArgument {
    pub mention: Mention,
    pub address: Address,
    /// `None` for a new resource without an identity or a key.
    pub row: Option<RowId>,
    pub location: Option<Location>,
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
