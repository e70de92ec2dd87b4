//! The ways in which resources of two stacks overlap without sharing an identity.
//!
//! A [rule](OverlapRule) gives the resources of a type a [role](OverlapRole) and a [key](key).
//! Resources with equal keys meet in the index of claims. Keys never take part in an identity.

pub(crate) mod key;
mod overlap_type;
mod rule_id;

use std::collections::BTreeMap;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::tables::{TABLES, TypeTable, user_tables};
use super::template::{NormalForm, ValueTemplate, split_path};

pub use super::template::{KeyInput, KeySource, KeyValues};
pub(crate) use key::is_value;
pub use key::{ListEntry, MissingPart, OverlapKey};
pub(super) use key::{MAX_ENTRY_PARTS, is_hashed, stable_hash};
pub(super) use overlap_type::split_elements;
pub use overlap_type::{OverlapType, PROVIDER_ATTRIBUTE};
pub use rule_id::RuleId;

/// The group of the clusters and servers with their objects. Unlike others, it spans providers.
const HOST_GROUP: &str = "host";

/// The scope of the names that are unique in a whole cloud, because they start a host name.
pub const CLOUD_SCOPE: &str = "cloud";

/// The parts of the key of each scope, by its name.
pub(super) type Scopes = BTreeMap<&'static str, Vec<ValueTemplate>>;

/// The part that a resource has in a slot, a list or a parent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OverlapRole {
    /// It fills a place that holds one thing: a unique name, or a setting.
    Slot,
    /// Its configuration lists all children of an object.
    List,
    /// It is one entry of such a list.
    Child,
    /// It contains other objects.
    Parent,
    /// It is inside of a parent.
    Content,
    /// It is a data source that reads a slot.
    Reader,
}

/// The way in which two resources overlap.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum OverlapRelation {
    Slot,
    List,
    Parent,
    /// One resource empties a slot that the other one reads.
    Read,
}

/// The result if an apply meets the resource of another stack.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OverlapEffect {
    /// The cloud refuses to fill the slot again, or to delete the parent of this content. A reader
    /// fails without its slot.
    Fails,
    /// The apply takes the slot over.
    Adopts,
    /// The apply takes the slot over if the settings are equal, and fails otherwise.
    AdoptsIfEqual,
    /// Stacks can share the slot until one of them destroys it.
    Shares,
    /// The apply deletes the child or the content.
    #[default]
    Deletes,
    /// The apply deletes the content, or fails. The protection of the parent may decide.
    DeletesOrFails,
    /// Without the slot, the reader gets empty values.
    Empty,
    /// The content is only a user of its parent: it stays, and stops working.
    Breaks,
}

/// The proof of a rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RuleEvidence {
    /// Two stacks were applied with the real provider, and a real server or an emulator.
    Run,
    /// It follows from the schema and the known behavior of the type.
    #[default]
    Read,
}

