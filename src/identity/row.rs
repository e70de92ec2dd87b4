//! Defines [`StateRow`], our representation of one resource instance in a state file.
//!
//! State contains secrets, so a row only keeps what is needed to compare stacks: the attributes
//! that identify its object, the two gantrycd tags, and hashes of other relevant values. Rows are
//! also loaded from an *inventory*, our cached copy of a state, which may lack some values if an
//! older release wrote it.

use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use super::mention::OwnName;
use super::replacement::{AppliedArgument, ComparedArgument, RecordedArguments};
use super::search::Property;
use super::{Address, IdHash, IdSource, Mention};

/// The string that replaces a sensitive value when a state is read.
pub const SENSITIVE: &str = "(sensitive value)";

/// A *row* is one resource instance in a stack, such as `aws_s3_bucket.logs["eu"]`. A block with
/// `count` or `for_each` has one row per instance, and data sources have rows too.
///
/// This type holds what the state says about a row. The planner pairs each row with its next
/// change, and adds rows for the instances that the next apply creates or imports.
#[derive(Clone, Debug)]
pub struct StateRow {
    pub address: Address,
    /// The fully qualified provider source (`registry.terraform.io/hashicorp/aws`), or the legacy
    /// address found in old state files (`provider.aws`).
    pub provider: ArcStr,
    /// The address of the resource's `provider` block, if that block has an alias or is in a child
    /// module. Saved plans and older cached state don't include it.
    pub provider_block: Option<ArcStr>,
    /// The deposed key, if this is a deposed object that the next apply will destroy.
    pub deposed: Option<ArcStr>,
    /// Whether the next apply replaces the object, because its last change failed or the user
    /// tainted it.
    pub is_tainted: bool,
    /// Whether OpenTofu will forget the object instead of destroying it. This is how it records the
    /// block's `destroy = false` in the state.
    pub skip_destroy: bool,
    /// The attributes that were kept from the state.
    pub attributes: RowAttributes,
}

impl StateRow {
    /// Creates a resource instance as it would be right after a successful apply, neither tainted
    /// nor deposed.
    pub fn new(address: Address, provider: ArcStr, attributes: RowAttributes) -> Self {
        Self {
            address,
            provider,
            provider_block: None,
            deposed: None,
            is_tainted: false,
            skip_destroy: false,
            attributes,
        }
    }

    /// Returns the arguments that can force replacement, each with what the state says about it.
    pub fn compared_arguments(
        &self,
    ) -> impl Iterator<Item = (&'static ComparedArgument, AppliedArgument)> {
        self.attributes.arguments.iter().flat_map(move |recorded| {
            let arguments = ComparedArgument::list(self.address.mode, &self.address.resource_type);
            arguments.iter().enumerate().map(move |(position, it)| {
                let text = it.has_value_rule().then(|| self.attributes.text(it.path));
                let applied = AppliedArgument {
                    digests: recorded.get(position),
                    text: text.flatten().filter(|it| *it != SENSITIVE).cloned(),
                };
                (it, applied)
            })
        })
    }

    /// Whether the resource's `tags` and `tags_all` equal `own` and `all`.
    pub fn has_tags(&self, own: &RowTags, all: &RowTags) -> bool {
        self.attributes.tags.as_deref() == Some(own)
            && self.attributes.tags_all.as_deref() == Some(all)
    }

    /// Returns a copy with different `tags` and `tags_all`.
    pub fn with_tags(&self, own: RowTags, all: RowTags) -> Self {
        Self {
            attributes: RowAttributes {
                tags: Some(own.into()),
                tags_all: Some(all.into()),
                ..self.attributes.clone()
            },
            ..self.clone()
        }
    }
}

/// The attributes of a resource instance that our rules need. The rest may be secret, so they are
/// never kept.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RowAttributes {
    /// The `arn` attribute, or `None` if it is absent or null.
    pub arn: Option<ArcStr>,
    /// The remaining attributes needed by the type's [`IdSource`] and overlap keys, except those
    /// that are absent or null.
    pub others: NamedTexts,
    /// The Terraform identity, if the type uses it as its [`IdSource`]. Null values are stored as
    /// empty strings.
    pub terraform_identity: Option<NamedTexts>,
    /// The attributes that are only needed for the [import ID](StateRow::import_id). An unset
    /// attribute is stored as an empty string, so a missing entry means that it wasn't stored.
    pub import_values: NamedTexts,
    /// The resource's own tags or labels, or `None` if the state has no map for them.
    pub tags: Option<Arc<RowTags>>,
    /// The resource's own tags, merged with any default tags from the provider.
    pub tags_all: Option<Arc<RowTags>>,
    /// Whether the provider wrote out all attributes, so that a missing one doesn't exist in its
    /// schema. We infer this when some attribute is null but the tags aren't.
    pub is_complete: bool,
    /// Whether an argument makes the provider keep the object when Terraform destroys the resource.
    pub survives_destroy: bool,
    /// Whether an argument shows that the object's data lives elsewhere, as a replica's does.
    pub holds_no_data: bool,
    /// Whether the state marks an attribute that may be part of the ID as sensitive.
    pub has_sensitive_name: bool,
    /// The IDs and names of other objects that appear in the attributes, sorted and deduplicated.
    /// For a data source, the IDs are those of the objects it found.
    pub mentions: Box<[Mention]>,
    /// The object's own names, sorted. See [`StateRow::own_names`].
    pub names: Box<[OwnName]>,
    /// The object's [own IDs](StateRow::own_ids) that can't be derived from the other fields,
    /// sorted.
    pub further_ids: Box<[IdHash]>,
    /// The sorted hashes of the tags and attributes that data source lookups filter on. `None` if
    /// the type has no lookups, or the values are sensitive or missing from cached state.
    pub properties: Option<Arc<[Property]>>,
    /// The digests of the arguments that can force replacement. `None` if the type has no such
    /// arguments, or they are missing from cached state.
    pub arguments: Option<RecordedArguments>,
    /// The hashes of a cluster's or server's network addresses. Cleared once the state's outputs
    /// have been read.
    pub address_hashes: Box<[String]>,
    /// The value that a data source for this object returns, such as a parameter's value. Cleared
    /// once the state has been read.
    pub passed_value: Option<ArcStr>,
    /// Which values are missing from the cached state.
    pub missing: MissingValues,
}

