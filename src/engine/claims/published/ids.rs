//! Builds the organization index keys that match the *owner* of an ID or name with its *users* in
//! other repositories, and turns the index's answers back into facts.
//!
//! For example, one repository publishes that it owns a subnet, while another publishes a
//! *mention*: the subnet's ID appears in its `subnet_ids`. Each then queries the key for the
//! opposite role. Keys include the *realm* (an optional tag value that separates environments such
//! as emulators) and, where necessary, the account and region, so that unrelated objects with the
//! same ID don't match. Unlike a [row](gantrycd_identity::StateRow), an `IndexRow` is a database
//! record.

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

/// An ID or name, plus everything else that must match for two stacks to mean the same object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ScopedId {
    hash: IdHash,
    pub realm: Option<Realm>,
    /// The account and region. Only set for an ID that is unique within them rather than globally.
    placement: Option<[ArcStr; 2]>,
    /// The provider and scope. Only set for a name. The region is omitted because either side may
    /// not know it, and the scope is omitted in the key for a global name.
    place: Option<Place>,
}

/// Whether a stack owns an ID or mentions it. Each role has its own key in the index, so that a
/// user's query doesn't fetch thousands of other users.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum IdRole {
    Owner,
    User,
}

/// An ID or name that a resource instance in the state owns or mentions.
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
    /// Returns the place to use in each key. An ID has a single key without a place. A mentioned
    /// name can have two, since it may refer to an object in its own scope or to a global one.
    fn list_places(self) -> Vec<Option<Place>> {
        let (place, is_global, is_local) = match self {
            Self::OwnName(name) => {
                let is_global = name.is_global || name.form == NameForm::Generated;
                (name.place, is_global, !is_global)
            }
            Self::Mention(used) if !used.mention.is_id() => (used.place, true, true),
            Self::OwnId | Self::Mention(_) => return vec![None],
        };
        // Scope labels are left out, because another repository may use the same label for a
        // different account.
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

    /// Builds an ID without a realm or place. Returns `None` for a regional ID, which needs an
    /// account and region.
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

    /// Returns the subject to query: the users of an owned ID, or the owners of a mentioned one.
    pub(super) fn counterpart(self) -> IndexSubject {
        let role = match self.role {
            RecordedAs::OwnId | RecordedAs::OwnName(_) => IdRole::User,
            RecordedAs::Mention(_) => IdRole::Owner,
        };
        IndexSubject::Id(self.id, role)
    }
}

impl StackFacts {
    /// Lists the IDs and names in the state, repeated for each realm, account and region they could
    /// be in.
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

    /// Lists the owned and mentioned IDs and names to publish.
    ///
    /// A plain name is skipped unless its attribute refers to some resource type, because its hash
    /// could be guessed and it would never cause a warning. Data sources with an identity are
    /// skipped too, since they are published as readers of the object.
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

    /// Returns the distinct realms of the managed objects in the state, or a single `None` if there
    /// aren't any.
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

/// Rebuilds the IDs of a stack in another repository from its published records.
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
            // A mentioned name can arrive under two keys, only one of which includes the scope.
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
            // A name is too ambiguous without its resource type, which hidden repositories don't
            // expose.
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
