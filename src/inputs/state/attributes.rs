//! Extracts the few attributes that we need from a resource instance in the state: those used for
//! its identity, its import ID, and its overlap keys (which detect conflicts such as two policies
//! on one bucket).
//!
//! State contains secrets, so no other attribute or tag is kept. We only retain hashes of the IDs
//! and names they mention, the properties that data source lookups compare, and the arguments that
//! can force replacement.
//!
//! The JSON is streamed, and the resource type may not be known yet when its attributes arrive.
//! `CandidateAttributes` therefore collects what any type might need, and `select` narrows that
//! down afterward.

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

/// The initial capacity for a resource's primitive values. Most resources have fewer.
const USUAL_VALUES: usize = 64;

/// A small list of named values. If a name is repeated, the last value wins.
type Candidates<T, const N: usize = 2> = SmallVec<(&'static str, Field<T>), N>;

fn find<'a, T>(candidates: &'a [(&str, Field<T>)], wanted: &str) -> Option<&'a Field<T>> {
    let (_, value) = candidates.iter().rfind(|(name, _)| *name == wanted)?;
    Some(value)
}

/// The attributes that some rule might need, collected before the resource type is known.
#[derive(Default)]
pub(super) struct CandidateAttributes {
    texts: Candidates<CompactString, 6>,
    tag_maps: Candidates<TagMap>,
    keys: Vec<(&'static str, Field<KeyAttribute>)>,
    filters: Json,
    /// The IDs and names found in all attributes other than `texts`.
    mentions: CandidateMentions,
    /// Whether any attribute outside `texts` and `tag_maps` is null.
    has_null: bool,
    survives_destroy: bool,
}

/// Implemented on the box so that this large struct is filled in place instead of being moved.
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

/// A resource's attributes as read from real state, which has all of them, unlike an inventory.
#[derive(Default)]
pub(super) struct StateAttributes {
    candidates: Box<CandidateAttributes>,
    /// The values from which argument digests are selected. `None` for the flat attributes of
    /// Terraform 0.11.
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
    /// Selects the attributes to keep for a resource instance, and redacts those that its type is
    /// known to treat as sensitive. See [`CandidateAttributes::select`].
    pub(super) fn select(
        &self,
        address: &Address,
        identity: Field<TerraformIdentity>,
        interner: &mut Interner,
    ) -> RowAttributes {
        let compared = ComparedArgument::list(address.mode, &address.resource_type);
        let values = self.values.as_ref();
        let known = ResourceType::find(&address.resource_type);
        let mut attributes = RowAttributes {
            holds_no_data: values.is_some_and(|all| known.holds_no_data(|it| it.is_recorded(all))),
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

    /// Drops the hashes of names that the state marks as sensitive. For a type that manages no real
    /// object, such as `terraform_data`, the secrets are also added to `copies` so that they can be
    /// removed from other resources.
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
        // Storing even a reference would reveal that a password equals some resource's name.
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

    /// Selects the attributes used in the ID and in overlap keys, other than the ARN. Values that
    /// may identify a person are hashed.
    fn select_texts(
        &self,
        address: &Address,
        source: IdSource,
        interner: &mut Interner,
    ) -> NamedTexts {
        let mut texts = SmallVec::<(&str, Cow<str>), 8>::new();
        let is_new =
            |texts: &[(&str, _)], name| name != "arn" && texts.iter().all(|it| it.0 != name);
        // A data source's name shows whether its block still asks for the object in the state. Many
        // ARNs don't include the name.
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

    /// Returns the strings at an attribute path, which may lead into nested blocks and lists.
    fn key_texts(&self, path: &'static str) -> impl Iterator<Item = &str> {
        let mut texts = SmallVec::<&str, 4>::from(self.text(path).as_slice());
        for (name, nested_name) in std::iter::once((path, "")).chain(path.split_once('.')) {
            if let Some(Field::Value(attribute)) = find(&self.keys, name) {
                texts.extend(attribute.texts(nested_name));
            }
        }
        texts.into_iter()
    }

    fn add_ids(&self, address: &Address, attributes: &mut RowAttributes, interner: &mut Interner) {
        attributes.further_ids = find_further_ids(address, attributes, |it| self.key_texts(it));
        let texts: SmallVec<_, 8> = self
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

    /// Keeps just the values that the rules need for the resource at `address`.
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
            // `explain` can find a resource by its ARN, even if the ARN isn't its ID.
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
        // Null tags mean that the type supports tags but this resource has none.
        let has_null_tags = [own, all]
            .iter()
            .any(|map| matches!(map, Some(Field::Absent)));
        [attributes.tags, attributes.tags_all] = [own, all].map(|map| match map? {
            Field::Value(map) => Some(interner.intern_tags(map.select(scheme))),
            Field::Absent if scheme.all.is_none() => Some(interner.intern_tags([None; 2])),
            // In some types, the attribute with this name is a list instead of a map.
            Field::Absent | Field::Malformed => None,
        });
        attributes.survives_destroy = self.survives_destroy;
        attributes.is_complete = self.has_null && !has_null_tags;
        attributes
    }
}

#[derive(Default)]
struct TagMap {
    /// The gantrycd identity and realm tags, under any provider's spelling.
    declarations: Vec<(&'static str, Field<Scalar>)>,
    /// The hashed tags, for matching against data source lookups.
    properties: SmallVec<Property, 8>,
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

    /// Returns the values of the identity tag and the realm tag, in that order.
    fn select(&self, scheme: &TagScheme) -> [Option<&str>; 2] {
        scheme
            .keys()
            .map(|key| Some(&*find(&self.declarations, key)?.value()?.0))
    }
}

/// A tag value that is hashed without being copied. The caller fills in the property's name.
struct HashedTag(Property);

impl FromJson for HashedTag {
    fn from_text(text: &str) -> Option<Self> {
        Some(Self(Property::wanted(TextHash::new(""), text)))
    }
}

/// A JSON string, number or boolean, converted to a string.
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

/// The `identity` object that Terraform records next to a resource's attributes.
pub(super) type TerraformIdentity = ScalarMap;

/// A JSON object of primitive values, converted to strings. Null becomes an empty string, and a
/// nested list or object makes the whole map malformed.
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

/// The `attributes_flat` object from Terraform 0.11, in which all attributes are strings on a
/// single level. State keeps this form until the next apply.
pub(super) struct FlatAttributes(CandidateAttributes);

impl FromJson for FlatAttributes {
    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut found = CandidateAttributes::default();
        let mut tags = TagMap::default();
        let mut is_map = false;
        while let Some(Key(key)) = object.next_key()? {
            let tag = key.strip_prefix("tags.");
            // `tags.%` holds the number of entries, and only exists if `tags` is a map.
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
