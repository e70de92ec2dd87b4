//! Reads the few attributes that identities, keys and imports need. States contain secrets, so no other
//! attribute and no other tag is kept. Only hashes remain: of the ids and names in them, of the properties that
//! searches compare, and of the arguments that can replace an object.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_identity::mention::{IdFinder, KeyMeaning, PlainName, find_further_ids, has_objects};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::replacement::{ComparedArgument, FoundValue, RecordedArguments};
use gantrycd_identity::search::{FILTER_BLOCK, Property, TextHash};
use gantrycd_identity::{
    Address, EndpointObject, IdSource, Mode, NamedTexts, ResourceType, RowAttributes,
    SensitiveAttributes, TagScheme,
};
use serde::de::{DeserializeSeed as _, MapAccess};
use serde_json::{Number, Value as Json};
use smallvec::SmallVec;

use super::interner::Interner;
use super::json::{Field, FromJson, Key};
use super::key_attributes::KeyAttribute;
use super::known_names::{KnownNames, NAME, NameKind};
use super::mentions::CandidateMentions;
use super::properties::PropertySources;
use super::secret_copies::SecretCopies;
use super::sensitive::{MarkedAttributes, hide, hide_names};
use super::value_tap::TappedMap;

/// Most resources have fewer texts, numbers and switches.
const USUAL_VALUES: usize = 64;

/// Values by name. If a name is repeated, the last value counts.
type Candidates<T, const N: usize = 2> = SmallVec<[(&'static str, Field<T>); N]>;

fn find<'a, T>(candidates: &'a [(&str, Field<T>)], wanted: &str) -> Option<&'a Field<T>> {
    let (_, value) = candidates.iter().rfind(|(name, _)| *name == wanted)?;
    Some(value)
}

/// The attributes that identity may need, while the type of the resource is not known yet.
#[derive(Default)]
pub(super) struct CandidateAttributes {
    texts: Candidates<CompactString, 6>,
    tag_maps: Candidates<TagMap>,
    keys: Vec<(&'static str, Field<KeyAttribute>)>,
    filters: Json,
    /// The ids in all attributes but `texts`.
    mentions: CandidateMentions,
    /// Whether another attribute is null.
    has_null: bool,
    survives_destroy: bool,
}

/// It is large, so it is filled in its box.
impl FromJson for Box<CandidateAttributes> {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut found = Self::default();
        let names = KnownNames::current();
        while let Some(Key(key)) = object.next_key()? {
            match names.find(&*key) {
                Some((name, NameKind::Text)) => found.texts.push((name, object.next_value()?)),
                Some((name, NameKind::TagMap)) => found.tag_maps.push((name, object.next_value()?)),
                Some((name, kind @ (NameKind::Key | NameKind::Keeps(_)))) => {
                    found.add_key(name, kind, object.next_value()?);
                }
                Some((_, NameKind::Filters)) => found.add_filters(object.next_value()?),
                _ => found.has_null |= found.mentions.read_value(&key, &mut object)?,
            }
        }
        Ok(Some(found))
    }
}

/// All attributes of a resource, as a state has them. An inventory has only a few.
#[derive(Default)]
pub(super) struct StateAttributes {
    candidates: Box<CandidateAttributes>,
    /// `None` for the attributes of Terraform 0.11.
    values: Option<Vec<FoundValue>>,
}

impl FromJson for StateAttributes {
    fn from_object<'de, A: MapAccess<'de>>(object: A) -> Result<Option<Self>, A::Error> {
        let mut values = Vec::with_capacity(USUAL_VALUES);
        let candidates = FromJson::from_object(TappedMap::new(object, &mut values))?;
        Ok(candidates.map(|candidates| Self {
            candidates,
            values: Some(values),
        }))
    }
}

impl From<FlatAttributes> for StateAttributes {
    fn from(flat: FlatAttributes) -> Self {
        Self {
            candidates: flat.0.into(),
            values: None,
        }
    }
}

