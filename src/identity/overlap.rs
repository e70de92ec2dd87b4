//! Describes how resources in two stacks can conflict without having the same identity.
//!
//! There are three kinds of *overlap*:
//!
//! - A *slot* holds only one thing, such as a bucket's policy, so two resources compete for it.
//! - A *list* is managed authoritatively by one resource, which removes any *child* added by
//!   another.
//! - A *parent*, such as a DNS zone, can't be destroyed without affecting its *content*.
//!
//! A [rule](OverlapRule) assigns a [role](OverlapRole) to a resource type and says how to compute a
//! [key](key) from its attributes. Resources with equal keys are then matched up across stacks.
//! Keys are never part of an identity.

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

/// The group that links clusters and servers to the objects they host. Unlike other groups, it
/// spans providers.
const HOST_GROUP: &str = "host";

/// The scope for names that are unique across a whole cloud, because they form the start of a
/// hostname.
pub const CLOUD_SCOPE: &str = "cloud";

/// The key parts that each named scope contributes.
pub(super) type Scopes = BTreeMap<&'static str, Vec<ValueTemplate>>;

/// The role that a resource plays in a slot, list or parent relationship.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OverlapRole {
    /// The resource occupies something that only one resource can, such as a unique name or a
    /// setting.
    Slot,
    /// The resource's configuration lists all children of an object.
    List,
    /// The resource manages a single entry of a list.
    Child,
    /// The resource contains other objects.
    Parent,
    /// The resource is contained in a parent.
    Content,
    /// A data source that reads a slot.
    Reader,
}

/// The kind of overlap between two resources.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum OverlapRelation {
    Slot,
    List,
    Parent,
    /// One resource empties a slot that the other reads.
    Read,
}

/// What happens when an apply runs into an overlapping resource from another stack.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OverlapEffect {
    /// The cloud refuses to fill an occupied slot, or to delete a parent with this content. For a
    /// data source, the lookup fails if the slot is empty.
    Fails,
    /// The apply takes over the slot.
    Adopts,
    /// The apply takes over the slot if the settings are identical, and fails otherwise.
    AdoptsIfEqual,
    /// Stacks can share the slot until one of them destroys it.
    Shares,
    /// The apply deletes the child or content.
    #[default]
    Deletes,
    /// The apply either deletes the content or fails, which may depend on the parent's deletion
    /// protection.
    DeletesOrFails,
    /// The data source returns empty values if the slot is empty.
    Empty,
    /// The content merely uses its parent, so it still exists afterwards but stops working.
    Breaks,
}

/// How a rule was verified.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RuleEvidence {
    /// By applying two stacks with the real provider, against a real server or an emulator.
    Run,
    /// By reasoning from the schema and the type's known behavior.
    #[default]
    Read,
}

/// The resource types that a rule in a provider file applies to.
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

/// Says how resources of one type can overlap with others, and how to compute the key that matches
/// them up. Rules come from a type's `overlaps` in `types.json`, or from `rules` in a provider
/// file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OverlapRule {
    #[serde(skip)]
    pub resource_type: Box<str>,
    #[serde(default, rename = "type")]
    pub types: RuleTypes,
    /// The provider's [scope name](super::ProviderRules::scope_name).
    #[serde(skip)]
    service: &'static str,
    /// The digest of the user-supplied provider file that defines the rule. `None` for a built-in
    /// rule.
    #[serde(skip)]
    user_file: Option<u64>,
    pub role: OverlapRole,
    /// Resources are only compared if their rules are in the same group. Defaults to the resource
    /// type.
    #[serde(default)]
    pub group: Box<str>,
    #[serde(skip)]
    group_key: OverlapKey,
    /// The name of the scope whose parts, such as account and region, say where the key is unique.
    pub scope: Option<&'static str>,
    #[serde(skip)]
    pub scope_parts: Vec<ValueTemplate>,
    #[serde(default)]
    pub key: Vec<ValueTemplate>,
    /// The rule only applies if each of these attributes has one of the listed values, written like
    /// `A|AAAA`.
    #[serde(default)]
    when: BTreeMap<&'static str, &'static str>,
    /// The rule only applies if each of these attributes is known to have none of the listed
    /// values.
    #[serde(default)]
    pub(super) unless: BTreeMap<&'static str, &'static str>,
    /// See [`Self::replaces`].
    replaces: Option<bool>,
    /// The attributes that force replacement when `replaces` is false. Changing one that isn't part
    /// of the key invalidates the key too, the way renaming invalidates a generated ID.
    #[serde(default)]
    pub replaced_by: Vec<&'static str>,
    /// For a slot or parent, whether a key change that doesn't force replacement renames the
    /// object.
    #[serde(default)]
    pub renames: bool,
    /// Whether the old name keeps working after a rename. Used with `renames`.
    #[serde(default)]
    pub redirects: bool,
    /// Whether the key and scope parts form a single path, so that the parts `a/b` and `c` match
    /// `a` and `b/c`.
    #[serde(default)]
    pub joins_paths: bool,
    /// For a slot, whether the key's last part is an IP range, which also conflicts with any range
    /// that contains it.
    #[serde(default)]
    pub is_range: bool,
    /// For a slot, a sentence for findings that explains an unusual effect of a second resource.
    pub note: Option<&'static str>,
    /// For a list, the argument or nested block that holds its entries.
    pub list: Option<&'static str>,
    /// The parts that distinguish the entries of a list. In a slot, resources only conflict if
    /// their entries differ: an A record conflicts with a CNAME record, but not with an AAAA
    /// record.
    #[serde(default)]
    pub entry: Vec<ValueTemplate>,
    #[serde(default)]
    pub effect: OverlapEffect,
    /// For a slot, an attribute that must be true in the state for a destroy to empty the slot.
    pub destroys_with: Option<&'static str>,
    /// For a slot, whether destroying the resource leaves the slot unchanged.
    #[serde(default)]
    pub survives: bool,
    /// For a slot or parent, an attribute that makes the object survive a destroy if it is true in
    /// the state.
    pub survives_with: Option<&'static str>,
    /// For a list, whether the resource manages the list even if the argument isn't set.
    #[serde(default)]
    pub always: bool,
    /// For a list, whether destroying the resource removes all children.
    #[serde(default)]
    pub clears: bool,
    /// For a list, whether the resource type exists only to forbid other entries, so that giving up
    /// the list would defeat its purpose.
    #[serde(default)]
    pub is_lock: bool,
    /// For a parent, a provider setting that blocks destroying the parent while it has content,
    /// unless set to false.
    pub protected_by: Option<&'static str>,
    /// What messages call a list entry, or a slot that is only part of an object.
    pub noun: Option<&'static str>,
    #[serde(default)]
    pub evidence: RuleEvidence,
    /// The provider source file that the rule is based on. It is only there as documentation.
    #[serde(default, rename = "source")]
    _source: IgnoredAny,
}

