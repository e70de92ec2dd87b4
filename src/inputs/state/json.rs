//! Lenient JSON deserialization for state files, built on `serde_json`.
//!
//! With `derive(Deserialize)`, one value of the wrong type would fail the whole document. Here it
//! becomes `Field::Malformed`, which only invalidates its own entry. If an object repeats a key,
//! the last value wins. Values that we don't need are skipped without being constructed, because
//! they may be secrets.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use arcstr::ArcStr;
use compact_str::CompactString;
use serde::de::{Deserialize, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Number;

/// An object member or list element that may be absent or have the wrong type.
#[derive(Default)]
pub(super) enum Field<T> {
    /// The key is missing, or its value is null.
    #[default]
    Absent,
    /// The value has the expected type.
    Value(T),
    /// The value is present, but isn't a valid `T`.
    Malformed,
}

impl<T> Field<T> {
    /// Returns the value, or `None` if it is absent or malformed.
    pub(crate) fn get(self) -> Option<T> {
        self.optional().flatten()
    }

    /// Like [`Self::get`], but borrows the value.
    pub(crate) fn value(&self) -> Option<&T> {
        match self {
            Field::Value(value) => Some(value),
            Field::Absent | Field::Malformed => None,
        }
    }

    /// Returns `Some(None)` if the value is absent, and `None` if it is malformed.
    pub(crate) fn optional(self) -> Option<Option<T>> {
        match self {
            Field::Value(value) => Some(Some(value)),
            Field::Absent => Some(None),
            Field::Malformed => None,
        }
    }

    /// Returns the value, or the default if it is absent. Returns `None` if it is malformed.
    pub(crate) fn or_default(self) -> Option<T>
    where
        T: Default,
    {
        self.optional().map(Option::unwrap_or_default)
    }
}

impl<T> From<Option<T>> for Field<T> {
    fn from(value: Option<T>) -> Self {
        value.map_or(Field::Malformed, Field::Value)
    }
}

/// A type that can be read leniently from JSON. Each method handles one kind of JSON value and
/// returns `None` if the type doesn't accept it, which is the default.
pub(super) trait FromJson: Sized {
    fn from_text(_: &str) -> Option<Self> {
        None
    }

    fn from_number(_: &Number) -> Option<Self> {
        None
    }

    fn from_bool(_: bool) -> Option<Self> {
        None
    }

    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        while object.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
        Ok(None)
    }

    fn from_list<'de, A: SeqAccess<'de>>(mut list: A) -> Result<Option<Self>, A::Error> {
        while list.next_element::<IgnoredAny>()?.is_some() {}
        Ok(None)
    }
}

/// Declares a struct that implements [`FromJson`] for a JSON object. Each field is written as
/// `name: Type = "key"`, where the key is a match pattern. Other keys are skipped.
macro_rules! json_object {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[$field_attribute:meta])* $field:ident: $type:ty = $key:pat,)+
        }
    ) => {
        $(#[$attribute])*
        #[derive(Default)]
        $visibility struct $name {
            $($(#[$field_attribute])* $field: $type,)+
        }

        impl $crate::state::json::FromJson for $name {
            fn from_object<'de, A: serde::de::MapAccess<'de>>(
                mut object: A,
            ) -> Result<Option<Self>, A::Error> {
                let mut fields = Self::default();
                while let Some($crate::state::json::Key(key)) = object.next_key()? {
                    #[allow(unreachable_patterns)] // the last field's pattern may be `_`
                    match &*key {
                        $($key => fields.$field = object.next_value()?,)+
                        _ => _ = object.next_value::<serde::de::IgnoredAny>()?,
                    }
                }
                Ok(Some(fields))
            }
        }
    };
}
pub(super) use json_object;

/// An object key that is borrowed from the input where possible.
#[derive(serde::Deserialize)]
#[serde(transparent)]
pub(super) struct Key<'a>(#[serde(borrow)] pub Cow<'a, str>);

impl<'de, T: FromJson> Deserialize<'de> for Field<T> {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Self, D::Error> {
        json.deserialize_any(FieldVisitor(PhantomData))
    }
}

struct FieldVisitor<T>(PhantomData<T>);

impl<'de, T: FromJson> Visitor<'de> for FieldVisitor<T> {
    type Value = Field<T>;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E>(self) -> Result<Field<T>, E> {
        Ok(Field::Absent)
    }

    fn visit_str<E>(self, text: &str) -> Result<Field<T>, E> {
        Ok(T::from_text(text).into())
    }

    fn visit_bool<E>(self, value: bool) -> Result<Field<T>, E> {
        Ok(T::from_bool(value).into())
    }

    fn visit_u64<E>(self, number: u64) -> Result<Field<T>, E> {
        Ok(T::from_number(&number.into()).into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Field<T>, E> {
        Ok(T::from_number(&number.into()).into())
    }

    fn visit_f64<E>(self, number: f64) -> Result<Field<T>, E> {
        let number = Number::from_f64(number);
        Ok(number.and_then(|number| T::from_number(&number)).into())
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<Field<T>, A::Error> {
        T::from_object(object).map(Field::from)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Field<T>, A::Error> {
        T::from_list(list).map(Field::from)
    }
}

impl FromJson for ArcStr {
    fn from_text(text: &str) -> Option<Self> {
        Some(text.into())
    }
}

impl FromJson for CompactString {
    fn from_text(text: &str) -> Option<Self> {
        Some(text.into())
    }
}

impl FromJson for Box<str> {
    fn from_text(text: &str) -> Option<Self> {
        Some(text.into())
    }
}

impl FromJson for bool {
    fn from_bool(value: bool) -> Option<Self> {
        Some(value)
    }
}

impl FromJson for i64 {
    fn from_number(number: &Number) -> Option<Self> {
        // Some tools write integers as `3.0`. Above 2^53, a float no longer identifies a single
        // integer.
        let is_exact = |float: &f64| float.fract() == 0.0 && float.abs() <= (1_u64 << 53) as f64;
        number
            .as_i64()
            .or_else(|| Some(number.as_f64().filter(is_exact)? as i64))
    }
}

impl FromJson for u64 {
    fn from_number(number: &Number) -> Option<Self> {
        number
            .as_u64()
            .or_else(|| i64::from_number(number)?.try_into().ok())
    }
}

impl<T: FromJson> FromJson for Vec<Field<T>> {
    fn from_list<'de, A: SeqAccess<'de>>(mut list: A) -> Result<Option<Self>, A::Error> {
        let entries = std::iter::from_fn(|| list.next_element().transpose());
        entries.collect::<Result<_, _>>().map(Some)
    }
}

/// Boxing makes a large struct cheaper to move, which happens many times while a file is read.
impl<T: FromJson> FromJson for Box<T> {
    fn from_object<'de, A: MapAccess<'de>>(object: A) -> Result<Option<Self>, A::Error> {
        Ok(T::from_object(object)?.map(Box::new))
    }
}
