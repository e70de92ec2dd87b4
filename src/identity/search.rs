//! Describes the data sources that look up objects by tags and filters rather than by ID.
//!
//! A lookup such as `data "aws_vpc"` with `tags = { Name = "main" }` depends on whichever object
//! matches, so retagging a VPC in one stack can break another. To detect this, both an object's
//! tags and attributes and a lookup's filters are represented as [`Property`] values. Tags can
//! contain people's names, so a property only stores short hashes of its name and value.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::ResourceType;

/// The prefix of a filter name that matches on a tag.
pub const TAG_FILTER: &str = "tag:";

/// The tag that most lookups use to find a single object.
pub const NAME_TAG: &str = "Name";

/// The type of the nested block that holds a filter's `name` and `values`.
pub const FILTER_BLOCK: &str = "filter";

/// The attribute that the cloud generates for each new object.
pub const GENERATED_ATTRIBUTE: &str = "id";

/// The `search` field of a type's table entry. It is set if the type's data source is a lookup, or
/// if a lookup can find the type's objects.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SearchType {
    /// The resource type that usually manages the objects found. Its entry defines the filters.
    pub finds: &'static str,
    /// Whether the data source returns all matches. Otherwise, it fails unless there is exactly
    /// one.
    #[serde(default)]
    pub is_list: bool,
    /// Whether the data source also selects by arguments that no filter covers, such as a domain.
    /// If so, losing its object is judged as for any other data source.
    #[serde(default)]
    pub has_further_arguments: bool,
    /// Maps Boolean arguments to the nested block whose presence they select on. For example,
    /// `private_zone` selects the zones with a `vpc` block.
    #[serde(default)]
    pub switches: BTreeMap<&'static str, &'static str>,
    /// The data source argument that holds the tags to match, if it differs from the resource's
    /// tags argument.
    pub tags_argument: Option<&'static str>,
    /// Maps each supported filter name to the resource argument it compares. The data source may
    /// also accept that argument directly.
    #[serde(default)]
    pub filters: BTreeMap<&'static str, &'static str>,
}

impl SearchType {
    pub fn find(resource_type: &str) -> Option<&'static Self> {
        ResourceType::find(resource_type).search.as_deref()
    }

    fn filters(&self) -> &BTreeMap<&'static str, &'static str> {
        &Self::find(self.finds).unwrap_or(self).filters
    }

    /// Returns the attributes other than tags that a lookup can compare, possibly with duplicates.
    pub fn attributes(&self) -> impl Iterator<Item = &'static str> {
        self.filters()
            .values()
            .copied()
            .chain([GENERATED_ATTRIBUTE])
    }

    /// Returns the name of the property that a filter compares, or `None` for an unrecognized
    /// filter.
    pub fn property_name<'a>(&self, filter: &'a str) -> Option<&'a str> {
        let attribute = self.filters().get(filter).copied();
        attribute.or(filter.starts_with(TAG_FILTER).then_some(filter))
    }

    /// Converts one value of a filter to a property.
    pub fn filter(&self, filter: &str, value: &str) -> Property {
        match self.property_name(filter) {
            Some(name) => Property::wanted(TextHash::new(name), value),
            None => Property::new(TextHash::new(filter), value, PropertyKind::Pattern),
        }
    }
}

/// A 32-bit FNV-1a hash. It is stored in cached state, so the algorithm must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct TextHash(u32);

impl TextHash {
    pub fn new(text: &str) -> Self {
        Self(0x811c_9dc5).append(text)
    }

    /// Hashes the property name for a tag, which is `tag:KEY`.
    pub fn for_tag(key: &str) -> Self {
        Self::new(TAG_FILTER).append(key)
    }

    fn append(self, text: &str) -> Self {
        let mix = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        Self(text.bytes().fold(self.0, mix))
    }
}

impl From<TextHash> for u32 {
    fn from(hash: TextHash) -> Self {
        hash.0
    }
}

/// A hashed name and value: either an object's tag or attribute, or a condition in a lookup.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Property {
    pub name: TextHash,
    pub value: TextHash,
    pub kind: PropertyKind,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum PropertyKind {
    Attribute,
    Tag,
    DefaultTag,
    /// A lookup requires exactly this value.
    Filter,
    /// A lookup uses a wildcard or an unrecognized filter.
    Pattern,
}

impl PropertyKind {
    const ALL: [Self; 5] = [
        Self::Attribute,
        Self::Tag,
        Self::DefaultTag,
        Self::Filter,
        Self::Pattern,
    ];

    /// Returns the name used in cached state, which must stay stable across releases.
    fn as_str(self) -> &'static str {
        match self {
            Self::Attribute => "attribute",
            Self::Tag => "tag",
            Self::DefaultTag => "default-tag",
            Self::Filter => "filter",
            Self::Pattern => "pattern",
        }
    }
}

impl Property {
    pub fn new(name: TextHash, value: &str, kind: PropertyKind) -> Self {
        let value = TextHash::new(value);
        Self { name, value, kind }
    }

    /// Creates a lookup condition, which is a `Pattern` if the value contains a wildcard or
    /// backslash.
    pub fn wanted(name: TextHash, value: &str) -> Self {
        if value
            .bytes()
            .any(|byte| matches!(byte, b'*' | b'?' | b'\\'))
        {
            Self::new(name, value, PropertyKind::Pattern)
        } else {
            Self::new(name, value, PropertyKind::Filter)
        }
    }

    pub fn is_wanted(&self) -> bool {
        matches!(self.kind, PropertyKind::Filter | PropertyKind::Pattern)
    }

    /// Parses the format written by [`fmt::Display`].
    pub fn parse(text: &str) -> Option<Self> {
        let (kind, hashes) = text.split_once(':')?;
        let (name, value) = hashes.split_once('=')?;
        let parse_hash = |text| u32::from_str_radix(text, 16).ok().map(TextHash);
        Some(Self {
            name: parse_hash(name)?,
            value: parse_hash(value)?,
            kind: PropertyKind::ALL
                .into_iter()
                .find(|it| it.as_str() == kind)?,
        })
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind.as_str();
        write!(f, "{kind}:{:08x}={:08x}", self.name.0, self.value.0)
    }
}

/// Removes a trailing dot, because a lookup finds a domain with or without it.
pub fn to_attribute_form(value: &str) -> &str {
    value.trim_suffix('.')
}