/// Flags for the values that weren't stored when a resource instance was cached. These values are
/// unknown rather than absent.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct MissingValues {
    /// The values needed by the type's [`IdSource`].
    pub id: bool,
    /// `is_tainted`, `skip_destroy` and `survives_destroy`.
    pub lifecycle: bool,
    /// The attributes used in overlap keys.
    pub overlaps: bool,
    /// `mentions` and `further_ids`.
    pub mentions: bool,
}

impl RowAttributes {
    /// Collects just the ID values that `source` specifies. `attribute` looks up an attribute by
    /// name.
    pub fn with_id(
        source: IdSource,
        attribute: impl Fn(&str) -> Option<ArcStr>,
        terraform_identity: Option<BTreeMap<ArcStr, ArcStr>>,
    ) -> Self {
        let mut attributes = Self::default();
        let names = source.attributes();
        let others = names.iter().filter(|name| **name != "arn");
        attributes.others = others
            .filter_map(|name| Some((*name, attribute(name)?)))
            .collect();
        attributes.arn = names.contains(&"arn").then(|| attribute("arn")).flatten();
        let identity = terraform_identity.as_ref().and_then(|values| {
            source.select_identity(values.iter().map(|(key, value)| (&**key, &**value)))
        });
        attributes.terraform_identity = identity.map(NamedTexts::from_iter);
        attributes
    }

    /// Returns the mentions that are IDs rather than plain names.
    pub fn mentioned_ids(&self) -> impl Iterator<Item = &Mention> + Clone {
        self.mentions.iter().filter(|mention| mention.is_id())
    }

    /// Returns the ARN, which a resource can have in addition to the ID in its identity, for
    /// example if that ID is declared in a tag.
    pub fn full_id(&self) -> Option<&ArcStr> {
        self.arn.as_ref()
    }

    /// Looks up a stored attribute by name.
    pub fn text(&self, name: &str) -> Option<&ArcStr> {
        match name {
            "arn" => self.arn.as_ref(),
            _ => self.others.get(name),
        }
    }

    /// Iterates over the name/value pairs in [`Self::others`], the import values and the Terraform
    /// identity.
    pub fn named_texts_mut(&mut self) -> impl Iterator<Item = &mut (ArcStr, ArcStr)> {
        let identity = self.terraform_identity.iter_mut().flat_map(|it| &mut it.0);
        let attributes = self.others.0.iter_mut().chain(&mut self.import_values.0);
        attributes.chain(identity)
    }
}

/// A small set of named strings, sorted by name. It uses far less memory than a map.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NamedTexts(Box<[(ArcStr, ArcStr)]>);

impl NamedTexts {
    pub fn get(&self, wanted: &str) -> Option<&ArcStr> {
        let (_, text) = self.0.iter().find(|(name, _)| name == wanted)?;
        Some(text)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn insert(&mut self, name: &str, text: &str) {
        if let Some((_, old)) = self.0.iter_mut().find(|(other, _)| other == name) {
            *old = text.into();
            return;
        }
        let mut texts = std::mem::take(&mut self.0).into_vec();
        let position = texts.partition_point(|(other, _)| other.as_str() < name);
        texts.reserve_exact(1);
        texts.insert(position, (name.into(), text.into()));
        self.0 = texts.into();
    }

    /// Iterates over the name/value pairs.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, text)| (&**name, &**text))
    }
}

impl<N: Into<ArcStr>, T: Into<ArcStr>> FromIterator<(N, T)> for NamedTexts {
    fn from_iter<I: IntoIterator<Item = (N, T)>>(texts: I) -> Self {
        let texts = texts
            .into_iter()
            .map(|(name, text)| (name.into(), text.into()));
        let mut texts: Box<[_]> = texts.collect();
        texts.sort_unstable();
        Self(texts)
    }
}

/// The two gantrycd tags from a tag map. Each is `None` if it is absent or null.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct RowTags {
    /// The value of `gantrycd:resource-identity`.
    pub identity: Option<ArcStr>,
    /// The value of `gantrycd:resource-identity-realm`.
    pub realm: Option<ArcStr>,
}
