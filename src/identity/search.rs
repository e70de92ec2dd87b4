//! Describes the data sources that search by tags and filters, and the properties that they compare.
//!
//! Tags can name people, so a property has only short hashes of its name and its value.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::ResourceType;

/// The start of the name of a filter that asks for a tag.
pub const TAG_FILTER: &str = "tag:";

/// The tag by which most searches ask for one object.
pub const NAME_TAG: &str = "Name";

/// The keyword of a block with the `name` and the `values` of a filter.
pub const FILTER_BLOCK: &str = "filter";

/// The attribute that the cloud generates for each new object.
pub const GENERATED_ATTRIBUTE: &str = "id";

/// `search` in the row of a type: its data source searches, or a search finds its objects.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SearchType {
    /// The usual resource type of the objects. Its row has the filters.
    pub finds: &'static str,
    /// Whether the data source returns all matches. Otherwise it fails without exactly one.
    #[serde(default)]
    pub is_list: bool,
    /// Whether the data source also asks by arguments that no filter compares, such as a domain. The
    /// loss of its object is then judged like that of any other data source.
    #[serde(default)]
    pub has_further_arguments: bool,
    /// The arguments that select the objects with or without a nested block, each with that block.
    #[serde(default)]
    pub switches: BTreeMap<&'static str, &'static str>,
    /// The argument with the wanted tags, if it is not that of the resource.
    pub tags_argument: Option<&'static str>,
    /// The filters that compare an argument of the resource. A data source can have the same
    /// argument.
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

    /// The attributes that a search of this type compares, beside tags. One can occur twice.
    pub fn attributes(&self) -> impl Iterator<Item = &'static str> {
        self.filters()
            .values()
            .copied()
            .chain([GENERATED_ATTRIBUTE])
    }

    /// The name of the property that a filter compares. `None` for an unknown kind of filter.
    pub fn property_name<'a>(&self, filter: &'a str) -> Option<&'a str> {
        let attribute = self.filters().get(filter).copied();
        attribute.or(filter.starts_with(TAG_FILTER).then_some(filter))
    }

    /// The property for one value of a filter.
    pub fn filter(&self, filter: &str, value: &str) -> Property {
        match self.property_name(filter) {
            Some(name) => Property::wanted(TextHash::new(name), value),
            None => Property::new(TextHash::new(filter), value, PropertyKind::Pattern),
        }
    }
}

/// FNV-1a with 32 bits. Inventories store it, so it must never change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct TextHash(u32);

impl TextHash {
    pub fn new(text: &str) -> Self {
        Self(0x811c_9dc5).append(text)
    }

    /// The name of the property for a tag.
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

/// A tag or an attribute of an object, or a value that a search asks for.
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
    /// A search asks for exactly this value.
    Filter,
    /// A search asks with a wildcard, or with an unknown kind of filter.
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

    /// The stable name in inventories.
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

    /// A value that a search asks for.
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

    /// Reads the text that [`fmt::Display`] writes.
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

/// Removes a final dot, because a search finds a domain with or without it.
pub fn to_attribute_form(value: &str) -> &str {
    value.strip_suffix('.').unwrap_or(value)
}
