//! Finds the IDs and names that a resource refers to, and the ones that belong to its own object.
//! This reveals dependencies between stacks that Terraform doesn't know about.
//!
//! A *mention* is an ID or plain name in one of a resource's attributes, such as a queue's ARN in
//! an IAM policy. If it matches an object that another stack manages, the two stacks are linked.
//!
//! State can contain secrets, so only hashes are stored. A plain name can be guessed from its hash,
//! so even that is only stored if there is a reason to; see `ReferringType::may_store`.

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
use gantrycd_language::eval::{HoleKind, has_hole_of};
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

/// The hash of a normalized ID or name. It is stored in cached state and in the organization index,
/// so the algorithm must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct IdHash(u64);

impl IdHash {
    /// Hashes an ID using SipHash-1-3 with a zero key, and replaces the lowest bit with
    /// `is_regional`.
    pub fn new(id: &str, is_regional: bool) -> Self {
        Self(SipHasher13::new().hash(id.as_bytes()) & !1 | u64::from(is_regional))
    }

    /// Hashes a plain name. This uses a different key than for IDs, so that a name doesn't match an
    /// ID with the same text.
    fn for_name(name: &[u8]) -> Self {
        Self(SipHasher13::new_with_keys(0, 1).hash(name) & !1)
    }

    /// Whether the ID is a short one that is only unique within one account and region.
    pub fn is_regional(self) -> bool {
        self.0 & 1 == 1
    }

    /// Parses the 16 hexadecimal digits that [`fmt::Display`] writes.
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

/// How strongly a resource depends on the object that it mentions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum MentionKind {
    /// The resource is bound to this particular object, so a replacement with the same ID won't
    /// work. For example, a policy stores its principal's hidden unique ID.
    Binding,
    Use,
    /// The ID is the `Resource` of an `Allow` statement. The policy remains valid if the object
    /// disappears.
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

/// The attributes through which a resource type is [bound](MentionKind::Binding) to the objects it
/// mentions.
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

/// An ID or plain name found in one of a resource's attributes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Mention {
    pub id: IdHash,
    /// The name of the top-level attribute that contains the mention.
    #[serde(deserialize_with = "attributes::deserialize_shared")]
    pub attribute: ArcStr,
    pub kind: MentionKind,
    /// The resource types that a plain name in this attribute can refer to. `None` for an ID, which
    /// is unambiguous without that context.
    pub target_types: Option<TargetTypes>,
}

impl Mention {
    pub fn is_id(&self) -> bool {
        self.target_types.is_none()
    }

    /// Whether this is a plain name in an attribute that doesn't suggest any resource type.
    pub fn is_bare_text(&self) -> bool {
        self.target_types.is_some_and(TargetTypes::is_empty)
    }
}

/// The rules for recognizing one provider's IDs.
pub(super) struct IdRules {
    /// Normalizes a string, or returns `None` if it isn't one of the provider's IDs. This is called
    /// for every string in every state, so it must be fast.
    pub normalize: fn(&str) -> Option<NormalId<'_>>,
    /// The attributes that hold a resource's own ID, for all of the provider's types.
    pub own_attributes: &'static [&'static str],
    /// The contents of the provider's `computed.json`, which lists the attributes that can't be set
    /// in the configuration.
    pub computed: &'static str,
}

/// An ID in the normalized form used for comparisons.
pub(super) struct NormalId<'a> {
    pub text: Cow<'a, str>,
    /// The service named in the ID, which determines the [suffixes](IdSuffix) that apply. Empty if
    /// the provider's IDs don't name a service.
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

    /// Hashes the first `end` bytes of the ID. Returns `None` if they contain a wildcard, a `{` or
    /// whitespace, which indicates a pattern or prose instead of a single object.
    fn hash_until(&self, end: usize) -> Option<IdHash> {
        let text = &self.text[..end];
        // Unlike `all`, `fold` lets the compiler test many bytes at once.
        let is_plain = |it: u8| (it > b' ') & (it != b'*') & (it != b'?') & (it != b'{');
        let is_exact = text.bytes().fold(true, |all, byte| all & is_plain(byte));
        let is_exact = is_exact && !has_hole_of(HoleKind::Lookup, text);
        is_exact.then(|| IdHash::new(text, self.is_regional))
    }

    fn hash(&self) -> Option<IdHash> {
        self.hash_until(self.text.len())
    }
}

/// Describes an ID suffix that names part of an object, such as `/index/NAME` after a DynamoDB
/// table's ARN. These come from `id_suffixes` in `types.json`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct IdSuffix {
    #[serde(default)]
    service: &'static str,
    /// The text that precedes the object's name in the normalized ID.
    name_after: &'static str,
    /// The text that starts the suffix.
    cut_at: &'static str,
    /// Whether the part can be removed on its own, like a table's stream. If so, the full ID is a
    /// mention as well as the object's ID.
    #[serde(default)]
    is_object: bool,
}

impl IdSuffix {
    fn find_start(&self, id: &str) -> Option<usize> {
        let name = id.find(self.name_after)? + self.name_after.len();
        Some(name + id[name..].find(self.cut_at)?)
    }
}

/// Calls `found` for each ID that `text` mentions. The text can be a single ID or a JSON document
/// that contains IDs.
pub fn find_ids(text: &str, found: &mut impl FnMut(IdHash, MentionKind)) {
    for id in IdFinder::search_text(text) {
        if let Some(kind) = id.kind_below("") {
            found(id.id, kind);
        }
    }
}

/// Hashes a string that consists of a single ID. Returns the hash of the object's ID without any
/// suffix and, if the suffix names a separately removable part, the hash of the full ID.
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

/// Hashes a string that is an ID in any of the clouds. Suffixes are kept, because an object in a
/// bucket, for example, doesn't own the bucket's ID.
pub(super) fn hash_whole_id(text: &str) -> Option<IdHash> {
    let mut rules = CLOUDS.iter().filter_map(|provider| provider.ids.as_ref());
    rules.find_map(|rules| (rules.normalize)(text))?.hash()
}
