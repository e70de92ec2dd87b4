//! Computes a digest of every value in a resource's attributes while the state is being
//! deserialized. The digests let us detect edits that force replacement without storing the values.
//!
//! The types here wrap serde's deserializer traits, recording each value as it passes through to
//! the actual attribute reader. Since a resource's type may come after its attributes in the JSON,
//! we can't yet tell which values matter. We digest them all, and
//! [`RecordedArguments::select`](gantrycd_identity::replacement::RecordedArguments::select)
//! discards most of them later.

use std::borrow::Cow;
use std::fmt;

use gantrycd_base::text::secrets::NAMED_VALUES;
use gantrycd_identity::mention::KeyMeaning;
use gantrycd_identity::replacement::{FoundValue, PathHash, ValueDigest};
use serde::de::value::{BorrowedStrDeserializer, StringDeserializer};
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use super::json::Key;

/// The current position within the attributes, and the list that collects the digests.
struct Tap<'a> {
    found: &'a mut Vec<FoundValue>,
    /// The enclosing top-level attribute, or `None` for the attributes object itself.
    attribute: Option<PathHash>,
    path: PathHash,
    secrecy: Secrecy,
}

/// Whether the keys that lead to a value suggest a secret. The name of the top-level attribute
/// isn't considered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Secrecy {
    None,
    /// The value is a name that may reveal its sibling to be a secret, as in `name = "PASSWORD"`.
    Label,
    Secret,
}

impl Tap<'_> {
    #[inline]
    fn add(&mut self, digest: ValueDigest) {
        self.found.push(FoundValue {
            attribute: self.attribute.unwrap_or(self.path),
            path: self.path,
            digest,
            is_secret: self.secrecy == Secrecy::Secret,
        });
    }

    #[inline]
    fn at(&mut self, path: PathHash) -> Tap<'_> {
        Tap {
            found: self.found,
            attribute: self.attribute.or(Some(path)),
            path,
            secrecy: self.secrecy,
        }
    }

    fn find_secrecy_below(&self, key: &str) -> Secrecy {
        match self.attribute {
            // For top-level arguments, the resource type's table says which ones are secret.
            None => Secrecy::None,
            _ if self.secrecy == Secrecy::Secret || KeyMeaning::find(key).may_be_secret => {
                Secrecy::Secret
            }
            _ if NAMED_VALUES.iter().any(|(name, _)| key == *name) => Secrecy::Label,
            _ => Secrecy::None,
        }
    }
}

/// Wraps a `MapAccess` to record digests of the object's values as they are read.
pub(super) struct TappedMap<'a, A> {
    inner: A,
    tap: Tap<'a>,
    /// The path and secrecy of the most recent key, or `None` if no key has been read yet.
    member: Option<(PathHash, Secrecy)>,
}

impl<'a, A> TappedMap<'a, A> {
    pub(super) fn new(attributes: A, found: &'a mut Vec<FoundValue>) -> Self {
        let tap = Tap {
            found,
            attribute: None,
            path: PathHash::ROOT,
            secrecy: Secrecy::None,
        };
        Self {
            inner: attributes,
            tap,
            member: None,
        }
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for TappedMap<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        let Some(Key(key)) = self.inner.next_key()? else {
            if self.member.is_none() {
                self.tap.add(ValueDigest::Empty);
            }
            return Ok(None);
        };
        self.member = Some((self.tap.path.join(&key), self.tap.find_secrecy_below(&key)));
        match key {
            Cow::Borrowed(key) => seed.deserialize(BorrowedStrDeserializer::new(key)),
            Cow::Owned(key) => seed.deserialize(StringDeserializer::new(key)),
        }
        .map(Some)
    }

    #[inline]
    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        let (path, secrecy) = self.member.unwrap_or((PathHash::ROOT, Secrecy::None));
        let tap = Tap {
            secrecy,
            ..self.tap.at(path)
        };
        self.inner.next_value_seed(Tapped(seed, tap))
    }
}

/// Wraps a `SeqAccess` to record digests of the list's elements, which all share the list's path.
struct TappedList<'a, A> {
    inner: A,
    tap: Tap<'a>,
    has_elements: bool,
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for TappedList<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, A::Error> {
        let tap = self.tap.at(self.tap.path);
        let element = self.inner.next_element_seed(Tapped(seed, tap))?;
        self.has_elements |= element.is_some();
        if !self.has_elements {
            self.tap.add(ValueDigest::Empty);
        }
        Ok(element)
    }
}

/// Wraps the seed, deserializer or visitor for a single value, to record that value's digest.
struct Tapped<'a, T>(T, Tap<'a>);

impl<'de, T: DeserializeSeed<'de>> DeserializeSeed<'de> for Tapped<'_, T> {
    type Value = T::Value;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<T::Value, D::Error> {
        self.0.deserialize(Tapped(json, self.1))
    }
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Tapped<'_, D> {
    type Error = D::Error;

    #[inline]
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let Self(json, mut tap) = self;
        let result = json.deserialize_any(Tapped(visitor, tap.at(tap.path)));
        // The wrapped reader can recover from a string that isn't valid UTF-8, so record the value
        // as unknown.
        result.inspect_err(|_| tap.add(ValueDigest::Unknown))
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(
        mut self,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.1.add(ValueDigest::Unknown);
        self.0.deserialize_ignored_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct newtype_struct seq tuple tuple_struct map struct enum identifier
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Tapped<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        self.0.expecting(f)
    }

    fn visit_unit<E: Error>(mut self) -> Result<V::Value, E> {
        self.1.add(ValueDigest::Empty);
        self.0.visit_unit()
    }

    fn visit_bool<E: Error>(mut self, value: bool) -> Result<V::Value, E> {
        self.1.add(ValueDigest::from_bool(value));
        self.0.visit_bool(value)
    }

    fn visit_u64<E: Error>(mut self, number: u64) -> Result<V::Value, E> {
        self.1.add(ValueDigest::from_number(number as f64));
        self.0.visit_u64(number)
    }

    fn visit_i64<E: Error>(mut self, number: i64) -> Result<V::Value, E> {
        self.1.add(ValueDigest::from_number(number as f64));
        self.0.visit_i64(number)
    }

    fn visit_f64<E: Error>(mut self, number: f64) -> Result<V::Value, E> {
        self.1.add(ValueDigest::from_number(number));
        self.0.visit_f64(number)
    }

    fn visit_str<E: Error>(mut self, text: &str) -> Result<V::Value, E> {
        if self.1.secrecy == Secrecy::Label && KeyMeaning::find(text).may_be_secret {
            self.1.secrecy = Secrecy::Secret;
        }
        self.1.add(ValueDigest::from_text(text));
        self.0.visit_str(text)
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<V::Value, A::Error> {
        self.0.visit_map(TappedMap {
            inner: object,
            tap: self.1,
            member: None,
        })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<V::Value, A::Error> {
        self.0.visit_seq(TappedList {
            inner: list,
            tap: self.1,
            has_elements: false,
        })
    }
}
