//! Decides which texts of one type are mentions, and which are its own names.
//!
//! `references.json` has the arguments that refer to other objects in public code, and the attributes
//! that they refer to. `tests/xtask/generators/provider_references` generates it. The words of a key decide the rest.

use std::sync::{LazyLock, OnceLock};

use compact_str::{CompactString, format_compact};
use rustc_hash::FxHashMap;
use serde::Deserialize;

use crate::line_table::LineTable;
use crate::naming::{NAME_IN_METADATA, is_name_argument};
use crate::{Mode, ProviderRules, ResourceType, SensitiveAttributes};

use super::attributes::{can_mention_nested, has_objects, is_computed, is_hint};
use super::document::FoundId;
use super::keys::WORDS;
use super::plain_name::NameShape;
use super::{KeyMeaning, MentionKind, TargetTypes};

/// The attributes in which a data source has the objects that it found.
const FOUND_OBJECTS: [&str; 5] = ["id", "arn", "ids", "arns", "names"];

/// Older states do not mark the value of a parameter or a variable as sensitive.
const ANY_VALUE: &str = "value";

pub static TABLE: LazyLock<LineTable<TypeReferences>> =
    LazyLock::new(|| LineTable::split(include_str!("references.json")));

/// One line of the table. A path is a top-level attribute, perhaps with the innermost key below it.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, bound(deserialize = "'de: 'static"))]
pub struct TypeReferences {
    /// By path. In the line `PROVIDER.*`, by the words of a key.
    arguments: FxHashMap<&'static str, ListedTypes>,
    /// The paths of its names, beside the usual ones.
    names: Vec<&'static str>,
}

/// The line of a provider has hundreds of these lists, so each becomes a pointer at its first use.
#[derive(Deserialize)]
#[serde(transparent, bound(deserialize = "'de: 'static"))]
struct ListedTypes {
    types: Vec<&'static str>,
    #[serde(skip)]
    target_types: OnceLock<TargetTypes>,
}

impl ListedTypes {
    fn target_types(&self) -> TargetTypes {
        *self
            .target_types
            .get_or_init(|| TargetTypes::to_types(&self.types))
    }
}

/// The rules for the attributes of one type.
pub struct ReferringType<'a> {
    pub(super) resource_type: &'a str,
    mode: Mode,
    own: Option<&'static TypeReferences>,
    general: Option<&'static TypeReferences>,
    sensitive: Option<&'static SensitiveAttributes>,
    /// Whether all its texts are below the name of a secret, as in `kubernetes_secret`.
    is_secret: bool,
}

/// Whether an attribute of a data source has its result, and no argument.
pub fn is_found_object(attribute: &str) -> bool {
    FOUND_OBJECTS.contains(&attribute)
}

impl<'a> ReferringType<'a> {
    /// Looks up the rules for the attributes of a type. For a block that is no resource,
    /// `resource_type` is the name of its provider.
    pub fn new(mode: Mode, resource_type: &'a str) -> Self {
        let name = resource_type.strip_suffix("_v1").unwrap_or(resource_type);
        let (provider, _) = name.split_once('_').unwrap_or((name, ""));
        Self {
            resource_type,
            mode,
            own: match mode {
                Mode::Managed => TABLE.find(name),
                Mode::Data => TABLE.find(&join("data", name)),
            },
            general: TABLE.find(&join(provider, "*")),
            sensitive: SensitiveAttributes::find(resource_type),
            is_secret: KeyMeaning::find(resource_type).is_secret,
        }
    }

    /// The kind of a mention, with its pointer if it is a plain name. `None` if the text is no mention
    /// in this top-level attribute.
    pub fn read_mention(
        &self,
        attribute: &str,
        found: &FoundId,
    ) -> Option<(MentionKind, Option<TargetTypes>)> {
        if found.may_be_excluded && !found.has_user_key && !KeyMeaning::find(attribute).is_user_map
        {
            return None;
        }
        let mention = match found.name_shape() {
            Some(shape) => (MentionKind::Use, Some(self.point(attribute, found, shape)?)),
            None => (found.kind_in(self.resource_type, attribute)?, None),
        };
        let is_argument = found.key.is_empty()
            || can_mention_nested(self.resource_type, attribute, found.last_key());
        is_argument.then_some(mention)
    }

