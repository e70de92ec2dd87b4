//! The column `details`: how a row uses its key. It is a stored format.
//!
//! Readers also see it for hidden repositories, so it has only flags and hashes.

use std::ops::Not;

use gantrycd_identity::IdHash;
use gantrycd_identity::mention::{NameForm, TargetTypes, WordHash};
use gantrycd_identity::overlap::{ListEntry, OverlapEffect, OverlapKey};
use serde::{Deserialize, Serialize};

use super::IndexKey;

/// Everything about a row that has no column of its own.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RowDetails {
    #[serde(flatten)]
    pub usage: IndexUsage,
    #[serde(flatten)]
    pub lifecycle: PublishedLifecycle,
}

/// The way in which a published stack uses a key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum IndexUsage {
    Manages {
        /// Whether the id is not the provider's, but from a tag or an inventory.
        #[serde(default, skip_serializing_if = "Not::not")]
        is_declared: bool,
    },
    Reads {
        by: ReadBy,
    },
    WritesState {
        /// Whether the state certainly has no other outputs than the published ones.
        has_all_outputs: bool,
    },
    ReadsState,
    DeclaresOutput,
    ReadsOutput {
        is_required: bool,
    },
    Overlaps(PublishedOverlap),
    /// Other resources can mention the object by this id.
    OwnsId {
        #[serde(with = "hexadecimal")]
        id: IdHash,
    },
    /// An attribute has the id of another stack's object. Its name ends the address of the row,
    /// because it would reveal the type of a hidden resource.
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
    /// Other resources can mention the object by this name. Its path ends the address of the row,
    /// with a slash for each dot.
    OwnsName {
        #[serde(with = "hexadecimal")]
        id: IdHash,
        form: NameForm,
        region: WordHash,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        parent: Option<NameHash>,
    },
    /// Like [`Self::MentionsId`], for a name.
    MentionsName {
        #[serde(with = "hexadecimal")]
        id: IdHash,
        #[serde(rename = "pointer", with = "target_types_text")]
        target_types: TargetTypes,
        region: WordHash,
        #[serde(default, skip_serializing_if = "Not::not")]
        is_ignored: bool,
    },
    /// A backend file in Git defines the stack, so deleting that file removes the stack. The row
    /// has the key of the stack.
    HasBackendFile,
}

/// The hash of a name as text, because many readers of JSON would round a number.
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

/// How a data source asks for its object.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadBy {
    /// It may find another object, for example with a filter.
    Search,
    /// By the id, or by the name at the end of the id.
    Id,
    /// By a name that the id does not show. Has the hash of the name.
    Name(Box<str>),
}

/// The use of a slot, a list or a parent.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PublishedOverlap {
    #[serde(with = "hexadecimal")]
    pub key: OverlapKey,
    /// See [`RuleId::stable_id`](gantrycd_identity::overlap::RuleId::stable_id).
    pub rule: u32,
    pub effect: OverlapEffect,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<ListEntry>,
    /// The key of the object that the same resource manages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<IndexKey>,
}

/// The recorded facts that decide whether an apply destroys the object of a resource.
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
    /// Whether the publisher did not know the last three.
    #[serde(skip_serializing_if = "Not::not")]
    pub is_unknown: bool,
}

impl RowDetails {
    /// The details that a null in the column stands for.
    pub fn plain(is_lookup: bool) -> Self {
        let usage = if is_lookup {
            IndexUsage::Reads { by: ReadBy::Search }
        } else {
            IndexUsage::Manages { is_declared: false }
        };
        usage.into()
    }

    /// Parses the column `details` of a row. Returns `None` for a use that only a later version
    /// knows.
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

/// Other programs lose digits of a JSON number with 64 bits.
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
