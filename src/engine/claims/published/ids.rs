//! The keys by which the owner of an id and its users meet in the organization index.

use std::collections::BTreeSet;

use arcstr::ArcStr;

use crate::engine::claims::StackFacts;
use crate::engine::plan::Action;
use crate::engine::plan::uses::{OwnedIds, RowMention, StackIds};
use crate::identity::{IdHash, Mention, MentionKind, Realm};
use crate::inputs::project::RowId;
use crate::inputs::published::{IndexKey, IndexRow, IndexUsage};

use super::IndexSubject;

/// Stands for the attribute of a user in a hidden repository.
const HIDDEN_ATTRIBUTE: &str = "(hidden)";

/// An id, with everything that must be equal for two stacks to mean one object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ScopedId {
    hash: IdHash,
    pub realm: Option<Realm>,
    /// The account and the region, only for an id that is unique within them.
    placement: Option<[ArcStr; 2]>,
}

/// Each role has its own key in the index, so a user does not fetch thousands of other users.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum IdRole {
    Owner,
    User,
}

/// A row of a state owns or mentions an id.
pub(crate) struct RecordedId<'a> {
    pub id: ScopedId,
    pub row: RowId,
    /// `None` if the row owns the id.
    pub mention: Option<&'a RowMention>,
}

impl ScopedId {
    pub(crate) fn hash(&self) -> IdHash {
        self.hash
    }

    pub(super) fn key(&self, role: IdRole) -> IndexKey {
        let role = match role {
            IdRole::Owner => "owner",
            IdRole::User => "user",
        };
        let (hash, realm) = (
            self.hash.to_string(),
            self.realm.as_ref().map_or("", Realm::as_str),
        );
        let placement = self.placement.iter().flatten().map(ArcStr::as_str);
        IndexKey::new(["id", role, &hash, realm].into_iter().chain(placement))
    }

    /// The id without a realm. `None` if it needs an account and a region.
    pub(crate) fn unscoped(hash: IdHash) -> Option<Self> {
        (!hash.is_regional()).then_some(Self {
            hash,
            realm: None,
            placement: None,
        })
    }
}

impl RecordedId<'_> {
    pub(crate) fn subject(&self) -> IndexSubject {
        let role = self.mention.map_or(IdRole::Owner, |_| IdRole::User);
        IndexSubject::Id(self.id.clone(), role)
    }

    /// The subject that finds the users of an owned id, or the owners of a mentioned id.
    pub(super) fn counterpart(self) -> IndexSubject {
        IndexSubject::Id(
            self.id,
            self.mention.map_or(IdRole::User, |_| IdRole::Owner),
        )
    }
}

impl StackFacts {
    /// The ids of the state, once for each realm and placement in which they can be.
    pub(crate) fn recorded_ids(&self) -> Vec<RecordedId<'_>> {
        let realms = self.recorded_realms();
        let [accounts, regions] = &self.ids.owned.placements;
        let regional = accounts.iter().flat_map(|account| {
            (regions.iter()).map(|region| Some([account.clone(), region.clone()]))
        });
        let regional = Vec::from_iter(regional);
        let owned = self.ids.owned.ids.iter().map(|&(row, id)| (row, id, None));
        let mentions = self
            .ids
            .mentions
            .iter()
            .filter(|it| it.action != Action::Create);
        let mut ids = Vec::new();
        for (row, hash, mention) in
            owned.chain(mentions.map(|it| (it.row, it.mention.id, Some(it))))
        {
            let object = self.uses_of_row(row).first().filter(|_| mention.is_none());
            let own_realm = object.map(|object| [object.realm.as_ref()]);
            let placements = if hash.is_regional() {
                &regional[..]
            } else {
                &[None]
            };
            for realm in own_realm.as_ref().map_or(&realms[..], |it| it) {
                ids.extend(placements.iter().map(|placement| RecordedId {
                    id: ScopedId {
                        hash,
                        realm: realm.cloned(),
                        placement: placement.clone(),
                    },
                    row,
                    mention,
                }));
            }
        }
        ids
    }

    /// The realms of the managed objects, each once. A stack without objects has no realm.
    fn recorded_realms(&self) -> Vec<Option<&Realm>> {
        let keys = self.objects.keys().iter();
        let recorded = keys.filter(|key| key.timing.is_recorded() && !key.is_reader);
        let mut realms = BTreeSet::from_iter(recorded.map(|key| self.objects.realm(key)));
        if realms.is_empty() {
            realms.insert(None);
        }
        Vec::from_iter(realms)
    }
}

/// Collects the ids of a stack of another repository.
#[derive(Default)]
pub(super) struct IdsBuilder {
    owned: BTreeSet<(RowId, IdHash)>,
    mentions: BTreeSet<(RowId, Mention)>,
    realms: BTreeSet<Option<Realm>>,
    placements: [BTreeSet<ArcStr>; 2],
}

impl IdsBuilder {
    pub(super) fn add(&mut self, row: RowId, id: &ScopedId, published: &IndexRow) {
        match published.details.usage {
            IndexUsage::OwnsId { .. } => _ = self.owned.insert((row, id.hash)),
            IndexUsage::MentionsId {
                is_permission,
                is_binding,
                ..
            } => {
                let mention = Mention {
                    id: id.hash,
                    attribute: published.attribute().unwrap_or(HIDDEN_ATTRIBUTE.into()),
                    kind: MentionKind::new(is_permission, is_binding),
                };
                self.mentions.insert((row, mention));
            }
            _ => return,
        }
        self.realms.insert(id.realm.clone());
        for (known, part) in self
            .placements
            .iter_mut()
            .zip(id.placement.iter().flatten())
        {
            known.insert(part.clone());
        }
    }

    pub(super) fn finish(self) -> StackIds {
        let mentions = self.mentions.into_iter().map(|(row, mention)| RowMention {
            row,
            mention,
            action: Action::Keep,
        });
        let owned = OwnedIds {
            ids: self.owned.into_iter().collect(),
            placements: self.placements.map(Vec::from_iter),
        };
        StackIds {
            owned: owned.into(),
            mentions: mentions.collect(),
            lost: Box::default(),
            published_realms: self.realms.into_iter().collect(),
        }
    }
}
