//! A stack's `import` blocks that haven't been applied yet, and the damage they may do.
//!
//! An import isn't necessarily harmless. If the `resource` block's `cidr_block` differs from that
//! of the VPC being imported, the same apply replaces the VPC. An argument that the provider can't
//! read back during an import can have the same effect, or can overwrite a secret.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::{Address, UnreadArgument};

#[derive(Clone, Default, Debug)]
pub struct PendingImports {
    pub by_address: BTreeMap<Address, PendingImport>,
    /// Whether some `import` block has additional instances whose addresses are unknown.
    pub(crate) is_partial: bool,
}

#[derive(Clone, Default, Debug)]
pub struct PendingImport {
    /// The import ID, or `None` if it is unknown.
    pub id: Option<Arc<str>>,
    /// Why the `resource` block doesn't match the imported object, causing the same apply to
    /// replace it. Phrased as a clause that can follow "because".
    pub replacement: Option<String>,
    pub risks: ImportRisks,
}

/// A block's arguments that an import may leave unpopulated and that `ignore_changes` doesn't
/// cover.
#[derive(Clone, Default, Debug)]
pub struct ImportRisks {
    /// The arguments that the import is known not to populate, most serious first.
    pub unread: Vec<UnimportedArgumentRisk>,
    /// The arguments that aren't known to be harmful, but that no real import has shown to be safe.
    pub unconfirmed: Vec<&'static str>,
}

/// A configured argument that an import doesn't populate, so that the apply may replace the object
/// or overwrite a secret.
#[derive(Clone, Copy, Debug)]
pub struct UnimportedArgumentRisk {
    pub argument: UnreadArgument,
    /// Whether both the argument's value and its harmful effect are certain.
    pub is_certain: bool,
}

impl PendingImports {
    /// Iterates over the imports whose apply may replace the object or overwrite its secret.
    pub fn harmful(&self) -> impl Iterator<Item = (&Address, &PendingImport)> {
        self.by_address
            .iter()
            .filter(|(_, it)| it.replacement.is_some() || !it.risks.unread.is_empty())
    }
}
