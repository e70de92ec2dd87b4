//! Finds the ids in a JSON value: an attribute of a state, or a text such as a policy.

use std::borrow::Cow;
use std::fmt;
use std::sync::LazyLock;

use compact_str::CompactString;
use memchr::memmem::Finder;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};

use super::names::{KindByKey, Name, may_contain_name};
use super::{IdHash, MentionKind, hash_mentioned_id, is_ignored_key};
use crate::identity::ResourceType;

/// Deeper values are skipped, because `serde_json` refuses to read deep ones.
const MAX_DEPTH: usize = 48;

/// No id is shorter than `i-0123abcd`.
const MIN_LENGTH: usize = 10;

/// The digits of the shortest id.
const MIN_DIGITS: usize = 8;

/// An id in a value.
pub(crate) struct FoundId {
    pub id: IdHash,
    kind: KindByKey,
    /// The innermost key above it, outside of texts. Empty if it is in no object.
    pub key: CompactString,
}

impl FoundId {
    /// The kind of its mention by a top-level attribute of a type. `None` if it is no id there.
    pub(crate) fn kind_in(&self, resource_type: &str, attribute: &str) -> Option<MentionKind> {
        let binds = ResourceType::find(resource_type).binds.as_ref();
        Some(match self.kind_below(attribute)? {
            MentionKind::Use if binds.is_some_and(|it| it.contains(attribute)) => {
                MentionKind::Binding
            }
            kind => kind,
        })
    }

    /// `outer_key` counts if the value has no key above the id.
    pub(super) fn kind_below(&self, outer_key: &str) -> Option<MentionKind> {
        match self.key.as_str() {
            "" => self.kind.below(outer_key),
            key => self.kind.below(key),
        }
    }
}

/// A fast test for JSON text. If it fails, the text has no id at any depth.
pub(crate) fn may_contain_id(json: &[u8]) -> bool {
    static ARN: LazyLock<Finder> = LazyLock::new(|| Finder::new("arn:"));
    let has_digits = |dash: usize| {
        let digits = json[dash + 1..].first_chunk::<MIN_DIGITS>();
        digits.is_some_and(|it| it.iter().all(u8::is_ascii_hexdigit))
    };
    json.len() >= MIN_LENGTH
        && (ARN.find(json).is_some()
            || memchr::memchr2_iter(b'/', b'-', json).any(|at| json[at] == b'/' || has_digits(at))
            || may_contain_name(json))
}

/// Reads any value, and keeps only its ids. The result says whether the value was null.
pub(crate) struct IdFinder<'a> {
    found: &'a mut Vec<FoundId>,
    depth: usize,
}

impl<'a> IdFinder<'a> {
    pub(crate) fn new(found: &'a mut Vec<FoundId>) -> Self {
        Self { found, depth: 0 }
    }

    pub(crate) fn search_text(text: &str) -> Vec<FoundId> {
        let mut found = Vec::new();
        IdFinder::new(&mut found).add_text(text);
        found
    }

    fn nested(&mut self) -> IdFinder<'_> {
        IdFinder {
            found: self.found,
            depth: self.depth + 1,
        }
    }

    #[inline]
    fn add_text(&mut self, text: &str) {
        if text.len() >= MIN_LENGTH {
            self.add_long_text(text);
        }
    }

    fn add_long_text(&mut self, text: &str) {
        if matches!(text.as_bytes().trim_ascii_start(), [b'{' | b'[', ..]) {
            return self.add_document(text);
        }
        let ids = hash_mentioned_id(text);
        for id in ids.into_iter().flatten() {
            self.add(id, KindByKey::Always(MentionKind::Use));
        }
        if ids == [None; 2]
            && let Some(name) = Name::find(text)
        {
            self.add(name.id, name.kind);
        }
    }

    fn add(&mut self, id: IdHash, kind: KindByKey) {
        let key = CompactString::default();
        self.found.push(FoundId { id, kind, key });
    }

    fn add_document(&mut self, text: &str) {
        if !may_contain_id(text.as_bytes()) {
            return;
        }
        let (start, mut json) = (self.found.len(), serde_json::Deserializer::from_str(text));
        let result = self.nested().deserialize(&mut json);
        if result.and_then(|_| json.end()).is_err() {
            self.found.truncate(start);
        }
        for found in self.found.split_off(start) {
            if let Some(kind) = found.kind_below("") {
                self.add(found.id, KindByKey::Always(kind));
            }
        }
    }

    /// Applies the key of a member to the ids of its value, which begin at `start`.
    #[inline]
    pub(crate) fn finish_member(&mut self, key: &str, start: usize) {
        if self.found.len() == start {
            return;
        }
        if is_ignored_key(key) {
            self.found.truncate(start);
        }
        for found in self.found[start..]
            .iter_mut()
            .filter(|it| it.key.is_empty())
        {
            found.key = key.into();
        }
    }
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

/// Whether `serde_json` has consumed a whole value that Rust cannot hold: a text in Latin-1, or a huge
/// number. Such a value is no id, and must not make its state unreadable. Only the message of the
/// error shows this case.
#[cold]
pub(crate) fn is_unrepresentable(error: &impl fmt::Display) -> bool {
    let message = error.to_string();
    message.starts_with("invalid unicode code point") || message.starts_with("number out of range")
}

/// A key, copied only if it has escapes.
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

    fn visit_u64<E>(self, _: u64) -> Result<bool, E> {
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
        Ok(false)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<bool, A::Error> {
        while list.next_element_seed(self.nested())?.is_some() {}
        Ok(false)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut object: A) -> Result<bool, A::Error> {
        let first = self.found.len();
        let (mut effect, mut resources) = (serde_json::Value::Null, first..first);
        while let Some(MemberKey(key)) = object.next_key()? {
            if key == "Effect" {
                effect = object.next_value()?;
                continue;
            }
            let start = self.found.len();
            object.next_value_seed(self.nested())?;
            self.finish_member(&key, start);
            if key == "Resource" {
                resources = start..self.found.len();
            } else if key == "Principal" {
                // AWS stores the unique id of a role or a user in place of its ARN.
                for found in self.found[start..].iter_mut().filter(|it| it.key == "AWS") {
                    found.kind = KindByKey::Always(MentionKind::Binding);
                }
            }
        }
        match effect.as_str() {
            Some("Deny") => self.found.truncate(first),
            Some("Allow") => {
                for found in &mut self.found[resources] {
                    found.kind = KindByKey::Always(MentionKind::Permission);
                }
            }
            _ => {}
        }
        Ok(false)
    }
}
