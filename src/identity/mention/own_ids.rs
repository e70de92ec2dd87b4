//! Finds the ids by which other resources can mention the object of a row.

use gantrycd_language::eval::{Type, Value};
use serde::Deserialize;
use smallvec::SmallVec;

use crate::overlap::OverlapType;
use crate::placeholder::last_name;
use crate::{Address, Mode, ProviderRules, ResourceType, RowAttributes, StateRow};

use super::IdHash;
use super::names::Name;

/// The attributes in which providers write the id of an object.
pub const ID_ATTRIBUTES: [&str; 3] = ["arn", "id", "self_link"];

/// The attribute in which a data source lists the ids that it finds.
pub const ID_LIST_ATTRIBUTE: &str = "arns";

/// Sorted, each once.
type OwnIds = SmallVec<[IdHash; 4]>;

/// An attribute with another id of the object, or with the id of one of its parts.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct FurtherId {
    /// The arguments whose change ends the id, also in an update.
    pub changes_with: Vec<&'static str>,
    /// Whether the new object of a replacement has the id again.
    outlives_replacement: bool,
}

impl StateRow {
    /// The ids that the object of a managed row owns. A type that carries the id of another object
    /// owns none.
    pub fn own_ids(&self) -> impl Iterator<Item = IdHash> + use<> {
        let mut ids = find_own_ids(&self.address, &self.attributes);
        // The table may lack a type that carries an id. Its row then mentions this id.
        ids.retain(|id| self.attributes.mentions.iter().all(|it| it.id != *id));
        ids.into_iter()
    }

    /// The text of one of the [`ID_ATTRIBUTES`], if a rule has stored it.
    pub fn find_id_text(&self, attribute: &str) -> Option<&str> {
        let recorded = |name| OverlapType::recorded_reference(&self.attributes, name);
        let known = ResourceType::find(&self.address.resource_type);
        let is_in_arn = attribute == "id" && known.has_short_id();
        recorded(attribute).or_else(|| recorded("arn").filter(|_| is_in_arn).map(last_name))
    }
}

/// Stands for the id that the cloud has generated for a resource whose state is unknown. No text has
/// this hash, so it is never an identity or a name.
pub fn opaque_id(stack: &str, address: &Address) -> IdHash {
    IdHash::new(&format!("\0{stack}\0{address}"), false)
}

/// Whether its object owns an id that no rule derives from its arguments.
pub fn has_generated_id(address: &Address) -> bool {
    OwnerType::find(address).is_some_and(|owner| !owner.known.has_predictable_id())
}

