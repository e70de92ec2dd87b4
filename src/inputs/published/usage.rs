//! Defines the JSON `details` column of the organization index, the database that repositories
//! publish to. Each row links a stack to a key, such as the hash of a bucket's identity, and this
//! column says how: the stack manages the bucket, reads it, mentions its name, and so on.
//!
//! This is a stored format, so changes must stay compatible. The column is visible even for hidden
//! repositories, so it only contains flags and hashes.

use std::ops::Not;

use gantrycd_identity::IdHash;
use gantrycd_identity::mention::{NameForm, TargetTypes, WordHash};
use gantrycd_identity::overlap::{ListEntry, OverlapEffect, OverlapKey};
use serde::{Deserialize, Serialize};

use super::IndexKey;

/// The facts about an index row that don't have a column of their own.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RowDetails {
    #[serde(flatten)]
    pub usage: IndexUsage,
    #[serde(flatten)]
    pub lifecycle: PublishedLifecycle,
}

/// How a published stack uses a key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum IndexUsage {
    Manages {
        /// Whether the ID comes from a tag or an inventory instead of from the provider.
        #[serde(default, skip_serializing_if = "Not::not")]
        is_declared: bool,
    },
    Reads {
        by: ReadBy,
    },
    WritesState {
        /// Whether the published outputs are known to be all of the state's outputs.
        has_all_outputs: bool,
    },
    ReadsState,
    DeclaresOutput,
    ReadsOutput {
        is_required: bool,
    },
    Overlaps(PublishedOverlap),
    /// The resource's object has this ID, which other resources can refer to.
    OwnsId {
        #[serde(with = "hexadecimal")]
        id: IdHash,
    },
    /// An attribute contains the ID of another stack's object. The attribute's name is appended to
    /// the row's address instead of being stored here, because it would reveal the type of a hidden
    /// resource.
    MentionsId {
        #[serde(with = "hexadecimal")]
        id: IdHash,
        #[serde(default, skip_serializing_if = "Not::not")]
        is_permission: bool,
        #[serde(default, skip_serializing_if = "Not::not")]
        is_binding: bool,
        /// Whether `ignore_changes` covers the attribute.
        #[serde(default, skip_serializing_if = "Not::not")]
        is_ignored: bool,
    },
    /// The resource's object has this name, which other resources can refer to. The name's
    /// attribute path is appended to the row's address, with slashes instead of dots.
    OwnsName {
        #[serde(with = "hexadecimal")]
        id: IdHash,
        form: NameForm,
        region: WordHash,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        parent: Option<NameHash>,
    },
    /// Like [`Self::MentionsId`], but the attribute contains a name instead of an ID.
    MentionsName {
        #[serde(with = "hexadecimal")]
        id: IdHash,
        #[serde(rename = "pointer", with = "target_types_text")]
        target_types: TargetTypes,
        region: WordHash,
        #[serde(default, skip_serializing_if = "Not::not")]
        is_ignored: bool,
    },
    /// The stack is defined by a backend file in Git, so deleting that file removes the stack. The
    /// row's key is the stack's key.
    HasBackendFile,
}

/// The hash of a name, serialized as a hexadecimal string because many JSON parsers would round a
/// 64-bit number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct NameHash(#[serde(with = "hexadecimal")] pub IdHash);

mod target_types_text {
    use serde::{Deserialize, Deserializer, Serializer, de};

    use super::TargetTypes;

    pub(crate) fn serialize<S: Serializer>(
        target_types: &TargetTypes,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(target_types)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<TargetTypes, D::Error> {
        let text = String::deserialize(deserializer)?;
        TargetTypes::parse(&text).ok_or_else(|| de::Error::custom("malformed pointer"))
    }
}

impl IndexUsage {
    /// Whether the stack reads an object, a state or an output.
    pub fn is_read(&self) -> bool {
        matches!(
            self,
            Self::Reads { .. } | Self::ReadsState | Self::ReadsOutput { .. }
        )
    }
}

/// How a data source identifies the object it reads.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadBy {
    /// By a lookup that might find a different object next time, such as a filter.
    Search,
    /// By the ID, or by the name at the end of the ID.
    Id,
    /// By a name that isn't part of the ID. Holds the hash of the name.
    Name(Box<str>),
}

/// A resource's use of something that different resources can conflict over: a slot (a bucket's
/// only policy), a list (a zone's networks) or a parent (the zone that contains a record).
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PublishedOverlap {
    #[serde(with = "hexadecimal")]
    pub key: OverlapKey,
    /// Identifies the overlap rule. See
    /// [`RuleId::stable_id`](gantrycd_identity::overlap::RuleId::stable_id).
    pub rule: u32,
    pub effect: OverlapEffect,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<ListEntry>,
    /// The key of the object that this resource manages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<IndexKey>,
}

/// The facts from the state that determine whether an apply destroys a resource's object.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct PublishedLifecycle {
    #[serde(skip_serializing_if = "Not::not")]
    pub is_deposed: bool,
    #[serde(skip_serializing_if = "Not::not")]
    pub is_tainted: bool,
    #[serde(skip_serializing_if = "Not::not")]
    pub skip_destroy: bool,
    #[serde(skip_serializing_if = "Not::not")]
    pub survives_destroy: bool,
    /// Whether the publisher didn't know `is_tainted`, `skip_destroy` and `survives_destroy`.
    #[serde(skip_serializing_if = "Not::not")]
    pub is_unknown: bool,
}

impl RowDetails {
    /// Returns the default details, which are stored as `NULL` in the column.
    pub fn plain(is_lookup: bool) -> Self {
        let usage = if is_lookup {
            IndexUsage::Reads { by: ReadBy::Search }
        } else {
            IndexUsage::Manages { is_declared: false }
        };
        usage.into()
    }

    /// Parses a row's `details` column. Returns `None` if it can't be parsed, as with a kind of
    /// usage added by a later release.
    pub fn from_column(text: Option<&str>, is_lookup: bool) -> Option<Self> {
        text.map_or(Some(Self::plain(is_lookup)), |text| {
            serde_json::from_str(text).ok()
        })
    }

    pub fn to_column(&self) -> Option<String> {
        let is_plain = *self == Self::plain(false) || *self == Self::plain(true);
        (!is_plain).then(|| serde_json::json!(self).to_string())
    }
}

impl From<IndexUsage> for RowDetails {
    fn from(usage: IndexUsage) -> Self {
        let lifecycle = PublishedLifecycle::default();
        Self { usage, lifecycle }
    }
}

/// Serializes 64-bit hashes as hexadecimal strings, because other programs lose precision on JSON
/// numbers that large.
mod hexadecimal {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<T: Copy + Into<u64>, S: Serializer>(
        hash: &T,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        to.collect_str(&format_args!("{:016x}", Into::<u64>::into(*hash)))
    }

    pub(super) fn deserialize<'de, T: From<u64>, D: Deserializer<'de>>(
        from: D,
    ) -> Result<T, D::Error> {
        let bits = u64::from_str_radix(&String::deserialize(from)?, 16);
        bits.map(T::from).map_err(D::Error::custom)
    }
}
