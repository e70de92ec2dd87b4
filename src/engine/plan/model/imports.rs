//! The `import` blocks of a stack that no apply has carried out yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::identity::Address;

#[derive(Clone, Default, Debug)]
pub(crate) struct PendingImports {
    pub by_address: BTreeMap<Address, PendingImport>,
    /// Whether a block has further instances, whose addresses are unknown.
    pub is_partial: bool,
}

#[derive(Clone, Default, Debug)]
pub(crate) struct PendingImport {
    /// The text that names the object. `None` if it is unknown.
    pub id: Option<Arc<str>>,
    /// Why the same apply replaces the imported object, as a clause after "because".
    pub replacement: Option<String>,
}

impl PendingImports {
    /// The imports whose object is destroyed at once, each with the cause.
    pub(crate) fn replaced(&self) -> impl Iterator<Item = (&Address, &str)> {
        let imports = self.by_address.iter();
        imports.filter_map(|(address, import)| Some((address, import.replacement.as_deref()?)))
    }
}
