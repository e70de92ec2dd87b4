//! Scans a JSON value for IDs and plain names that may refer to cloud objects.
//!
//! A stack can depend on another stack's object just by containing its ARN or name, possibly deep
//! inside a nested block or a policy encoded as a string. Such a reference is called a *mention*.
//! [`IdFinder`] is a serde visitor that collects the candidates while a value is being parsed,
//! along with what the enclosing keys say about each one (for example, that it may be a secret).
//! The candidate strings themselves are only kept as hashes.

use std::borrow::Cow;
use std::fmt;
use std::ops::Range;

use compact_str::{CompactString, ToCompactString as _, format_compact};
use gantrycd_base::text::secrets::NAMED_VALUES;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use smallvec::SmallVec;

use super::names::{KindByKey, Name, find_url_host};
use super::plain_name::is_address;
use super::{IdHash, KeyMeaning, MentionKind, NameShape, PlainName, hash_mentioned_id};
use crate::ResourceType;
use crate::search::TextHash;

/// The nesting depth beyond which values are skipped, to stay clear of `serde_json`'s recursion
/// limit.
const MAX_DEPTH: usize = 48;

/// The length of the shortest IDs, such as `i-0123abcd`.
const MIN_LENGTH: usize = 10;

/// The smallest number that may be a generated ID.
const MIN_NUMBER: u64 = 100_000;

/// An ID or plain name found in a value, with the context needed to decide whether it refers to
/// another object.
#[derive(Clone)]
pub struct FoundId {
    pub id: IdHash,
    kind: KindByKey,
    /// The innermost enclosing key, or empty if there is none. For an ID, keys inside a
    /// JSON-encoded string are ignored. For a name, a generic key such as `name` is prefixed with
    /// its parent key, as in `config_map_ref_name`.
    pub key: CompactString,
    /// The offset in `key` at which the innermost key starts.
    last_key_start: u16,
    /// Whether an enclosing key suggests that the value is a secret.
    pub is_secret: bool,
    /// Whether the value is a plain name that looks like an IP address or a hostname.
    pub(super) is_address: bool,
    /// Whether the name is just the host of a longer URL.
    pub(super) is_part: bool,
    /// Whether the key was chosen by the user rather than the provider, like the name of an
    /// environment variable.
    pub(super) has_user_key: bool,
    /// Whether an enclosing key [may list exclusions](KeyMeaning::may_exclude) rather than objects
    /// in use.
    pub(super) may_be_excluded: bool,
    /// The hashes of the keys between the top-level attribute and the value.
    outer_keys: SmallVec<TextHash, 4>,
}

impl From<PlainName> for FoundId {
    fn from(name: PlainName) -> Self {
        Self::new(name.id, KindByKey::Plain(name.shape))
    }
}

impl FoundId {
    fn new(id: IdHash, kind: KindByKey) -> Self {
        Self {
            id,
            kind,
            key: CompactString::default(),
            last_key_start: 0,
            is_secret: false,
            is_address: false,
            is_part: false,
            has_user_key: false,
            may_be_excluded: false,
            outer_keys: SmallVec::new(),
        }
    }

    pub fn is_id(&self) -> bool {
        self.name_shape().is_none()
    }

    pub(super) fn name_shape(&self) -> Option<NameShape> {
        match self.kind {
            KindByKey::Plain(shape) => Some(shape),
            _ => None,
        }
    }

    /// Returns the plain name, or `None` for an ID. Also returns `None` for the host of a longer
    /// URL, because many objects can share one host.
    pub(crate) fn as_name(&self) -> Option<PlainName> {
        let id = self.id;
        let shape = self.name_shape()?;
        (!self.is_part).then_some(PlainName { id, shape })
    }

    pub(super) fn last_key(&self) -> &str {
        self.key
            .get(self.last_key_start.into()..)
            .unwrap_or_default()
    }

    pub(super) fn is_below(&self, key: &str) -> bool {
        self.outer_keys.contains(&TextHash::new(key))
    }

    fn add_key(&mut self, key: &str) {
        if self.key.is_empty() {
            self.key = key.into();
        } else if !self.is_id()
            && self.last_key_start == 0
            && KeyMeaning::find(&self.key).words.is_empty()
        {
            self.key = format_compact!("{key}_{}", self.key);
            self.last_key_start = (key.len() + 1).try_into().unwrap_or(u16::MAX);
        }
    }

    /// Returns the kind of mention that this ID represents in a top-level attribute of
    /// `resource_type`, or `None` if the value isn't treated as an ID there.
    pub fn kind_in(&self, resource_type: &str, attribute: &str) -> Option<MentionKind> {
        let binds = ResourceType::find(resource_type).binds.as_ref();
        Some(match self.kind_below(attribute)? {
            MentionKind::Use if binds.is_some_and(|it| it.contains(attribute)) => {
                MentionKind::Binding
            }
            kind => kind,
        })
    }

