//! One resource instance of a state, with only those attributes that identity needs.

use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::mention::OwnName;
use super::replacement::{ComparedArgument, RecordedArguments, ValueDigest};
use super::search::Property;
use super::{Address, IdHash, IdSource, Mention};

/// Replaces every sensitive value of a state while it is read.
pub const SENSITIVE: &str = "(sensitive value)";

/// One resource instance of a state.
#[derive(Clone, Debug)]
pub struct StateRow {
    /// The address of the instance.
    pub address: Address,
    /// The full provider source (`registry.terraform.io/hashicorp/aws`), or what an old state has
    /// in its place (`provider.aws`).
    pub provider: ArcStr,
    /// The address of its `provider` block, if that has an alias or is in a called module. Plans and
    /// older inventories lack it.
    pub provider_block: Option<ArcStr>,
    /// The key of a deposed object, which the next apply destroys.
    pub deposed: Option<ArcStr>,
    /// Whether the next apply replaces the object, because its last change failed or the user
    /// tainted it.
    pub is_tainted: bool,
    /// Whether OpenTofu forgets the object instead of destroying it. It records `destroy = false`
    /// of the block.
    pub skip_destroy: bool,
    /// The attributes that identity needs.
    pub attributes: RowAttributes,
}

impl StateRow {
    /// A row that the provider has just written.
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

    /// The arguments that can replace its object, each with its recorded values.
    pub fn compared_arguments(
        &self,
    ) -> impl Iterator<Item = (&'static ComparedArgument, SmallVec<[ValueDigest; 4]>)> {
        self.attributes.arguments.iter().flat_map(|recorded| {
            let arguments = ComparedArgument::list(self.address.mode, &self.address.resource_type);
            (arguments.iter().enumerate()).map(|(position, it)| (it, recorded.get(position)))
        })
    }

    /// Whether the row has these `tags` and `tags_all`.
    pub fn has_tags(&self, own: &RowTags, all: &RowTags) -> bool {
        self.attributes.tags.as_deref() == Some(own)
            && self.attributes.tags_all.as_deref() == Some(all)
    }

    /// The same row with other `tags` and `tags_all`.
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

/// The attributes that identity needs. Others may be secret, so they are never kept.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RowAttributes {
    /// `arn`. `None` if absent or null.
    pub arn: Option<ArcStr>,
    /// The other attributes of the type's [`IdSource`] and of its keys for overlaps, unless they are
    /// absent or null.
    pub others: NamedTexts,
    /// The Terraform identity, if it is the type's [`IdSource`]. A null value is empty.
    pub terraform_identity: Option<NamedTexts>,
    /// The further attributes that only the [import id](StateRow::import_id) needs. One that is not
    /// set is empty, so one that is absent was not stored.
    pub import_values: NamedTexts,
    /// The resource's own tags or labels. `None` if the row has no such map.
    pub tags: Option<Arc<RowTags>>,
    /// The resource's own tags and, if the provider has any, its default tags.
    pub tags_all: Option<Arc<RowTags>>,
    /// Whether the provider wrote all attributes, so that an absent one does not exist. Such a row
    /// also has attributes that are null, but its tags are not null.
    pub is_complete: bool,
    /// Whether an argument makes the provider keep the object when Terraform destroys the resource.
    pub survives_destroy: bool,
    /// Whether the state marks an attribute as sensitive that the id may contain.
    pub has_sensitive_name: bool,
    /// The ids and names of other objects in its attributes. The ids of a data source are those of the
    /// objects that it found. Sorted, each once.
    pub mentions: Box<[Mention]>,
    /// See [`StateRow::own_names`]. Sorted.
    pub names: Box<[OwnName]>,
    /// The [own ids](StateRow::own_ids) that the attributes above do not show. Sorted.
    pub further_ids: Box<[IdHash]>,
    /// The hashes that searches compare, sorted. `None` for a type without searches, and if they are
    /// sensitive or an inventory lacks them.
    pub properties: Option<Arc<[Property]>>,
    /// The digests of the arguments that can replace its object. `None` for a type without such
    /// arguments, and if an inventory lacks them.
    pub arguments: Option<RecordedArguments>,
    /// The hashes of the addresses of a cluster or a server. Empty once the outputs of the state are
    /// read.
    pub address_hashes: Box<[String]>,
    /// The value that a data source for its object returns. `None` once its state is read.
    pub passed_value: Option<ArcStr>,
    /// The values that an inventory lacks.
    pub missing: MissingValues,
}

/// The values of a row that the writer of its inventory did not store. They are unknown.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct MissingValues {
    /// The values of the type's [`IdSource`].
    pub id: bool,
    /// `is_tainted`, `skip_destroy` and `survives_destroy`.
    pub lifecycle: bool,
    /// The attributes in the keys of slots, lists and parents.
    pub overlaps: bool,
    /// `mentions` and `further_ids`.
    pub mentions: bool,
}

impl RowAttributes {
    /// The values that `source` names, without tags. `attribute` finds an attribute by its name.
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

    /// The mentions that are no plain names.
    pub fn mentioned_ids(&self) -> impl Iterator<Item = &Mention> + Clone {
        self.mentions.iter().filter(|mention| mention.is_id())
    }

    /// The id that a row can have beside that of its identity, such as an ARN beside a declared id.
    pub fn full_id(&self) -> Option<&ArcStr> {
        self.arn.as_ref()
    }

    /// An attribute that is text.
    pub fn text(&self, name: &str) -> Option<&ArcStr> {
        match name {
            "arn" => self.arn.as_ref(),
            _ => self.others.get(name),
        }
    }

    /// The names and values in [`Self::others`], in the import values and in the Terraform identity.
    pub fn named_texts_mut(&mut self) -> impl Iterator<Item = &mut (ArcStr, ArcStr)> {
        let identity = self.terraform_identity.iter_mut().flat_map(|it| &mut it.0);
        let attributes = self.others.0.iter_mut().chain(&mut self.import_values.0);
        attributes.chain(identity)
    }
}

/// A few texts, sorted by name. It needs far less memory than a map.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NamedTexts(Box<[(ArcStr, ArcStr)]>);

impl NamedTexts {
    /// The text with this name.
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

    /// All names with their texts.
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

/// The two gantrycd tags in a map of tags. `None` if absent or null.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct RowTags {
    /// The value of `gantrycd:resource-identity`.
    pub identity: Option<ArcStr>,
    /// The value of `gantrycd:resource-identity-realm`.
    pub realm: Option<ArcStr>,
}
