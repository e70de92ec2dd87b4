//! Shares equal values between the rows of one state: thousands of rows have a handful of types,
//! providers, modules and tags.

use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_identity::{ModulePath, NamedTexts, RowTags};
use rustc_hash::{FxHashMap, FxHashSet};

use super::secret_copies::SecretCopies;

/// The values of one state so far.
#[derive(Default)]
pub(super) struct Interner {
    texts: FxHashSet<ArcStr>,
    tags: FxHashSet<Arc<RowTags>>,
    /// Nearly all maps have no gantrycd tag.
    no_tags: Arc<RowTags>,
    modules: FxHashMap<CompactString, ModulePath>,
    pub(super) secrets: SecretCopies,
}

impl Interner {
    /// Has room for the texts of a usual state.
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

    /// Parses the address of a module instance. `None` if it is not valid.
    pub(crate) fn intern_module(&mut self, address: &str) -> Option<ModulePath> {
        if let Some(shared) = self.modules.get(address) {
            return Some(shared.clone());
        }
        let module = ModulePath::parse(address)?;
        self.modules.insert(address.into(), module.clone());
        Some(module)
    }

    /// The texts with their names. Each name must occur once.
    pub(super) fn intern_texts(&mut self, texts: &[(&str, impl AsRef<str>)]) -> NamedTexts {
        texts
            .iter()
            .map(|(name, text)| (self.intern_text(name), self.intern_text(text.as_ref())))
            .collect()
    }

    /// The tags with this identity and this realm.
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