    /// Determines the kind of mention from the enclosing key, falling back to `outer_key` if there
    /// is none.
    pub(super) fn kind_below(&self, outer_key: &str) -> Option<MentionKind> {
        match self.key.as_str() {
            "" => self.kind.below(outer_key),
            key => self.kind.below(key),
        }
    }
}

/// A serde visitor that accepts any value and collects the IDs and plain names in it.
/// Deserialization returns whether the value was null.
pub struct IdFinder<'a> {
    found: &'a mut Vec<FoundId>,
    depth: usize,
    /// Receives a copy of the value if it is a string.
    text: Option<&'a mut CompactString>,
}

impl<'a> IdFinder<'a> {
    pub fn new(found: &'a mut Vec<FoundId>) -> Self {
        Self {
            found,
            depth: 0,
            text: None,
        }
    }

    pub fn search_text(text: &str) -> Vec<FoundId> {
        let mut found = Vec::new();
        IdFinder::new(&mut found).add_text(text);
        found
    }

    fn nested(&mut self) -> IdFinder<'_> {
        IdFinder {
            found: self.found,
            depth: self.depth + 1,
            text: None,
        }
    }

    fn add_text(&mut self, text: &str) {
        if matches!(text.as_bytes().trim_ascii_start(), [b'{' | b'[', ..]) {
            return self.add_document(text);
        }
        if text.len() >= MIN_LENGTH && self.add_ids(text) {
            return;
        }
        let whole = PlainName::find(text);
        let host = find_url_host(text).and_then(PlainName::find);
        if let Some(host) = host {
            let is_part = whole.is_none_or(|whole| whole.id != host.id);
            self.found.push(FoundId {
                is_address: true,
                is_part,
                ..FoundId::from(host)
            });
        }
        if let Some(whole) = whole
            && host.is_none_or(|host| host.id != whole.id)
        {
            self.found.push(FoundId {
                is_address: is_address(text),
                ..FoundId::from(whole)
            });
        }
    }

    /// Records the IDs that `text` represents. Returns whether the string is an ID regardless of
    /// its key, which isn't true of a GUID.
    fn add_ids(&mut self, text: &str) -> bool {
        let ids = hash_mentioned_id(text);
        for id in ids.into_iter().flatten() {
            self.add(id, KindByKey::Always(MentionKind::Use));
        }
        if ids != [None; 2] {
            return true;
        }
        let Some(name) = Name::find(text) else {
            return false;
        };
        self.add(name.id, name.kind);
        !matches!(name.kind, KindByKey::BindingOrNothing(_))
    }

    fn add(&mut self, id: IdHash, kind: KindByKey) {
        self.found.push(FoundId::new(id, kind));
    }

    fn add_document(&mut self, text: &str) {
        let start = self.found.len();
        let mut json = serde_json::Deserializer::from_str(text);
        let result = self.nested().deserialize(&mut json);
        if result.and_then(|_| json.end()).is_err() {
            self.found.truncate(start);
        }
        for found in self.found.split_off(start) {
            match found.kind_below("") {
                Some(kind) => self.add(found.id, KindByKey::Always(kind)),
                None if found.is_id() => {}
                None => self.found.push(FoundId {
                    may_be_excluded: false,
                    ..found
                }),
            }
        }
    }

    /// Applies an object member's key to the results from `start` onward, which were found in that
    /// member's value. The sibling members aren't known here, so anything under a key such as
    /// `value` is treated as a possible secret.
    #[inline]
    pub fn finish_member(&mut self, key: &str, start: usize) {
        self.apply_key(key, start);
        if is_value_key(key) {
            (self.found[start..].iter_mut()).for_each(|found| found.is_secret = true);
        }
    }

    #[inline]
    fn apply_key(&mut self, key: &str, start: usize) {
        if self.found.len() == start {
            return;
        }
        let meaning = KeyMeaning::find(key);
        if meaning.is_ignored {
            self.found.truncate(start);
        }
        for found in &mut self.found[start..] {
            found.is_secret |= meaning.is_secret;
            found.has_user_key |= meaning.is_user_map;
            found.may_be_excluded |= meaning.may_exclude;
            found.outer_keys.push(meaning.hash);
            found.add_key(key);
        }
    }

    /// Uses the label of a name/value pair as the key of its value, so that
    /// `{ name = "TABLE", value = "orders" }` is treated like `TABLE = "orders"`. The label itself
    /// is removed from the results.
    fn apply_label(&mut self, label: Label, values: Range<usize>) {
        let is_secret = KeyMeaning::find(&label.text).is_secret;
        for found in self.found[values].iter_mut().filter(|it| !it.is_id()) {
            found.is_secret |= is_secret;
            if is_value_key(&found.key) {
                found.key.clone_from(&label.text);
                found.has_user_key = true;
            }
        }
        if let Some(position) = label.position {
            self.found.remove(position);
        }
    }

    /// Reads a member such as `name`, which may turn out to be the label of a name/value pair.
    fn read_label<'de, A: MapAccess<'de>>(&mut self, object: &mut A) -> Result<Label, A::Error> {
        let start = self.found.len();
        let mut text = CompactString::default();
        object.next_value_seed(IdFinder {
            text: Some(&mut text),
            ..self.nested()
        })?;
        let is_name = self.found.last().is_some_and(|found| !found.is_id());
        let position = (self.found.len() == start + 1 && is_name).then_some(start);
        Ok(Label { text, position })
    }

    /// Removes the plain names from `start` onward, keeping the IDs.
    fn drop_names(&mut self, start: usize) {
        let mut position = 0..;
        self.found
            .retain(|found| position.next() < Some(start) || found.is_id());
    }
}

