//! Shares equal values between the rows of one state: thousands of rows have a handful of types,
//! providers, modules and tags.

use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::identity::{ModulePath, RowAttributes, RowTags};

/// The values of one state so far.
#[derive(Default)]
pub(super) struct Interner {
    texts: FxHashSet<ArcStr>,
    tags: FxHashSet<Arc<RowTags>>,
    modules: FxHashMap<CompactString, ModulePath>,
}

impl Interner {
    pub(crate) fn intern_text(&mut self, text: &str) -> ArcStr {
        if let Some(shared) = self.texts.get(text) {
            return shared.clone();
        }
        let shared = ArcStr::from(text);
        self.texts.insert(shared.clone());
        shared
    }

    /// Parses the address of a module instance. `None` if it is not valid.
    pub(crate) fn intern_module(&mut self, address: &str) -> Option<ModulePath> {
        if let Some(shared) = self.modules.get(address) {
            return Some(shared.clone());
        }
        let module = ModulePath::parse(address)?;
        self.modules.insert(address.into(), module.clone());
        Some(module)
    }

    /// Like [`Self::intern_text`], but it copies no text.
    fn share(&mut self, text: &mut ArcStr) {
        match self.texts.get(text) {
            Some(shared) => *text = shared.clone(),
            None => _ = self.texts.insert(text.clone()),
        }
    }

    pub(crate) fn intern_attributes(&mut self, attributes: &mut RowAttributes) {
        for (name, text) in attributes.named_texts_mut() {
            self.share(name);
            self.share(text);
        }
        for mention in &mut attributes.mentions {
            self.share(&mut mention.attribute);
        }
        let maps = [&mut attributes.tags, &mut attributes.tags_all];
        for tags in maps.into_iter().flatten() {
            if let Some(shared) = self.tags.get(&**tags) {
                *tags = shared.clone();
                continue;
            }
            let mut intern = |value: &Option<ArcStr>| Some(self.intern_text(value.as_deref()?));
            *tags = Arc::new(RowTags {
                identity: intern(&tags.identity),
                realm: intern(&tags.realm),
            });
            self.tags.insert(tags.clone());
        }
    }
}
