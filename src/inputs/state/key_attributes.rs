//! Reads the attributes in the keys of slots, lists and parents. Unlike an id, they can be numbers,
//! lists, or attributes of nested blocks.

use std::sync::LazyLock;

use compact_str::{CompactString, ToCompactString as _};
use rustc_hash::FxHashSet;
use serde::de::{MapAccess, SeqAccess};
use serde_json::Number;
use smallvec::{SmallVec, smallvec};

use super::json::{Field, FromJson, Key};
use crate::identity::mention::{FoundId, IdFinder};
use crate::identity::overlap::OverlapType;

/// The attributes of nested blocks that any key has.
static NESTED_NAMES: LazyLock<FxHashSet<&str>> = LazyLock::new(|| {
    let paths = OverlapType::all_stored_attributes();
    paths
        .filter_map(|path| Some(path.split_once('.')?.1))
        .collect()
});

/// One attribute that a key may have.
#[derive(Default)]
pub(super) struct KeyAttribute {
    /// Each text has its name in a nested block, or an empty name.
    texts: SmallVec<[(&'static str, CompactString); 1]>,
    /// The ids in all of its texts, also in those that no key has.
    pub ids: Vec<FoundId>,
}

impl KeyAttribute {
    fn new(text: CompactString) -> Self {
        Self {
            ids: IdFinder::search_text(&text),
            texts: smallvec![("", text)],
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
        while let Some(Key(key)) = object.next_key()? {
            let start = all.ids.len();
            match NESTED_NAMES.get(&*key) {
                Some(name) => {
                    let text = object.next_value::<Field<CompactString>>()?.get();
                    all.ids
                        .extend(text.iter().flat_map(|it| IdFinder::search_text(it)));
                    all.texts.extend(text.map(|text| (*name, text)));
                }
                None => _ = object.next_value_seed(IdFinder::new(&mut all.ids))?,
            }
            IdFinder::new(&mut all.ids).finish_member(&key, start);
        }
        Ok(Some(all))
    }
}
