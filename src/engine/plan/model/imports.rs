//! The `import` blocks of a stack that no apply has carried out yet.
//!
//! An import can do harm: if the `resource` block has another `cidr_block` than the imported VPC,
//! the same apply replaces that VPC.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::{Address, UnreadArgument};

#[derive(Clone, Default, Debug)]
pub struct PendingImports {
    pub by_address: BTreeMap<Address, PendingImport>,
    /// Whether a block has further instances, whose addresses are unknown.
    pub(crate) is_partial: bool,
}

#[derive(Clone, Default, Debug)]
pub struct PendingImport {
    /// The text that names the object. `None` if it is unknown.
    pub id: Option<Arc<str>>,
    /// Why the block does not fit the imported object, so that the same apply replaces it. It is a
    /// clause after "because".
    pub replacement: Option<String>,
    pub risks: ImportRisks,
}

/// The arguments of one block that an import may not read, and that `ignore_changes` lacks.
#[derive(Clone, Default, Debug)]
pub struct ImportRisks {
    /// The worst comes first.
    pub unread: Vec<UnreadUse>,
    /// Nothing shows that they do harm, and no real import shows that they do not.
    pub unconfirmed: Vec<&'static str>,
}

#[derive(Clone, Copy, Debug)]
pub struct UnreadUse {
    pub argument: UnreadArgument,
    /// Whether both the value and its harm are certain.
    pub is_certain: bool,
}

impl PendingImports {
    /// The imports whose apply replaces the object or overwrites its secret.
    pub fn harmful(&self) -> impl Iterator<Item = (&Address, &PendingImport)> {
        self.by_address
            .iter()
            .filter(|(_, it)| it.replacement.is_some() || !it.risks.unread.is_empty())
    }
}