impl OverlapRole {
    /// Whether a rule with this role finds conflicts between two resources from their arguments.
    pub fn is_compared(self) -> bool {
        matches!(self, Self::Slot | Self::List | Self::Child)
    }
}

impl OverlapRule {
    /// Instantiates a shared rule for one family of types, such as the `_binding` and `_member` IAM
    /// resources of one Google Cloud type. The family's name and key are prepended to the rule's
    /// group and key.
    pub(super) fn for_family(&self, family: &str, key: &[ValueTemplate]) -> Self {
        Self {
            group: format!("{family}{}", self.group).into(),
            key: [key, &self.key].concat(),
            ..self.clone()
        }
    }

    /// For a range rule, derives a second rule that places the resource in the slot of every
    /// enclosing range. All resources get the same entry there, so two ranges don't conflict merely
    /// because a larger one would contain both.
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

    /// Whether this is the derived rule for [enclosing ranges](Self::for_larger_ranges), whose keys
    /// are shared with other objects.
    pub fn is_for_larger_ranges(&self) -> bool {
        self.is_range && self.has_entries()
    }

    /// Whether a second resource for the same object would be detected through this rule's key.
    pub fn detects_duplicates(&self) -> bool {
        match self.role {
            OverlapRole::Slot => !self.has_entries(),
            OverlapRole::List => true,
            _ => false,
        }
    }

    /// Whether this rule could produce a key for a new resource. `is_set` reports whether a
    /// top-level argument is set.
    pub fn may_have_key(&self, is_set: impl Fn(&str) -> bool) -> bool {
        self.key.iter().all(|part| part.may_have_value(&is_set))
            && self.when.keys().all(|path| is_set(split_path(path).0))
    }

    /// Returns a copy of the rule with the defaults for provider files applied.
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

    /// Sandboxes a user-supplied rule: its values are hashed, and it only matches rules from a file
    /// with the same digest.
    pub(super) fn restrict_to_file(&mut self, digest: u64) {
        self.user_file = Some(digest);
        let parts = self.key.iter_mut().chain(&mut self.entry);
        parts.for_each(ValueTemplate::hash_attributes);
    }

    /// Whether changing a value in the key forces replacement. Defaults to true except for parents
    /// and content. For a cloud parent, replacement is detected from its ID instead.
    pub fn replaces(&self) -> bool {
        self.replaces.unwrap_or(!matches!(
            self.role,
            OverlapRole::Parent | OverlapRole::Content
        ))
    }

    /// Whether the rule only records which cluster or server hosts a resource.
    pub fn is_for_host(&self) -> bool {
        &*self.group == HOST_GROUP
    }

    pub fn has_entries(&self) -> bool {
        !self.entry.is_empty()
    }

    /// Whether the argument at `path` affects the rule's key or entry.
    pub fn is_named_by(&self, path: &str) -> bool {
        self.naming_arguments().any(|it| it == path)
    }

    /// Whether two rules could produce the same key.
    pub fn may_meet(&self, other: &Self) -> bool {
        let mut parts = self.key.iter().zip(&other.key);
        self.group_key == other.group_key
            && parts.all(|(own, other)| {
                own == other || own.inputs().chain(other.inputs()).next().is_some()
            })
    }

    /// Returns the rules with the same relation and group, including this one. They come from
    /// providers for the same service, or from any provider for the host group.
    pub fn related_rules(&self) -> impl Iterator<Item = &'static Self> {
        let tables = TABLES.iter().chain(user_tables());
        tables
            .filter(|table| table.provider.scope_name() == self.service || self.is_for_host())
            .flat_map(TypeTable::load_rules)
            .map(RuleId::rule)
            .filter(|other| other.group_key == self.group_key)
    }

    /// Fills in the fields that come from the rule's resource type and file, and computes the group
    /// key.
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
    /// Returns the name used in the type tables and in the organization index's keys.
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
    /// Returns the name used in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Slot => "slot",
            Self::List => "list",
            Self::Parent => "parent",
            Self::Read => "read",
        }
    }
}