impl StateAttributes {
    /// Selects the attributes that a row keeps, and hides the sensitive ones. See
    /// [`CandidateAttributes::select`].
    pub(super) fn select(
        &self,
        address: &Address,
        identity: Field<TerraformIdentity>,
        interner: &mut Interner,
    ) -> RowAttributes {
        let compared = ComparedArgument::list(address.mode, &address.resource_type);
        let values = self.values.as_ref();
        let mut attributes = RowAttributes {
            arguments: values.and_then(|values| RecordedArguments::select(compared, values)),
            ..self.candidates.select(address, identity, interner)
        };
        if let Some(sensitive) = SensitiveAttributes::find(&address.resource_type) {
            hide(address, &mut attributes, |path| sensitive.covers(path));
        }
        attributes.passed_value = self.candidates.find_passed_value(address);
        if let Some(object) = EndpointObject::find(&address.resource_type) {
            let addresses = object.addresses();
            let addresses = addresses.flat_map(|path| self.candidates.key_texts(path));
            attributes.address_hashes =
                addresses.filter_map(EndpointObject::hash_address).collect();
        }
        attributes
    }

    /// Drops the hashes of the names that the state marks as sensitive, also of their copies.
    pub(super) fn hide_names(
        &self,
        address: &Address,
        marked: &MarkedAttributes,
        attributes: &mut RowAttributes,
        copies: &mut SecretCopies,
    ) {
        if marked.is_empty() {
            return;
        }
        let is_marked = |attribute: &str| marked.contains(attribute);
        let texts = self.candidates.texts.iter().filter(|it| is_marked(it.0));
        let texts = texts.filter_map(|(_, text)| Some(PlainName::find(text.value()?)?.id));
        let names: Vec<_> = self
            .candidates
            .mentions
            .names_in(is_marked)
            .chain(texts)
            .collect();
        hide_names(attributes, marked, &names);
        if !has_objects(&address.resource_type) {
            let values = self.values.iter().flatten();
            let values = values.filter(|value| marked.has_hash(value.attribute));
            copies.add(names, values.map(|value| value.digest));
        }
    }
}

impl CandidateAttributes {
    fn add_key(&mut self, name: &'static str, kind: NameKind, mut value: Field<KeyAttribute>) {
        match &mut value {
            Field::Value(attribute) => {
                self.mentions.add(name, &mut attribute.ids);
                if let NameKind::Keeps(keeping) = kind {
                    self.survives_destroy |= attribute.texts("").eq([keeping]);
                }
                self.keys.push((name, value));
            }
            Field::Absent => self.has_null = true,
            Field::Malformed => {}
        }
    }

    fn add_filters(&mut self, filters: Json) {
        let mut ids = Vec::new();
        self.has_null |= IdFinder::new(&mut ids)
            .deserialize(&filters)
            .unwrap_or_default();
        self.mentions.add(FILTER_BLOCK, &mut ids);
        self.filters = filters;
    }

    fn find_passed_value(&self, address: &Address) -> Option<ArcStr> {
        let known = ResourceType::find(&address.resource_type);
        // Even a reference would show that a password equals a name.
        let is_secret = known
            .secret_if
            .is_some_and(|(argument, text)| self.key_texts(argument).eq([text]));
        if is_secret || address.mode == Mode::Data {
            return None;
        }
        let mut texts = known
            .passed_values
            .iter()
            .flat_map(|name| self.key_texts(name));
        texts.next().map(ArcStr::from)
    }

    fn find_properties(&self, address: &Address) -> Option<Arc<[Property]>> {
        let sources = PropertySources {
            tags: &|name| {
                let tags = find(&self.tag_maps, name).and_then(Field::value);
                tags.map_or(&[], |tags| &tags.properties)
            },
            attribute: &|name| match find(&self.texts, name) {
                Some(text) => Some(text.value()?),
                None => find(&self.keys, name)?.value()?.texts("").next(),
            },
            filters: &self.filters,
        };
        sources.select(address)
    }