/// The types of a rule in a provider file.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "`type` must be a string or a list of strings")]
pub enum RuleTypes {
    One(&'static str),
    Several(Vec<&'static str>),
}

impl Default for RuleTypes {
    fn default() -> Self {
        Self::Several(Vec::new())
    }
}

impl RuleTypes {
    pub fn names(&self) -> &[&'static str] {
        match self {
            Self::One(name) => std::slice::from_ref(name),
            Self::Several(names) => names,
        }
    }
}

/// One of the `overlaps` of a cloud type, or of the `rules` of a provider file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OverlapRule {
    #[serde(skip)]
    pub resource_type: Box<str>,
    #[serde(default, rename = "type")]
    pub types: RuleTypes,
    /// The [scope name](super::ProviderRules::scope_name) of its provider.
    #[serde(skip)]
    service: &'static str,
    /// The digest of its file, if that belongs to a user.
    #[serde(skip)]
    user_file: Option<u64>,
    pub role: OverlapRole,
    /// Only rules of one group meet. The default is the type.
    #[serde(default)]
    pub group: Box<str>,
    #[serde(skip)]
    group_key: OverlapKey,
    /// Names the parts that say where the key is unique, such as account and region.
    pub scope: Option<&'static str>,
    #[serde(skip)]
    pub scope_parts: Vec<ValueTemplate>,
    #[serde(default)]
    pub key: Vec<ValueTemplate>,
    /// The rule applies only if these attributes have one of these values, as in `A|AAAA`.
    #[serde(default)]
    when: BTreeMap<&'static str, &'static str>,
    /// The rule applies only if these attributes certainly have none of these values.
    #[serde(default)]
    pub(super) unless: BTreeMap<&'static str, &'static str>,
    /// See [`Self::replaces`].
    replaces: Option<bool>,
    /// Without `replaces`: the attributes whose new value destroys the recorded object. One that the
    /// key lacks also ends the key, as a new name ends a generated id.
    #[serde(default)]
    pub replaced_by: Vec<&'static str>,
    /// For a slot or a parent: any other new key renames the object.
    #[serde(default)]
    pub renames: bool,
    /// With `renames`: the old name still leads to the object.
    #[serde(default)]
    pub redirects: bool,
    /// The parts of the key and of the scope form one path, so that `a/b`, `c` meets `a`, `b/c`.
    #[serde(default)]
    pub joins_paths: bool,
    /// For a slot: the last part of the key is a range of addresses, which also meets each range
    /// that contains it.
    #[serde(default)]
    pub is_range: bool,
    /// For a slot: the result of a second resource, if it is not the usual one.
    pub note: Option<&'static str>,
    /// For a list: the argument or the nested blocks with its entries.
    pub list: Option<&'static str>,
    /// The parts that tell the entries of a list apart. In a slot, resources with equal entries do not
    /// meet: an A record excludes a CNAME record, but no AAAA record.
    #[serde(default)]
    pub entry: Vec<ValueTemplate>,
    #[serde(default)]
    pub effect: OverlapEffect,
    /// For a slot: a destruction empties it only if this recorded attribute is true.
    pub destroys_with: Option<&'static str>,
    /// For a slot: a destruction leaves it as it is.
    #[serde(default)]
    pub survives: bool,
    /// For a slot or a parent: a destruction leaves the object if this recorded attribute is true.
    pub survives_with: Option<&'static str>,
    /// For a list: the resource also owns it if the argument is not set.
    #[serde(default)]
    pub always: bool,
    /// For a list: a destruction removes all children.
    #[serde(default)]
    pub clears: bool,
    /// For a parent: unless this setting of the provider is false, content prevents the destruction.
    pub protected_by: Option<&'static str>,
    /// The word for an entry of a list in messages, or for a slot that is only a part of its object.
    pub noun: Option<&'static str>,
    #[serde(default)]
    pub evidence: RuleEvidence,
    /// The file of the provider that was read.
    #[serde(default, rename = "source")]
    _source: IgnoredAny,
}

impl OverlapRule {
    /// The rule for one family. Its group is an ending, and its key follows that of the family.
    pub(super) fn for_family(&self, family: &str, key: &[ValueTemplate]) -> Self {
        Self {
            group: format!("{family}{}", self.group).into(),
            key: [key, &self.key].concat(),
            ..self.clone()
        }
    }

    /// For a range: the rule that puts it into the slots of all larger ranges. Two ranges inside of a
    /// larger one have equal entries there, so they do not meet.
    pub(super) fn for_larger_ranges(&self) -> Option<Self> {
        if !self.is_range {
            return None;
        }
        let (range, parent) = self.key.split_last()?;
        let entry = ValueTemplate::try_from("=inside").expect("a constant is a template");
        Some(Self {
            key: [parent, &[range.with_form(NormalForm::Supernets)]].concat(),
            entry: vec![entry],
            ..self.clone()
        })
    }

    /// Whether its keys are those of [larger ranges](Self::for_larger_ranges), which other objects
    /// have too.
    pub fn is_for_larger_ranges(&self) -> bool {
        self.is_range && self.has_entries()
    }

    /// Whether its key meets that of a second resource for the same object.
    pub fn finds_second_resource(&self) -> bool {
        match self.role {
            OverlapRole::Slot => !self.has_entries(),
            OverlapRole::List => true,
            _ => false,
        }
    }