    /// The path of an id in a nested block, if it is only [a hint](is_hint).
    pub fn find_nested_hint(&self, attribute: &str, found: &FoundId) -> Option<CompactString> {
        if self.mode == Mode::Data || found.key.is_empty() || !found.is_id() {
            return None;
        }
        Some(to_path(attribute, found)).filter(|path| is_hint(self.resource_type, path))
    }

    /// Whether the provider calls a text in a top-level attribute sensitive.
    pub(super) fn is_sensitive(&self, attribute: &str, found: &FoundId) -> bool {
        let mut paths = self.sensitive.iter().flat_map(|sensitive| &sensitive.paths);
        paths.any(|path| path[0] == attribute && path[1..].iter().all(|key| found.is_below(key)))
    }

    /// Whether a row keeps the hash of a [mention](Self::read_mention). Any text can be a password, so
    /// its form, the table or its key must show that it names an object.
    pub fn may_store(&self, attribute: &str, found: &FoundId) -> bool {
        if found.is_id()
            || found.is_address
            || self.find_listed(&to_path(attribute, found)).is_some()
        {
            return true;
        }
        // Only at the top level is it certain that the provider has chosen the key.
        let is_top_level = found.key.is_empty();
        let last = KeyMeaning::find(if is_top_level { attribute } else { &found.key });
        if last.takes_any_text {
            return false;
        }
        let key = if last.words.is_empty() {
            KeyMeaning::find(attribute)
        } else {
            last.clone()
        };
        let nouns = key.nouns();
        if self.find_general(&key).is_some()
            || nouns.iter().any(|noun| WORDS.object_nouns.contains(noun))
        {
            return true;
        }
        if is_top_level {
            return last.takes_name || nouns[0] != "key" && WORDS.vague_nouns.contains(nouns[0]);
        }
        last.takes_name && !(key.is_free && TargetTypes::to_nouns(&key).is_empty())
    }

    /// The pointer of a key that has one meaning in all types of its provider.
    pub(super) fn find_general(&self, key: &KeyMeaning) -> Option<TargetTypes> {
        if key.is_free {
            return None;
        }
        Some(self.general?.arguments.get(&*key.words)?.target_types())
    }

    fn point(&self, attribute: &str, found: &FoundId, shape: NameShape) -> Option<TargetTypes> {
        // The table only shows that some public code has a name there.
        if self.is_sensitive(attribute, found) || found.is_secret && found.last_key() == ANY_VALUE {
            return None;
        }
        if ResourceType::find(self.resource_type)
            .free_names
            .contains(&attribute)
        {
            return None;
        }
        let path = to_path(attribute, found);
        // The provider takes a name here, so it is no secret, whatever the key is.
        if let Some(target_types) = self.find_listed(&path) {
            return Some(target_types);
        }
        let outer = KeyMeaning::find(attribute);
        if found.is_secret || outer.is_secret || self.is_secret || attribute == ANY_VALUE {
            return None;
        }
        if !has_objects(self.resource_type) {
            // The user has chosen the keys of a trigger, and nothing shows what it does with a name.
            return (shape >= NameShape::Compound).then(|| TargetTypes::default().with_user_key());
        }
        let last = match &*found.key {
            "" => outer.clone(),
            key => KeyMeaning::find(key),
        };
        // The address in an argument can also be that of another object, such as a reserved one.
        let is_public_ip = shape == NameShape::Random && last.nouns()[0] == "ip";
        if self.is_own_name(&path) && !self.is_own_address(&path) && !is_public_ip {
            return None;
        }
        let key = if last.words.is_empty() { &outer } else { &last };
        if let Some(target_types) = self.find_general(key) {
            return Some(target_types);
        }
        let may_be_name = match shape {
            NameShape::Common => false,
            _ if last.may_be_secret => false,
            NameShape::Random if last.takes_name => true,
            _ if key.is_setting => false,
            // Most single words in arguments are the values of enumerations.
            NameShape::Word | NameShape::Code => {
                last.takes_name || key.is_free || self.has_no_table()
            }
            NameShape::Compound | NameShape::Random => true,
        };
        let mut target_types = TargetTypes::to_nouns(key);
        // The host of a URL means a DNS record or an address, and no bucket with that name.
        if (key.is_variable || found.has_user_key || outer.is_user_map) && !found.is_part {
            target_types = target_types.with_user_key();
        } else if self.has_no_table()
            && found.key.is_empty()
            && WORDS.vague_nouns.contains(&*key.words)
        {
            // A small provider has few types, so `database` can only mean one of them.
            let provider = self.resource_type.split('_').next().unwrap_or_default();
            target_types =
                TargetTypes::to_types(&[&format_compact!("{provider}_{attribute}"), "*"]);
        }
        may_be_name.then_some(target_types)
    }

