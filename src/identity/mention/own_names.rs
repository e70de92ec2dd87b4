//! Finds the plain names by which other resources can mention the object of a row.

use std::borrow::Cow;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use crate::naming::id_segments;
use crate::template::split_path;
use crate::{PlacementPart, ProviderRules, ResourceType, StateRow};

use super::attributes::{has_objects, is_computed, is_echo};
use super::document::FoundId;
use super::references::to_path;
use super::{IdHash, KeyMeaning, Mention, NameShape, PlainName, ReferringType};

/// A record of another type, such as `TXT`, does not serve the users of a host.
const HOST_RECORDS: [&str; 3] = ["A", "AAAA", "CNAME"];

/// A name of an object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct OwnName {
    pub id: IdHash,
    /// The path of its attribute, as in `metadata.name`.
    pub path: ArcStr,
    pub form: NameForm,
    /// The name of the object within which it is unique, such as a namespace or a resource group.
    pub parent: Option<IdHash>,
}

/// How much an equal text says about the object that has a name. The weakest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NameForm {
    /// `main`, `default`
    Common,
    /// `orders`
    Word,
    /// `orders-api`
    Compound,
    /// The full name of a DNS record that leads to a host. A state has it as a compound name.
    Host,
    /// The provider has generated it, so no other object has it.
    Generated,
    /// A predicted id of a new object.
    Id,
    /// It holds only if a [`Guess`] is right. No state has such a name.
    Guessed(Guess),
}

/// An assumption under which a name is known. The strongest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Guess {
    /// The stack is applied in the Terraform workspace that its name says.
    Workspace,
    /// Unknown variables with one name have one value in both stacks, and so have their accounts.
    EqualInputs,
    /// An object with one of the wanted tags also has the others.
    OneTag,
}

impl NameForm {
    const ALL: [Self; 4] = [Self::Common, Self::Word, Self::Compound, Self::Generated];

    /// The stable name in inventories.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Common | Self::Guessed(_) => "common",
            Self::Word => "word",
            Self::Compound | Self::Host => "compound",
            Self::Generated | Self::Id => "generated",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|form| form.as_str() == text)
    }
}

impl OwnName {
    /// A name that the user has chosen.
    pub fn given(name: PlainName, path: ArcStr) -> Self {
        Self {
            id: name.id,
            path,
            form: match name.shape {
                NameShape::Common => NameForm::Common,
                NameShape::Word | NameShape::Code => NameForm::Word,
                NameShape::Compound | NameShape::Random => NameForm::Compound,
            },
            parent: None,
        }
    }
}

impl ResourceType {
    /// Marks the full names of a DNS record that leads to a host. `text` finds an attribute.
    pub fn mark_host_names<T: AsRef<str>>(
        &self,
        names: &mut [OwnName],
        text: impl Fn(&str) -> Option<T>,
    ) {
        if !self.is_dns_record
            || text("type").is_some_and(|kind| !HOST_RECORDS.contains(&kind.as_ref()))
        {
            return;
        }
        for name in names {
            if name.path == "fqdn"
                || name.path == "name"
                    && text("name").is_some_and(|text| text.as_ref().contains('.'))
            {
                name.form = NameForm::Host;
            }
        }
    }
}

impl StateRow {
    /// The names of the object of a managed row. If its writer stored none, its id may show one.
    pub fn own_names(&self) -> Cow<'_, [OwnName]> {
        let attributes = &self.attributes;
        if !attributes.names.is_empty() || attributes.has_sensitive_name {
            return Cow::Borrowed(&attributes.names);
        }
        let resource_type = &self.address.resource_type;
        // With several names in its id, one of them is that of a parent.
        let [recorded] = &ResourceType::find(resource_type).recorded_names(self)[..] else {
            return Cow::default();
        };
        let rules = ReferringType::new(self.address.mode, resource_type);
        match PlainName::find(recorded.text) {
            Some(name) if rules.is_own_name(recorded.argument) => {
                vec![OwnName::given(name, recorded.argument.into())].into()
            }
            _ => Cow::default(),
        }
    }
}

/// The texts of a recorded resource.
pub struct RecordedTexts<'a> {
    pub rules: &'a ReferringType<'a>,
    /// Each after its top-level attribute.
    pub found: &'a [(&'a str, &'a FoundId)],
    /// The values of `id` and `arn`.
    pub ids: [Option<&'a str>; 2],
}

