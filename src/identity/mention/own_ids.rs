//! Finds the IDs that belong to a resource's object, and which of them a change invalidates.
//!
//! To tell that destroying a subnet breaks another stack, we match the IDs that the other stack
//! *mentions* in its attributes against the IDs that each [row](crate::StateRow) *owns*. One object
//! can have several: a subnet has both an ARN and a short ID such as `subnet-0123abcd`. IDs are
//! normalized and compared as hashes.

use gantrycd_language::eval::{Type, Value};
use serde::Deserialize;
use smallvec::SmallVec;

use crate::overlap::OverlapType;
use crate::partial_id::last_name;
use crate::{Address, Mode, ProviderRules, ResourceType, RowAttributes, StateRow};

use super::IdHash;
use super::names::Name;

/// The attributes in which providers record an object's ID.
pub const ID_ATTRIBUTES: [&str; 3] = ["arn", "id", "self_link"];

/// The attribute in which a data source lists the IDs it found.
pub const ID_LIST_ATTRIBUTE: &str = "arns";

/// ID hashes, sorted and deduplicated.
type OwnIds = SmallVec<IdHash, 4>;

/// Describes an attribute that holds an additional ID of an object or of one of its parts, such as
/// a table's `stream_arn`.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct FurtherId {
    /// The arguments that invalidate the ID when they change, even in an in-place update.
    pub changes_with: Vec<&'static str>,
    /// Whether the ID stays the same when the object is replaced.
    outlives_replacement: bool,
}

impl StateRow {
    /// Returns the IDs that belong to this managed resource's object. A type that merely reuses
    /// another object's ID doesn't own that ID.
    pub fn own_ids(&self) -> impl Iterator<Item = IdHash> + use<> {
        let mut ids = find_own_ids(&self.address, &self.attributes);
        // A type may reuse another object's ID without being marked as such in the table. In that
        // case the ID also appears among its mentions.
        ids.retain(|id| self.attributes.mentions.iter().all(|it| it.id != *id));
        ids.into_iter()
    }

    /// Returns the value of one of the [`ID_ATTRIBUTES`], if it was kept when reading the state. A
    /// short `id` can also be recovered from the ARN.
    pub fn find_id_text(&self, attribute: &str) -> Option<&str> {
        let recorded = |name| OverlapType::recorded_reference(&self.attributes, name);
        let known = ResourceType::find(&self.address.resource_type);
        let is_in_arn = attribute == "id" && known.has_short_id();
        recorded(attribute).or_else(|| recorded("arn").filter(|_| is_in_arn).map(last_name))
    }
}

/// Returns a placeholder for the cloud-generated ID of a resource whose state isn't available. The
/// hashed string contains NUL bytes, so the result doesn't match any real ID or name.
pub fn opaque_id(stack: &str, address: &Address) -> IdHash {
    IdHash::new(&format!("\0{stack}\0{address}"), false)
}

/// Whether the resource's object owns an ID that we can't predict from its arguments.
pub fn has_generated_id(address: &Address) -> bool {
    OwnerType::find(address).is_some_and(|owner| !owner.known.has_predictable_id())
}

/// Returns a resource instance's own IDs, including any that it also mentions.
pub fn find_own_ids(address: &Address, attributes: &RowAttributes) -> OwnIds {
    let mut ids = OwnIds::from(&*attributes.further_ids);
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

/// Finds a resource's own IDs and unique names that can't be derived from the stored `attributes`.
/// `texts` looks up the values at any attribute path in the state.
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
    // Fall back to predicting the names. Older providers don't record some hostnames, and those
    // from an emulator differ from the ones written in consumers' configuration.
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

/// Returns the IDs of `before` that an update or replacement invalidates. An ID that is merely
/// unknown afterwards is assumed to survive an update, unless one of its `changes_with` arguments
/// changes.
///
/// `old_text` looks up an attribute's value before the apply, and `is_changed` reports whether an
/// argument changes.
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

/// A managed resource type whose IDs belong to its own objects, as opposed to being copied from
/// another object.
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

    /// Hashes the normalized form of an ID. No suffix is stripped, because an object in a bucket
    /// doesn't own the bucket's ID.
    fn hash(&self, text: &str) -> Option<IdHash> {
        (self.rules.normalize)(text)?.hash()
    }

    /// Hashes an ID without its random suffix, if the type has one. The cloud accepts a secret's ID
    /// in this form too.
    fn hash_without_suffix(&self, id: &str) -> Option<IdHash> {
        if !self.known.has_random_suffix() {
            return None;
        }
        self.hash(id.rsplit_once('-')?.0)
    }

    /// Hashes the last segment of an ID, if that segment is a short ID of this type.
    fn hash_short_id(&self, id: &str) -> Option<IdHash> {
        let prefix = self.known.short_id?;
        let short = id.rsplit('/').next()?;
        if !short.starts_with(prefix) {
            return None;
        }
        self.hash(short)
    }
}