/// The ids of a row, also if it mentions them.
pub fn find_own_ids(address: &Address, attributes: &RowAttributes) -> OwnIds {
    let mut ids = OwnIds::from_slice(&attributes.further_ids);
    let text = |name: &str| attributes.text(name).map(|it| it.as_str());
    if let Some(owner) = OwnerType::find(address) {
        ids.extend(owner.usual_ids().filter_map(|name| owner.hash(text(name)?)));
        ids.extend(text("arn").and_then(|arn| owner.hash_short_id(arn)));
        ids.extend(text("arn").and_then(|arn| owner.hash_without_suffix(arn)));
    }
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// The own ids and names that the kept `attributes` do not show. `texts` finds the values at any path
/// in the state.
pub fn find_further_ids<'a, Texts: Iterator<Item = &'a str>>(
    address: &Address,
    attributes: &RowAttributes,
    texts: impl Fn(&'static str) -> Texts,
) -> Box<[IdHash]> {
    if address.mode == Mode::Data {
        return Box::default();
    }
    let known = ResourceType::find(&address.resource_type);
    let names = known
        .names
        .iter()
        .flat_map(|path| texts(path))
        .filter_map(Name::find);
    let mut ids: OwnIds = names.map(|name| name.id).collect();
    // Older providers lack some hosts, and an emulator has other ones than the code of their users.
    if ids.is_empty()
        && !known.name_forms.is_empty()
        && let Some(id) = attributes.full_id().or(attributes.text("id"))
    {
        let argument = |name: &str| {
            let recorded = known
                .used_arguments()
                .find(|it| *it == name)
                .and_then(|it| texts(it).next());
            let in_id = || {
                Some(
                    known
                        .list_names_in(id)
                        .iter()
                        .find(|it| it.argument == name)?
                        .text,
                )
            };
            recorded
                .or_else(in_id)
                .map_or(Value::null(Type::Text), Value::text)
        };
        ids.extend(known.fill_names(&argument, &|part| {
            Some(known.find_placement(id, part)?.into())
        }));
    }
    if let Some(owner) = OwnerType::find(address) {
        let further = owner.known.further_ids.keys().flat_map(|name| texts(name));
        ids.extend(further.filter_map(|id| owner.hash(id)));
        ids.extend(texts("id").filter_map(|id| owner.hash_short_id(id)));
    }
    if !ids.is_empty() {
        let shown = find_own_ids(address, attributes);
        ids.retain(|id| !shown.contains(id));
        ids.sort_unstable();
        ids.dedup();
    }
    ids.into_boxed_slice()
}

/// The own ids of `before` that an update or a replacement ends. An id that is unknown afterwards is
/// lost only in a replacement.
///
/// `old_text` finds an attribute before the apply. `is_changed` says whether an argument changes.
pub fn find_lost_ids<'a>(
    before: &StateRow,
    after: &StateRow,
    is_replacement: bool,
    old_text: impl Fn(&str) -> Option<&'a str>,
    is_changed: impl Fn(&str) -> bool,
) -> Vec<IdHash> {
    let owner = OwnerType::find(&before.address);
    let kept = find_own_ids(&after.address, &after.attributes);
    let is_lost = |id: &IdHash| {
        let Some(owner) = &owner else {
            return is_replacement;
        };
        let mut further = owner.known.further_ids.iter();
        match further.find(|(name, _)| old_text(name).and_then(|it| owner.hash(it)) == Some(*id)) {
            Some((_, rule)) => {
                is_replacement && !rule.outlives_replacement
                    || rule.changes_with.iter().any(|name| is_changed(name))
            }
            None => {
                let has_other_id = |name| after.attributes.text(name).is_some() && is_changed(name);
                is_replacement || owner.usual_ids().any(has_other_id)
            }
        }
    };
    let ids = before.own_ids().filter(|id| !kept.contains(id));
    ids.filter(is_lost).collect()
}

/// A type whose managed rows own their ids.
struct OwnerType {
    known: &'static ResourceType,
    rules: &'static super::IdRules,
}

impl OwnerType {
    fn find(address: &Address) -> Option<Self> {
        let rules = ProviderRules::for_type(&address.resource_type)
            .ids
            .as_ref()?;
        let known = ResourceType::find(&address.resource_type);
        let is_owner = address.mode == Mode::Managed && !known.carries_id;
        (is_owner && known.foreign_id.is_none()).then_some(Self { known, rules })
    }

    fn usual_ids(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.rules.own_attributes.iter().copied()
    }

    /// Hashes the normal form of an id. No suffix is cut: an object in a bucket does not own the id
    /// of the bucket.
    fn hash(&self, text: &str) -> Option<IdHash> {
        (self.rules.normalize)(text)?.hash()
    }

    /// Hashes an id without its random suffix, if the type has one. The cloud also finds a secret
    /// by its id without the random suffix.
    fn hash_without_suffix(&self, id: &str) -> Option<IdHash> {
        if !self.known.has_random_suffix() {
            return None;
        }
        self.hash(id.rsplit_once('-')?.0)
    }

    /// Hashes the last segment of an id, if it is a short id of this type.
    fn hash_short_id(&self, id: &str) -> Option<IdHash> {
        let prefix = self.known.short_id?;
        let short = id.rsplit('/').next()?;
        if !short.starts_with(prefix) {
            return None;
        }
        self.hash(short)
    }
}