impl RecordedTexts<'_> {
    /// The ids in the attributes that the table lists, such as that of the default group of a network.
    /// For a provider without rules, these are its `id` and its `arn`.
    pub fn list_further_ids(&self, mentions: &[Mention]) -> Vec<IdHash> {
        let resource_type = self.rules.resource_type;
        let listed = if ProviderRules::for_type(resource_type).has_identities() {
            self.rules.listed_names()
        } else {
            &["id", "arn"]
        };
        // An instance does not own the interface that it gets in an argument.
        let is_given = |id| {
            let mut others = mentions.iter().filter(|it| it.id == id);
            others.any(|it| {
                listed.iter().all(|path| split_path(path).0 != it.attribute)
                    && !is_echo(resource_type, &it.attribute)
            })
        };
        let ids = self.found.iter().filter(|(attribute, found)| {
            !listed.is_empty()
                && found.is_id()
                && listed.contains(&&*to_path(attribute, found))
                && !is_given(found.id)
        });
        ids.map(|(_, found)| found.id).collect()
    }

    /// Lists the names of the resource's own object, sorted and each once. `mentions` are those of
    /// the same resource.
    pub fn list_names(
        &self,
        mentions: &[Mention],
        mut intern: impl FnMut(&str) -> ArcStr,
    ) -> Box<[OwnName]> {
        let resource_type = self.rules.resource_type;
        let mut names = SmallVec::<[OwnName; 2]>::new();
        for (attribute, found) in self.found {
            let (Some(name), path) = (found.as_name(), to_path(attribute, found)) else {
                continue;
            };
            if self.rules.is_own_name(&path)
                && !self.rules.is_sensitive(attribute, found)
                && names.iter().all(|known| known.id != name.id)
            {
                let mut own = OwnName::given(name, intern(&path));
                if name.shape == NameShape::Random && self.is_generated(&path) {
                    own.form = NameForm::Generated;
                }
                names.push(own);
            }
        }
        if !ResourceType::find(resource_type).has_global_name && !names.is_empty() {
            let parent = self.find_parent(&self.ids, &names, mentions);
            let given = names.iter_mut().filter(|it| it.form != NameForm::Generated);
            given.for_each(|name| name.parent = parent);
        }
        if let Some(id) = self.read_id(&names, mentions) {
            names.push(OwnName {
                path: intern("id"),
                ..id
            });
        }
        names.sort_unstable();
        names.into_vec().into()
    }

    fn is_generated(&self, path: &str) -> bool {
        let resource_type = self.rules.resource_type;
        if !self.rules.listed_names().contains(&path) && !self.rules.is_usual_name(path) {
            // All objects of a region can have one endpoint.
            false
        } else if ProviderRules::for_type(resource_type).has_identities() {
            // Some providers also accept an address as an argument.
            is_computed(resource_type, path) || path.ends_with("ip") || path.ends_with("address")
        } else {
            path.ends_with("_id")
        }
    }

    /// The attribute `id` as a further name. `None` if it repeats a name, or is no name of this object.
    fn read_id(&self, names: &[OwnName], mentions: &[Mention]) -> Option<OwnName> {
        let resource_type = self.rules.resource_type;
        let is_id = |(attribute, _): &&(&str, &FoundId)| *attribute == "id";
        let id = self
            .found
            .iter()
            .filter(is_id)
            .find_map(|it| it.1.as_name())?;
        let known = ResourceType::find(resource_type);
        let behavior = ProviderRules::for_type(resource_type).behavior;
        // A setting has the id of its object or its account, or joins the ids of several objects.
        let others = self
            .found
            .iter()
            .filter(|it| !is_id(it) && it.1.key.is_empty());
        let mut copies = others.filter(|(_, found)| found.id == id.id).peekable();
        let is_mention = |(attribute, _): &(&str, _)| {
            mentions
                .iter()
                .any(|it| it.attribute == *attribute && !it.is_bare_text())
        };
        let is_setting = known.carries_id
            || copies.clone().any(is_mention)
            || self.find_parent(&self.ids[..1], &[], mentions).is_some()
            || !known.is_scope && self.ids[0].is_some_and(|id| behavior.is_scope_id(id));
        if is_setting || names.iter().any(|it| it.id == id.id) || !has_objects(resource_type) {
            return None;
        }
        let is_given = copies.peek().is_some();
        let is_secret = |(attribute, found): &(&str, &FoundId)| {
            found.is_secret
                || KeyMeaning::find(attribute).may_be_secret
                || self.rules.is_sensitive(attribute, found)
        };
        if copies.any(is_secret) {
            return None;
        }
        let mut own = OwnName::given(id, ArcStr::new());
        if !is_given && matches!(id.shape, NameShape::Random | NameShape::Code) {
            own.form = NameForm::Generated;
        }
        Some(own)
    }

    /// The last object in some ids that an attribute names. The scope is compared by itself.
    fn find_parent(
        &self,
        ids: &[Option<&str>],
        names: &[OwnName],
        mentions: &[Mention],
    ) -> Option<IdHash> {
        let behavior = ProviderRules::for_type(self.rules.resource_type).behavior;
        let scope = behavior.placement_argument(PlacementPart::Account);
        let mut candidates = SmallVec::<[IdHash; 4]>::new();
        for mention in mentions {
            if mention
                .target_types
                .is_some_and(|target_types| !target_types.is_empty())
                && Some(&*mention.attribute) != scope
                && names.iter().all(|name| name.id != mention.id)
            {
                candidates.push(mention.id);
            }
        }
        if candidates.is_empty() {
            return None;
        }
        let segments = ids.iter().flatten().flat_map(|id| id_segments(id)).rev();
        let segments = segments.filter(|segment| self.ids[0] != Some(segment));
        let mut ids = segments.filter_map(|segment| Some(PlainName::find(segment)?.id));
        ids.find(|id| candidates.contains(id))
    }
}
