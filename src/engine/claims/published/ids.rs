//! The keys by which the owner of an id or a name and its users meet in the organization index.
//!
//! For example, one repository publishes that it owns a subnet, and another one that it mentions
//! the subnet's id in `subnet_ids`. Each of them asks for the key of the other role.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_identity::mention::NameForm;
use gantrycd_identity::{Address, IdHash, Mention, Mode, Realm};
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::published::{IndexKey, IndexRow, IndexUsage};
use gantrycd_plan::uses::{ObjectName, OwnedIds, RowMention, StackIds};
use gantrycd_plan::{Action, Place, PlaceScope};

use super::IndexSubject;
use crate::index::facts::StackFacts;

/// An id or a name, with everything that must be equal for two stacks to mean one object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ScopedId {
    hash: IdHash,
    pub realm: Option<Realm>,
    /// The account and the region, only for an id that is unique within them.
    placement: Option<[ArcStr; 2]>,
    /// Only for a name. It has no region, which either side may lack. It has no scope if the name
    /// can be global.
    place: Option<Place>,
}

/// Whether a stack owns or mentions an id. Each role has its own key in the index, so a user does
/// not fetch thousands of other users.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum IdRole {
    Owner,
    User,
}

/// A row of a state owns or mentions an id.
pub struct RecordedId<'a> {
    pub id: ScopedId,
    pub row: RowId,
    pub role: RecordedAs<'a>,
}

#[derive(Clone, Copy)]
pub enum RecordedAs<'a> {
    OwnId,
    OwnName(ObjectName),
    Mention(&'a RowMention),
}

impl RecordedAs<'_> {
    /// The places of its keys. An id has none.
    fn list_places(self) -> Vec<Option<Place>> {
        let (place, is_global, is_local) = match self {
            Self::OwnName(name) => {
                let is_global = name.is_global || name.form == NameForm::Generated;
                (name.place, is_global, !is_global)
            }
            Self::Mention(used) if !used.mention.is_id() => (used.place, true, true),
            Self::OwnId | Self::Mention(_) => return vec![None],
        };
        // Another repository can have the same label for another scope.
        let scope = place
            .scope
            .filter(|scope| is_local && matches!(scope, PlaceScope::Id(_)));
        let mut scopes = vec![scope];
        if is_global && scope.is_some() {
            scopes.push(None);
        }
        let provider = place.provider;
        scopes
            .into_iter()
            .map(|scope| {
                Some(Place {
                    provider,
                    scope,
                    ..Place::default()
                })
            })
            .collect()
    }
}

impl ScopedId {
    pub fn hash(&self) -> IdHash {
        self.hash
    }

    pub(super) fn key(&self, role: IdRole) -> IndexKey {
        let role = match role {
            IdRole::Owner => "owner",
            IdRole::User => "user",
        };
        let hash = self.hash.to_string();
        let realm = self.realm.as_ref().map_or("", Realm::as_str);
        let placement = self.placement.iter().flatten().map(ArcStr::as_str);
        let place = self.place.map(|place| match place.scope {
            Some(PlaceScope::Id(scope)) => format!("{}:{:x}", place.provider, u32::from(scope)),
            Some(PlaceScope::Label(_)) | None => place.provider.to_string(),
        });
        IndexKey::new(
            ["id", role, &hash, realm]
                .into_iter()
                .chain(placement)
                .chain(place.as_deref()),
        )
    }

    /// The id without a realm. `None` if it needs an account and a region.
    pub fn unscoped(hash: IdHash) -> Option<Self> {
        (!hash.is_regional()).then_some(Self {
            hash,
            realm: None,
            placement: None,
            place: None,
        })
    }
}

impl RecordedId<'_> {
    pub fn subject(&self) -> IndexSubject {
        let role = match self.role {
            RecordedAs::OwnId | RecordedAs::OwnName(_) => IdRole::Owner,
            RecordedAs::Mention(_) => IdRole::User,
        };
        IndexSubject::Id(self.id.clone(), role)
    }

    /// The subject that finds the users of an owned id, or the owners of a mentioned id.
    pub(super) fn counterpart(self) -> IndexSubject {
        let role = match self.role {
            RecordedAs::OwnId | RecordedAs::OwnName(_) => IdRole::User,
            RecordedAs::Mention(_) => IdRole::Owner,
        };
        IndexSubject::Id(self.id, role)
    }
}