/// The `name` member of an object that may be a name/value pair.
struct Label {
    text: CompactString,
    /// The label's index in the results, if it was itself recorded as a plain name.
    position: Option<usize>,
}

fn is_value_key(key: &str) -> bool {
    NAMED_VALUES.iter().any(|(_, value_key)| key == *value_key)
}

impl<'de> DeserializeSeed<'de> for IdFinder<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<bool, D::Error> {
        if self.depth > MAX_DEPTH {
            return json.deserialize_ignored_any(IgnoredAny).map(|_| false);
        }
        match json.deserialize_any(self) {
            Err(error) if is_unrepresentable(&error) => Ok(false),
            result => result,
        }
    }
}

/// Whether a `serde_json` error means that it consumed a whole value that Rust can't represent,
/// such as a Latin-1 string or a huge number. The value can't be an ID, and shouldn't make the
/// state unreadable. The error message is the only way to recognize this case.
#[cold]
pub fn is_unrepresentable(error: &impl fmt::Display) -> bool {
    let message = error.to_string();
    message.starts_with("invalid unicode code point") || message.starts_with("number out of range")
}

/// An object key, borrowed from the input unless it contains escapes.
#[derive(serde::Deserialize)]
#[serde(transparent)]
struct MemberKey<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'de> Visitor<'de> for IdFinder<'_> {
    type Value = bool;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E>(self) -> Result<bool, E> {
        Ok(true)
    }

    fn visit_bool<E>(self, _: bool) -> Result<bool, E> {
        Ok(false)
    }

    fn visit_u64<E>(mut self, number: u64) -> Result<bool, E> {
        if number >= MIN_NUMBER {
            self.add_text(&number.to_compact_string());
        }
        Ok(false)
    }

    fn visit_i64<E>(self, _: i64) -> Result<bool, E> {
        Ok(false)
    }

    fn visit_f64<E>(self, _: f64) -> Result<bool, E> {
        Ok(false)
    }

    fn visit_str<E>(mut self, text: &str) -> Result<bool, E> {
        self.add_text(text);
        if let Some(copy) = self.text {
            *copy = text.into();
        }
        Ok(false)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<bool, A::Error> {
        while list.next_element_seed(self.nested())?.is_some() {}
        Ok(false)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut object: A) -> Result<bool, A::Error> {
        let first = self.found.len();
        let mut effect = serde_json::Value::Null;
        let mut resources = first..first;
        let mut label = None;
        let mut values = None;
        while let Some(MemberKey(key)) = object.next_key()? {
            if key == "Effect" {
                effect = object.next_value()?;
                continue;
            }
            let start = self.found.len();
            if NAMED_VALUES.iter().any(|(name_key, _)| key == *name_key) {
                label = Some(self.read_label(&mut object)?);
            } else {
                object.next_value_seed(self.nested())?;
            }
            self.apply_key(&key, start);
            if is_value_key(&key) || key == "valueFrom" {
                values = Some(start..self.found.len());
            } else if key == "Resource" {
                self.drop_names(start);
                resources = start..self.found.len();
            } else if key == "Principal" {
                // Any plain names here are cloud services or accounts.
                self.drop_names(start);
                // AWS stores the unique ID of a role or user instead of its ARN, so recreating the
                // principal breaks the policy.
                for found in self.found[start..].iter_mut().filter(|it| it.key == "AWS") {
                    found.kind = KindByKey::Always(MentionKind::Binding);
                }
            }
        }
        // A policy statement that denies access doesn't depend on the objects it names. One that
        // allows access stays valid without its resources.
        match effect.as_str() {
            Some("Deny") => self.found.truncate(first),
            Some("Allow") => {
                for found in &mut self.found[resources] {
                    found.kind = KindByKey::Always(MentionKind::Permission);
                }
            }
            _ => {
                if let Some((label, values)) = label.zip(values) {
                    self.apply_label(label, values);
                }
            }
        }
        Ok(false)
    }
}
