//! Stores the rarely used fields of a [`ResolvedRow`](super::ResolvedRow), which describes one
//! resource instance and its planned change.
//!
//! For example, few resources get a new address from a `moved` block or have an ignore comment.
//! Keeping such fields behind an optional box saves memory in large states.

use std::ops::Deref;
use std::sync::Arc;

use gantrycd_identity::{Address, IdHash, Identity};
use gantrycd_inputs::config::BlockRef;

use super::lookup_name::LookupName;
use super::replacement::ReplacementUncertainty;
use super::uncertainty::Uncertainty;

/// The fields that are empty for most resource instances.
#[derive(Clone, Debug)]
pub struct RowExtras {
    /// Why the predicted change isn't certain. If this is set, the resource isn't reported as
    /// compared.
    pub uncertainty: Option<Uncertainty>,
    /// Set if the next apply may replace the object. This is reported as not checked only if
    /// another stack depends on the object.
    pub replacement_uncertainty: Option<ReplacementUncertainty>,
    /// The identity hidden by an ignore comment. It comes from the state, or is predicted if the
    /// resource is new.
    pub(crate) ignored_claim: Option<Box<Identity>>,
    /// Whether `ignored_claim` is used despite the ignore comment, because the next apply removes
    /// the object.
    pub is_ignored_removal: bool,
    /// Whether the row's identity is a [tentative claim](super::ResolvedRow::tentative_claim).
    pub is_tentative: bool,
    /// The identity that the resource gets with the next apply, unless its unknown tags set a realm
    /// or an ID.
    pub untagged_claim: Option<Box<Identity>>,
    /// The hashed ID by which an import or a data source refers to an object whose full identity is
    /// unknown in this stack.
    pub short_id: Option<IdHash>,
    /// The name or ID that a data source looks up. `None` if it searches by tags or attributes
    /// instead.
    pub lookup_name: Option<Arc<LookupName>>,
    /// The new address, if a `moved` block changes it.
    pub moved_to: Option<Box<Address>>,
    /// The `removed` or `import` block that refers to the resource, if it has no `resource` block.
    pub refactoring_block: Option<Box<BlockRef>>,
}

impl RowExtras {
    const EMPTY: Self = Self {
        uncertainty: None,
        replacement_uncertainty: None,
        ignored_claim: None,
        is_ignored_removal: false,
        is_tentative: false,
        untagged_claim: None,
        short_id: None,
        lookup_name: None,
        moved_to: None,
        refactoring_block: None,
    };

    fn is_empty(&self) -> bool {
        matches!(
            self,
            Self {
                uncertainty: None,
                replacement_uncertainty: None,
                ignored_claim: None,
                is_ignored_removal: false,
                is_tentative: false,
                untagged_claim: None,
                short_id: None,
                lookup_name: None,
                moved_to: None,
                refactoring_block: None,
            }
        )
    }
}

/// A wrapper that stores empty [`RowExtras`] in the size of a pointer.
#[derive(Clone, Debug, Default)]
pub struct SparseExtras(Option<Box<RowExtras>>);

impl SparseExtras {
    /// Modifies the fields, and allocates only if at least one of them is set afterwards.
    pub(crate) fn update(&mut self, change: impl FnOnce(&mut RowExtras)) {
        let mut extras = self.0.take().map_or(RowExtras::EMPTY, |extras| *extras);
        change(&mut extras);
        self.0 = (!extras.is_empty()).then(|| extras.into());
    }
}

impl Deref for SparseExtras {
    type Target = RowExtras;

    fn deref(&self) -> &RowExtras {
        static EMPTY: RowExtras = RowExtras::EMPTY;
        self.0.as_deref().unwrap_or(&EMPTY)
    }
}
