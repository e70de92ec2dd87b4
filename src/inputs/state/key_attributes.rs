//! Reads the state attributes that make up *overlap keys*, which detect different resources
//! competing for the same thing, such as two policies on one bucket.
//!
//! Unlike an ID, these attributes can be numbers, lists or members of nested blocks. Each one is
//! flattened into strings, keeping only the nested paths that some rule uses.

use compact_str::{CompactString, ToCompactString as _};
use gantrycd_identity::mention::{FoundId, IdFinder};
use gantrycd_identity::template::split_path;
use serde::de::{MapAccess, SeqAccess};
use serde_json::Number;
use smallvec::SmallVec;

use super::json::{Field, FromJson, Key};
use super::known_names::KnownNames;

/// State encodes a dynamically typed value as an object with just `value` and `type`.
const DYNAMIC_VALUE: &str = "value";
const DYNAMIC_TYPE: &str = "type";

/// The flattened value of a top-level attribute that an overlap key may use.
#[derive(Default)]
pub(super) struct KeyAttribute {
    /// The strings found, each with its path inside the attribute. The path is empty if the string
    /// isn't in a nested block.
    texts: SmallVec<(&'static str, CompactString), 1>,
    /// The IDs found anywhere in the attribute, including in parts that no key uses.
    pub ids: Vec<FoundId>,
}

impl KeyAttribute {
    fn new(text: CompactString) -> Self {
        Self {
            ids: IdFinder::search_text(&text),
            texts: SmallVec::from([("", text)]),
        }
    }

    pub(super) fn texts(&self, nested_name: &str) -> impl Iterator<Item = &str> {
        let texts = self
            .texts
            .iter()
            .filter(move |(name, _)| *name == nested_name);
        texts.map(|(_, text)| text.as_str())
    }
}

impl FromJson for KeyAttribute {
    fn from_text(text: &str) -> Option<Self> {
        (!text.is_empty()).then(|| Self::new(text.into()))
    }

    fn from_number(number: &Number) -> Option<Self> {
        Some(Self::new(number.to_compact_string()))
    }

    fn from_bool(value: bool) -> Option<Self> {
        Some(Self::new(value.to_compact_string()))
    }

    fn from_list<'de, A: SeqAccess<'de>>(mut list: A) -> Result<Option<Self>, A::Error> {
        let mut all = Self::default();
        while let Some(element) = list.next_element::<Field<Self>>()? {
            let element = element.get().unwrap_or_default();
            all.texts.extend(element.texts);
            all.ids.extend(element.ids);
        }
        Ok(Some(all))
    }

    fn from_object<'de, A: MapAccess<'de>>(mut object: A) -> Result<Option<Self>, A::Error> {
        let mut all = Self::default();
        let names = KnownNames::current();
        let mut dynamic = SmallVec::new();
        let mut has_type = false;
        let mut count = 0;
        while let Some(Key(key)) = object.next_key()? {
            let start = all.ids.len();
            let paths = names.nested_paths(&key);
            if paths.is_empty() && key != DYNAMIC_VALUE {
                object.next_value_seed(IdFinder::new(&mut all.ids))?;
            } else if let Some(member) = object.next_value::<Field<Self>>()?.get() {
                for path in paths {
                    let texts = member.texts(split_path(path).1);
                    all.texts.extend(texts.map(|text| (*path, text.into())));
                }
                all.ids.extend(member.ids);
                if key == DYNAMIC_VALUE {
                    dynamic = member.texts;
                }
            }
            IdFinder::new(&mut all.ids).finish_member(&key, start);
            has_type |= key == DYNAMIC_TYPE;
            count += 1;
        }
        if has_type && count == 2 {
            all.texts.extend(dynamic);
        }
        Ok(Some(all))
    }
}