    /// Whether a new resource can have a key. `is_set` gets the names of top-level arguments.
    pub fn may_have_key(&self, is_set: impl Fn(&str) -> bool) -> bool {
        self.key.iter().all(|part| part.may_have_value(&is_set))
            && self.when.keys().all(|path| is_set(split_path(path).0))
    }

    /// The rule with the defaults of a provider file.
    pub(super) fn for_file(&self) -> Self {
        Self {
            group: self.group_in_file().into(),
            replaces: self.replaces.or(Some(false)),
            ..self.clone()
        }
    }

    pub(super) fn group_in_file(&self) -> &str {
        match self.types.names().first() {
            Some(name) if self.group.is_empty() => name,
            _ => &self.group,
        }
    }

    /// Hashes all its values, and lets it meet only the rules of an equal file.
    pub(super) fn restrict_to_file(&mut self, digest: u64) {
        self.user_file = Some(digest);
        let parts = self.key.iter_mut().chain(&mut self.entry);
        parts.for_each(ValueTemplate::hash_attributes);
    }

    /// Whether a new value in the key destroys the recorded object. For a parent of a cloud, its id
    /// shows that.
    pub fn replaces(&self) -> bool {
        self.replaces.unwrap_or(!matches!(
            self.role,
            OverlapRole::Parent | OverlapRole::Content
        ))
    }

    /// Whether it only says that a resource is in a cluster or on a server.
    pub fn is_for_host(&self) -> bool {
        &*self.group == HOST_GROUP
    }

    pub fn has_entries(&self) -> bool {
        !self.entry.is_empty()
    }

    /// Whether its key has the argument with this path.
    pub fn is_named_by(&self, path: &str) -> bool {
        self.naming_arguments().any(|it| it == path)
    }

    /// Whether the keys of two rules can be equal.
    pub fn may_meet(&self, other: &Self) -> bool {
        let mut parts = self.key.iter().zip(&other.key);
        self.group_key == other.group_key
            && parts.all(|(own, other)| {
                own == other || own.inputs().chain(other.inputs()).next().is_some()
            })
    }

    /// The rules for the same service that have this relation and group.
    pub fn related_rules(&self) -> impl Iterator<Item = &'static Self> {
        let tables = TABLES.iter().chain(user_tables());
        tables
            .filter(|table| table.provider.scope_name() == self.service || self.is_for_host())
            .flat_map(TypeTable::load_rules)
            .map(RuleId::rule)
            .filter(|other| other.group_key == self.group_key)
    }

    /// Fills in the fields that follow from the row and the file of the rule.
    pub(super) fn complete(&mut self, service: &'static str, resource_type: &str, scopes: &Scopes) {
        assert!(self.entry.len() <= key::MAX_ENTRY_PARTS, "{self:?}");
        assert_eq!(
            self.list.is_some(),
            self.role == OverlapRole::List,
            "{self:?}"
        );
        self.service = service;
        self.resource_type = resource_type.into();
        if self.group.is_empty() {
            self.group = resource_type.into();
        }
        self.group_key = OverlapKey::for_group(self.role.relation(), &self.group);
        if let Some(digest) = self.user_file {
            self.group_key = self.group_key.with_part(&digest.to_string());
        }
        if let Some(scope) = self.scope {
            self.scope_parts.clone_from(&scopes[scope]);
        }
    }
}

impl OverlapRole {
    /// The name in the tables and in the keys of the organization index.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Slot => "slot",
            Self::List => "list",
            Self::Child => "child",
            Self::Parent => "parent",
            Self::Content => "content",
            Self::Reader => "reader",
        }
    }

    pub fn relation(self) -> OverlapRelation {
        match self {
            Self::Slot | Self::Reader => OverlapRelation::Slot,
            Self::List | Self::Child => OverlapRelation::List,
            Self::Parent | Self::Content => OverlapRelation::Parent,
        }
    }
}

impl OverlapRelation {
    /// The name in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Slot => "slot",
            Self::List => "list",
            Self::Parent => "parent",
            Self::Read => "read",
        }
    }
}
