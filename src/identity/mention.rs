//! Finds the ids and names that a resource mentions, and those that it owns. Two stacks are linked if
//! one of them mentions an id or a name of the other's object.
//!
//! Only hashes are kept. A plain name can be guessed from its hash, so a row keeps it only with
//! a reason: see `ReferringType::may_store`.

mod attributes;
mod document;
mod keys;
pub(crate) mod names;
mod own_ids;
mod own_names;
mod parent;
mod parts;
pub(crate) mod plain_name;
pub(crate) mod references;
mod target_types;

use std::borrow::Cow;
use std::fmt;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};
use siphasher::sip::SipHasher13;

use super::CLOUDS;
use super::tables::TABLES;

pub use attributes::{can_mention, has_objects, is_echo, is_hint, is_kept_if_unset};
pub use document::{FoundId, IdFinder, is_unrepresentable};
pub use keys::{KeyMeaning, is_policy_key};
pub use names::{is_ignored_start, replace_accounts};
pub(super) use own_ids::FurtherId;
pub use own_ids::{
    ID_ATTRIBUTES, ID_LIST_ATTRIBUTE, find_further_ids, find_lost_ids, find_own_ids,
    has_generated_id, opaque_id,
};
pub use own_names::{Guess, NameForm, OwnName, RecordedTexts};
pub use parent::read_parent;
pub(crate) use parts::ObjectPart;
pub(crate) use plain_name::NameShape;
pub use plain_name::PlainName;
pub use references::{ReferringType, is_found_object};
pub use target_types::{Fit, TargetTypes, TypeWords, WordHash};

/// Stands for an id or a name in its normal form. Inventories and the organization index store it, so it must
/// never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct IdHash(u64);

impl IdHash {
    /// Hashes an id by SipHash-1-3 with a zero key. `is_regional` replaces the lowest bit.
    pub fn new(id: &str, is_regional: bool) -> Self {
        Self(SipHasher13::new().hash(id.as_bytes()) & !1 | u64::from(is_regional))
    }

    /// Hashes a plain name. The key of the hash differs from that for ids, so a name never equals
    /// an id.
    fn for_name(name: &[u8]) -> Self {
        Self(SipHasher13::new_with_keys(0, 1).hash(name) & !1)
    }

    /// Whether the id is so short that it is unique only within one account and region.
    pub fn is_regional(self) -> bool {
        self.0 & 1 == 1
    }

    /// Reads the text that [`fmt::Display`] writes.
    pub fn parse(text: &str) -> Option<Self> {
        let hash = u64::from_str_radix(text, 16).ok()?;
        (text.len() == 16).then_some(Self(hash))
    }
}

impl From<IdHash> for u64 {
    fn from(id: IdHash) -> Self {
        id.0
    }
}

impl From<u64> for IdHash {
    fn from(bits: u64) -> Self {
        Self(bits)
    }
}

impl fmt::Display for IdHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// How much a resource needs the object that it mentions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum MentionKind {
    /// The resource is bound to this very object, so a new one with the same id does not serve it. For
    /// example, a policy stores the hidden unique id of its principal.
    Binding,
    Use,
    /// The id is the `Resource` of a statement that allows. The policy stays valid without it.
    Permission,
}

impl MentionKind {
    pub fn new(is_permission: bool, is_binding: bool) -> Self {
        if is_permission {
            Self::Permission
        } else if is_binding {
            Self::Binding
        } else {
            Self::Use
        }
    }
}

/// The attributes by which the resources of a type are [bound](MentionKind::Binding) to an object.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "lowercase", bound(deserialize = "'de: 'static"))]
pub(super) enum BindingAttributes {
    Only(Vec<&'static str>),
    Except(Vec<&'static str>),
}

impl BindingAttributes {
    fn contains(&self, attribute: &str) -> bool {
        match self {
            Self::Only(names) => names.contains(&attribute),
            Self::Except(names) => !names.contains(&attribute),
        }
    }
}

/// An id or a plain name in an attribute of a resource.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Mention {
    pub id: IdHash,
    /// The name of the top-level attribute.
    #[serde(deserialize_with = "attributes::deserialize_shared")]
    pub attribute: ArcStr,
    pub kind: MentionKind,
    /// `None` for an id, which needs no attribute to show its type.
    pub target_types: Option<TargetTypes>,
}

impl Mention {
    pub fn is_id(&self) -> bool {
        self.target_types.is_none()
    }