    /// The attributes in the id and in the keys, except the ARN. Names of people become hashes.
    fn select_texts(
        &self,
        address: &Address,
        source: IdSource,
        interner: &mut Interner,
    ) -> NamedTexts {
        let mut texts = SmallVec::<[(&str, Cow<str>); 8]>::new();
        let is_new =
            |texts: &[(&str, _)], name| name != "arn" && texts.iter().all(|it| it.0 != name);
        // The name shows whether the block still asks for the recorded object. Many ARNs lack it.
        let needs_name = address.mode == Mode::Data && self.arn(address).is_some();
        for &name in source
            .attributes()
            .iter()
            .chain(needs_name.then_some(&NAME))
        {
            if is_new(&texts, name)
                && let Some(text) = self.text(name)
            {
                texts.push((name, text.into()));
            }
        }
        if let Some(known) = OverlapType::find(&address.resource_type) {
            for path in known.stored_attributes(address.mode) {
                if is_new(&texts, path)
                    && let Some(stored) = known.stored_text(path, self.key_texts(path))
                {
                    texts.push((path, stored));
                }
            }
        }
        interner.intern_texts(&texts)
    }

    fn text(&self, name: &str) -> Option<&str> {
        Some(find(&self.texts, name)?.value()?)
    }

    fn arn(&self, address: &Address) -> Option<&str> {
        self.text("arn").or_else(|| match address.mode {
            Mode::Data => self.text(ResourceType::find(&address.resource_type).data_arn?),
            Mode::Managed => None,
        })
    }

    /// The values of an attribute that a key has.
    fn key_texts(&self, path: &'static str) -> impl Iterator<Item = &str> {
        let mut texts = SmallVec::<[&str; 4]>::from_slice(self.text(path).as_slice());
        for (name, nested_name) in std::iter::once((path, "")).chain(path.split_once('.')) {
            if let Some(Field::Value(attribute)) = find(&self.keys, name) {
                texts.extend(attribute.texts(nested_name));
            }
        }
        texts.into_iter()
    }

    fn add_ids(&self, address: &Address, attributes: &mut RowAttributes, interner: &mut Interner) {
        attributes.further_ids = find_further_ids(address, attributes, |it| self.key_texts(it));
        let texts: SmallVec<[_; 8]> = self
            .texts
            .iter()
            .filter_map(|(name, text)| Some((*name, text.value()?.as_str())))
            .collect();
        self.mentions.select(address, &texts, attributes, interner);
        let parts = &ResourceType::find(&address.resource_type).parts;
        if address.mode == Mode::Managed
            && !parts.is_empty()
            && let Some(id) = attributes.full_id()
        {
            let mut names = attributes.names.to_vec();
            for part in parts {
                names.extend(
                    self.key_texts(part.attribute())
                        .filter_map(|text| part.read(id, text)),
                );
            }
            names.sort_unstable();
            attributes.names = names.into();
        }
    }

    /// Keeps only the values that the rules read for the resource at `address`.
    pub(crate) fn select(
        &self,
        address: &Address,
        identity: Field<TerraformIdentity>,
        interner: &mut Interner,
    ) -> RowAttributes {
        let source = IdSource::for_type(&address.resource_type, address.mode);
        let identity = identity
            .value()
            .and_then(|identity| source.select_identity(identity.iter()));
        let mut attributes = RowAttributes {
            // `explain` finds a resource by its ARN, also if the ARN is not its id.
            arn: self.arn(address).map(ArcStr::from),
            others: self.select_texts(address, source, interner),
            terraform_identity: identity.map(|texts| interner.intern_texts(&texts)),
            ..RowAttributes::default()
        };
        if address.mode == Mode::Managed {
            let values = ResourceType::find(&address.resource_type)
                .select_import_values(&attributes, |path| self.key_texts(path));
            attributes.import_values = interner.intern_texts(&values);
        }
        self.add_ids(address, &mut attributes, interner);
        attributes.properties = self.find_properties(address);

        let scheme = TagScheme::for_type(&address.resource_type);
        let all = find(&self.tag_maps, scheme.all.unwrap_or(scheme.own));
        let own = if all.is_some() || !scheme.own_needs_all {
            find(&self.tag_maps, scheme.own)
        } else {
            None
        };
        // Tags are null if the type supports tags but the resource has none.
        let has_null_tags = [own, all]
            .iter()
            .any(|map| matches!(map, Some(Field::Absent)));
        [attributes.tags, attributes.tags_all] = [own, all].map(|map| match map? {
            Field::Value(map) => Some(interner.intern_tags(map.select(scheme))),
            Field::Absent if scheme.all.is_none() => Some(interner.intern_tags([None; 2])),
            // Some types have a list with this name.
            Field::Absent | Field::Malformed => None,
        });
        attributes.survives_destroy = self.survives_destroy;
        attributes.is_complete = self.has_null && !has_null_tags;
        attributes
    }
}