    fn has_no_table(&self) -> bool {
        self.general.is_none()
    }

    /// The pointer of a path that certainly takes the name of another object.
    pub fn find_listed(&self, path: &str) -> Option<TargetTypes> {
        let listed = self
            .own
            .and_then(|own| own.arguments.get(path))
            .map(ListedTypes::target_types);
        if self.mode == Mode::Managed
            || !is_found_object(path) && !is_name_argument(self.resource_type, path)
        {
            return listed;
        }
        // A data source asks only for its own types.
        let read = ResourceType::find(self.resource_type).reads;
        let object_type = read.map_or(self.resource_type, |(object_type, _)| object_type);
        Some(listed.map_or_else(
            || TargetTypes::to_types(&[object_type]),
            TargetTypes::completed,
        ))
    }

    /// Whether a path has a name of the resource's own object, or an id of one of its parts.
    pub fn is_own_name(&self, path: &str) -> bool {
        self.mode == Mode::Managed
            && (self.listed_names().contains(&path)
                || path == NAME_IN_METADATA
                || self.is_usual_name(path)
                || self.is_own_address(path))
            && has_objects(self.resource_type)
    }

    /// Whether an attribute that no table lists has the address of the object, such as `public_dns`.
    fn is_own_address(&self, attribute: &str) -> bool {
        let key = KeyMeaning::find(attribute);
        let is_address =
            || WORDS.address_words.contains(key.nouns()[0]) && !attribute.contains('.');
        if ProviderRules::for_type(self.resource_type).has_identities() {
            return is_address() && is_computed(self.resource_type, attribute);
        }
        // Without a schema, a further word may name another object, as in `source_address`.
        is_address()
            && key
                .words
                .split('_')
                .all(|word| WORDS.address_words.contains(word))
            && !self.joins_objects()
            && self.find_listed(attribute).is_none()
    }

    fn joins_objects(&self) -> bool {
        self.resource_type
            .split('_')
            .any(|word| WORDS.linking_words.contains(word))
    }

    /// `name`, `identifier`, or the noun of the type with such an ending.
    pub fn is_usual_name(&self, attribute: &str) -> bool {
        let is_noun = !KeyMeaning::find(attribute).takes_name;
        // `policy` of `aws_iam_policy` is no name. The table has those nouns that are one.
        !is_noun
            && !matches!(attribute, "id" | "arn")
            && is_name_argument(strip_version(self.resource_type), attribute)
            && self.find_listed(attribute).is_none()
            && (attribute == "name" || !self.has_no_table() || !self.joins_objects())
    }

    /// Whether an attribute with an own id can also get the id of another object, as the identity of
    /// a cluster's nodes can.
    pub fn may_copy_ids(&self) -> bool {
        self.listed_names()
            .iter()
            .any(|path| self.find_listed(path).is_some())
    }

    pub fn listed_names(&self) -> &'static [&'static str] {
        self.own.map_or(&[], |own| &own.names)
    }
}

/// `openstack_networking_port` for `openstack_networking_port_v2`.
fn strip_version(resource_type: &str) -> &str {
    match resource_type.rsplit_once("_v") {
        Some((name, version)) if version.parse::<u8>().is_ok() => name,
        _ => resource_type,
    }
}

/// The path of a text, as the table spells it.
pub(super) fn to_path(attribute: &str, found: &FoundId) -> CompactString {
    match &*found.key {
        "" => attribute.into(),
        key => join(attribute, key),
    }
}

/// Joins two parts of a path with a dot. This is much faster than formatting.
pub(super) fn join(start: &str, end: &str) -> CompactString {
    let mut path = CompactString::new(start);
    path.push('.');
    path.push_str(end);
    path
}
