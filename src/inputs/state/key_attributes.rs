//! Reads the attributes in the keys of slots, lists and parents. Unlike an id, they can be numbers,
//! lists, or attributes of nested blocks.

use std::sync::LazyLock;

use compact_str::{CompactString, ToCompactString as _};
use rustc_hash::FxHashSet;
use serde::de::{IgnoredAny, MapAccess, SeqAccess};
use serde_json::Number;
use smallvec::{SmallVec, smallvec};

use super::json::{Field, FromJson, Key};
use crate::identity::overlap::OverlapType;

/// The attributes of nested blocks that any key has.
static NESTED_NAMES: LazyLock<FxHashSet<&str>> = LazyLock::new(|| {
    let paths = OverlapType::all_stored_attributes();
    paths
        .filter_map(|path| Some(path.split_once('.')?.1))
        .collect()
});

/// The texts in one attribute, each with its name in a nested block, or with an empty name.
#[derive(Default)]
pub(super) struct KeyAttribute(SmallVec<[(&'static str, CompactString); 1]>);

impl KeyAttribute {
    pub(super) fn texts(&self, nested_name: &str) -> impl Iterator<Item = &str> {
        let texts = self.0.iter().filter(move |(name, _)| *name == nested_name);
        texts.map(|(_, text)| text.as_str())
    }
}

impl FromJson for KeyAttribute {
    fn from_text(text: &str) -> Option<Self> {
        (!text.is_empty()).then(|| Self(smallvec![("", text.into())]))
    }

    fn from_number(number: &Number) -> Option<Self> {
        Some(Self(smallvec![("", number.to_compact_string())]))
    }

    fn from_bool(value: bool) -> Option<Self> {
        Some(Self(smallvec![("", value.to_compact_string())]))
    }

    fn from_list<'de, A: SeqAccess<'de>>(mut list: A) -> Result<Option<Self>, A::Error> {
        let mut all = Self::default();
        while let Some(element) = list.next_element::<Field<Self>>()? {
            all.0.extend(element.get().unwrap_or_default().0);
        }
        Ok(Some(all))
    }

    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut all = Self::default();
        while let Some(Key(key)) = object.next_key()? {
            match NESTED_NAMES.get(&*key) {
                Some(name) => {
                    let text = object.next_value::<Field<CompactString>>()?.get();
                    all.0.extend(text.map(|text| (*name, text)));
                }
                None => _ = object.next_value::<IgnoredAny>()?,
            }
        }
        Ok(Some(all))
    }
}