#[derive(Default)]
struct TagMap {
    /// The gantrycd tags, in the spellings of all providers.
    declarations: Vec<(&'static str, Field<Scalar>)>,
    /// The hashes of all tags.
    properties: SmallVec<[Property; 8]>,
}

impl FromJson for TagMap {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut tags = Self::default();
        while let Some(Key(key)) = object.next_key()? {
            tags.read_tag(&key, &mut object)?;
        }
        Ok(Some(tags))
    }
}

impl TagMap {
    fn read_tag<'de, A: MapAccess<'de>>(
        &mut self,
        key: &str,
        object: &mut A,
    ) -> Result<(), A::Error> {
        let name = TextHash::for_tag(key);
        if let Some((key, NameKind::TagKey)) = KnownNames::current().find(key) {
            let value: Field<Scalar> = object.next_value()?;
            let property = value.value().map(|it| Property::wanted(name, &it.0));
            self.properties.extend(property);
            self.declarations.push((key, value));
        } else if let Field::Value(HashedTag(property)) = object.next_value()?
            && !KeyMeaning::find(key).is_secret
        {
            self.properties.push(Property { name, ..property });
        }
        Ok(())
    }

    /// The identity and the realm.
    fn select(&self, scheme: &TagScheme) -> [Option<&str>; 2] {
        scheme
            .keys()
            .map(|key| Some(&*find(&self.declarations, key)?.value()?.0))
    }
}

/// The value of a tag, which is hashed without a copy. The property has no name yet.
struct HashedTag(Property);

impl FromJson for HashedTag {
    fn from_text(text: &str) -> Option<Self> {
        Some(Self(Property::wanted(TextHash::new(""), text)))
    }
}

/// A text, or a number or a boolean as JSON writes it.
#[derive(Default)]
struct Scalar(CompactString);

impl FromJson for Scalar {
    fn from_text(text: &str) -> Option<Self> {
        Some(Self(text.into()))
    }

    fn from_number(number: &Number) -> Option<Self> {
        Some(Self(number.to_string().into()))
    }

    fn from_bool(value: bool) -> Option<Self> {
        Some(Self(value.to_string().into()))
    }
}

/// The `identity` of a resource.
pub(super) type TerraformIdentity = ScalarMap;

/// An object of texts. A null value is empty. A list or an object makes it malformed.
#[derive(Default)]
pub(super) struct ScalarMap(BTreeMap<CompactString, CompactString>);

impl ScalarMap {
    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(key, value)| (&**key, &**value))
    }
}

impl FromJson for ScalarMap {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut values = BTreeMap::new();
        let mut is_valid = true;
        while let Some((Key(key), value)) = object.next_entry::<_, Field<Scalar>>()? {
            match value.or_default() {
                Some(Scalar(value)) => _ = values.insert(key.into(), value),
                None => is_valid = false,
            }
        }
        Ok(is_valid.then_some(Self(values)))
    }
}

/// `attributes_flat`: the attributes of Terraform 0.11, all text and on one level. A state keeps
/// them until the next apply.
pub(super) struct FlatAttributes(CandidateAttributes);

impl FromJson for FlatAttributes {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut found = CandidateAttributes::default();
        let mut tags = TagMap::default();
        let mut is_map = false;
        while let Some(Key(key)) = object.next_key()? {
            let tag = key.strip_prefix("tags.");
            // Only a map has `%`, the number of its entries.
            is_map |= tag == Some("%");
            match (KnownNames::current().find(tag.unwrap_or(&key)), tag) {
                (Some((name, NameKind::Text)), None) => {
                    found.texts.push((name, object.next_value()?))
                }
                (_, Some(tag)) if tag != "%" => tags.read_tag(tag, &mut object)?,
                _ => found.mentions.read_flat_value(&key, &mut object)?,
            }
        }
        found
            .tag_maps
            .extend(is_map.then_some(("tags", Field::Value(tags))));
        Ok(Some(Self(found)))
    }
}
