//! Deduplicates repeated values while a state is being read, to save memory. Thousands of resource
//! instances typically share a handful of types, providers, modules and tags.

use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_identity::{ModulePath, NamedTexts, RowTags};
use rustc_hash::{FxHashMap, FxHashSet};

use super::secret_copies::SecretCopies;

/// The distinct values seen so far in one state.
#[derive(Default)]
pub(super) struct Interner {
    texts: FxHashSet<ArcStr>,
    tags: FxHashSet<Arc<RowTags>>,
    /// The shared value for a tag map without gantrycd tags, which is by far the most common case.
    no_tags: Arc<RowTags>,
    modules: FxHashMap<CompactString, ModulePath>,
    pub(super) secrets: SecretCopies,
}

impl Interner {
    /// Creates an interner with enough capacity for the strings in a typical state.
    pub(super) fn for_state() -> Self {
        const USUAL_TEXT_COUNT: usize = 400;
        let mut interner = Self::default();
        interner.texts.reserve(USUAL_TEXT_COUNT);
        interner
    }

    pub(crate) fn intern_text(&mut self, text: &str) -> ArcStr {
        if let Some(shared) = self.texts.get(text) {
            return shared.clone();
        }
        let shared = ArcStr::from(text);
        self.texts.insert(shared.clone());
        shared
    }

    /// Parses and interns a module instance's address. Returns `None` if it is invalid.
    pub(crate) fn intern_module(&mut self, address: &str) -> Option<ModulePath> {
        if let Some(shared) = self.modules.get(address) {
            return Some(shared.clone());
        }
        let module = ModulePath::parse(address)?;
        self.modules.insert(address.into(), module.clone());
        Some(module)
    }

    /// Interns a list of name and value pairs. The names must be unique.
    pub(super) fn intern_texts(&mut self, texts: &[(&str, impl AsRef<str>)]) -> NamedTexts {
        texts
            .iter()
            .map(|(name, text)| (self.intern_text(name), self.intern_text(text.as_ref())))
            .collect()
    }

    /// Interns the values of the identity tag and the realm tag, given in that order.
    pub(super) fn intern_tags(&mut self, values: [Option<&str>; 2]) -> Arc<RowTags> {
        if values == [None; 2] {
            return self.no_tags.clone();
        }
        let [identity, realm] = values.map(|value| Some(self.intern_text(value?)));
        let tags = RowTags { identity, realm };
        self.tags.get(&tags).cloned().unwrap_or_else(|| {
            let shared = Arc::new(tags);
            self.tags.insert(shared.clone());
            shared
        })
    }
}