    /// Whether it is a plain name, and its attribute points to no type.
    pub fn is_bare_text(&self) -> bool {
        self.target_types.is_some_and(TargetTypes::is_empty)
    }
}

/// The ids of one provider.
pub(super) struct IdRules {
    /// `None` if the text is no id of the provider. It is called for each text of each state.
    pub normalize: fn(&str) -> Option<NormalId<'_>>,
    /// The attributes in which each type has its own id.
    pub own_attributes: &'static [&'static str],
    /// The text of its `computed.json`, which has the attributes that no configuration can set.
    pub computed: &'static str,
}

/// An id in the spelling by which it is compared.
pub(super) struct NormalId<'a> {
    pub text: Cow<'a, str>,
    /// Chooses the [suffixes](IdSuffix) within a provider. Empty if its ids name no service.
    pub service: &'a str,
    pub is_regional: bool,
}

impl<'a> NormalId<'a> {
    pub(super) fn new(text: impl Into<Cow<'a, str>>) -> Self {
        Self {
            text: text.into(),
            service: "",
            is_regional: false,
        }
    }

    /// Hashes a start of the id, unless it stands for several objects or is a sentence.
    fn hash_until(&self, end: usize) -> Option<IdHash> {
        let text = &self.text[..end];
        // Unlike `all`, `fold` lets the compiler test many bytes at once.
        let is_plain = |it: u8| (it > b' ') & (it != b'*') & (it != b'?') & (it != b'{');
        let is_exact = text.bytes().fold(true, |all, byte| all & is_plain(byte));
        is_exact.then(|| IdHash::new(text, self.is_regional))
    }

    fn hash(&self) -> Option<IdHash> {
        self.hash_until(self.text.len())
    }
}

/// One element of `id_suffixes` in `types.json`: the end of an id that names a part of an object.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct IdSuffix {
    #[serde(default)]
    service: &'static str,
    /// The text before the name of the object, in the normal form.
    name_after: &'static str,
    /// The start of the suffix.
    cut_at: &'static str,
    /// Whether the part can be removed alone, such as a stream. The whole id then counts too.
    #[serde(default)]
    is_object: bool,
}

impl IdSuffix {
    fn find_start(&self, id: &str) -> Option<usize> {
        let name = id.find(self.name_after)? + self.name_after.len();
        Some(name + id[name..].find(self.cut_at)?)
    }
}

/// Reports the ids that a text mentions. The text is one id, or a JSON document with ids.
pub fn find_ids(text: &str, found: &mut impl FnMut(IdHash, MentionKind)) {
    for id in IdFinder::search_text(text) {
        if let Some(kind) = id.kind_below("") {
            found(id.id, kind);
        }
    }
}

/// The ids that a text stands for as a whole: that of an object, and perhaps that of its part.
fn hash_mentioned_id(text: &str) -> [Option<IdHash>; 2] {
    let mut forms = TABLES[..CLOUDS.len()]
        .iter()
        .filter_map(|table| Some((table, (table.provider.ids.as_ref()?.normalize)(text)?)));
    let Some((table, id)) = forms.next() else {
        return [None; 2];
    };
    let mut suffixes = table
        .id_suffixes()
        .iter()
        .filter(|suffix| suffix.service == id.service);
    match suffixes.find_map(|suffix| Some((suffix, suffix.find_start(&id.text)?))) {
        Some((suffix, start)) if suffix.is_object => [id.hash_until(start), id.hash()],
        Some((_, start)) => [id.hash_until(start), None],
        None => [id.hash(), None],
    }
}

/// Hashes a text that is an id of any cloud. No suffix is cut: an object in a bucket does not own
/// the id of the bucket.
pub(super) fn hash_whole_id(text: &str) -> Option<IdHash> {
    let mut rules = CLOUDS.iter().filter_map(|provider| provider.ids.as_ref());
    rules.find_map(|rules| (rules.normalize)(text))?.hash()
}