impl StackFacts {
    /// The ids of the state, once for each realm and placement in which they can be.
    pub fn recorded_ids(&self) -> Vec<RecordedId<'_>> {
        let realms = self.recorded_realms();
        let [accounts, regions] = &self.ids.owned.placements;
        let regional: Vec<_> = accounts
            .iter()
            .flat_map(|account| {
                (regions.iter()).map(|region| Some([account.clone(), region.clone()]))
            })
            .collect();
        let mut ids = Vec::new();
        for (row, hash, role) in self.list_shared_hashes() {
            let own_realm = match (role, self.uses_of_row(row).first()) {
                (RecordedAs::Mention(_), _) | (_, None) => None,
                (_, Some(object)) => Some([object.realm.clone()]),
            };
            let placements = if hash.is_regional() {
                &regional[..]
            } else {
                &[None]
            };
            let places = role.list_places();
            for realm in own_realm.as_ref().map_or(&realms[..], |it| it) {
                for placement in placements {
                    ids.extend(places.iter().map(|place| RecordedId {
                        id: ScopedId {
                            hash,
                            realm: realm.clone(),
                            placement: placement.clone(),
                            place: *place,
                        },
                        row,
                        role,
                    }));
                }
            }
        }
        ids
    }

    /// Lists the owned and mentioned ids and names to publish. The index gets no text that points
    /// to no type: it could be guessed, and would never warn. The rules for readers publish the
    /// data sources that they know.
    fn list_shared_hashes(&self) -> Vec<(RowId, IdHash, RecordedAs<'_>)> {
        let ids = &self.ids;
        let mut all: Vec<_> = ids
            .owned
            .ids
            .iter()
            .map(|&(row, id)| (row, id, RecordedAs::OwnId))
            .collect();
        for (row, name) in &ids.owned.names {
            let place = name.place.completed_by(&ids.provider_places);
            all.push((
                *row,
                name.id,
                RecordedAs::OwnName(ObjectName { place, ..*name }),
            ));
        }
        for used in &ids.mentions {
            let has_rule = used.is_read && !self.uses_of_row(used.row).is_empty();
            if used.action != Action::Create
                && !used.mention.is_bare_text()
                && !used.is_hint
                && !has_rule
            {
                all.push((used.row, used.mention.id, RecordedAs::Mention(used)));
            }
        }
        all
    }

    /// The realms of the managed objects, each once. A stack without objects has no realm.
    fn recorded_realms(&self) -> Vec<Option<Realm>> {
        let recorded = self
            .objects
            .keys()
            .iter()
            .filter(|key| key.timing.is_recorded() && !key.is_reader);
        let mut realms: BTreeSet<_> = recorded.map(|key| self.objects.realm(key)).collect();
        if realms.is_empty() {
            realms.insert(None);
        }
        realms.into_iter().map(Option::<&Realm>::cloned).collect()
    }
}

/// Collects the ids of a stack of another repository.
#[derive(Default)]
pub(super) struct IdsBuilder {
    owned: BTreeSet<(RowId, IdHash)>,
    names: BTreeSet<(RowId, ObjectName)>,
    mentions: BTreeMap<(RowId, Mention), (Place, bool)>,
    realms: BTreeSet<Option<Realm>>,
    placements: [BTreeSet<ArcStr>; 2],
}

impl IdsBuilder {
    pub(super) fn add(&mut self, row: RowId, id: &ScopedId, published: &IndexRow) {
        let address = published.resource_address().and_then(Address::parse);
        let mut place = id.place.unwrap_or_default();
        if let IndexUsage::OwnsName { region, .. } | IndexUsage::MentionsName { region, .. } =
            published.details.usage
        {
            place.region = region;
        }
        if let Some(mention) = published.mention() {
            let is_read = address.is_some_and(|it| it.mode == Mode::Data);
            // Of the two keys of a name, one has the scope.
            let known = self
                .mentions
                .entry((row, mention))
                .or_insert((place, is_read));
            known.0.scope = known.0.scope.or(place.scope);
        } else if let Some((name, address)) = published.own_name().zip(address) {
            self.names
                .insert((row, ObjectName::new(&name, &address, place)));
        } else if matches!(published.details.usage, IndexUsage::OwnsId { .. }) {
            self.owned.insert((row, id.hash));
        } else {
            // A name says too little without its type, which a hidden repository does not show.
            return;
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
        let mentions = self
            .mentions
            .into_iter()
            .map(|((row, mention), (place, is_read))| RowMention {
                row,
                mention,
                action: Action::Keep,
                place,
                is_read,
                is_hint: false,
            });
        let owned = OwnedIds {
            ids: self.owned.into_iter().collect(),
            names: self.names.into_iter().collect(),
            placements: self.placements.map(Vec::from_iter),
        };
        StackIds {
            owned: owned.into(),
            mentions: mentions.collect(),
            lost: Box::default(),
            provider_places: Box::default(),
            published_realms: self.realms.into_iter().collect(),
        }
    }
}
