//! The fields of a [`ResolvedRow`](super::ResolvedRow) that most rows leave empty.
//!
//! For example, few resources get a new address from a `moved` block, or have an ignore comment.

use std::ops::Deref;
use std::sync::Arc;

use gantrycd_identity::{Address, IdHash, Identity};
use gantrycd_inputs::config::BlockRef;

use super::lookup_name::LookupName;
use super::replacement::ReplacementUncertainty;
use super::uncertainty::Uncertainty;

/// The facts that only a few rows have.
#[derive(Clone, Debug)]
pub struct RowExtras {
    /// The reason why its change is not proven. Such a row does not count as compared.
    pub uncertainty: Option<Uncertainty>,
    /// Set if the next apply may replace its object. That is a gap only if another stack needs it.
    pub replacement_uncertainty: Option<ReplacementUncertainty>,
    /// The identity that an ignore comment hides: the recorded one, or that of a new resource.
    pub(crate) ignored_claim: Option<Box<Identity>>,
    /// Whether that identity counts in spite of the comment, because the next apply removes its
    /// object.
    pub is_ignored_removal: bool,
    /// Whether the row's identity is a [tentative claim](super::ResolvedRow::tentative_claim).
    pub is_tentative: bool,
    /// The id by which an import or a data source names an object whose identity is unknown here.
    pub short_id: Option<IdHash>,
    /// For a data source: the name or id by which it asks for its object. `None` if it searches.
    pub lookup_name: Option<Arc<LookupName>>,
    /// The new address, if a `moved` block changes it.
    pub moved_to: Option<Box<Address>>,
    /// The `removed` or `import` block, if there is no `resource` block.
    pub refactoring_block: Option<Box<BlockRef>>,
}

impl RowExtras {
    const EMPTY: Self = Self {
        uncertainty: None,
        replacement_uncertainty: None,
        ignored_claim: None,
        is_ignored_removal: false,
        is_tentative: false,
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
                short_id: None,
                lookup_name: None,
                moved_to: None,
                refactoring_block: None,
            }
        )
    }
}

/// [`RowExtras`] that take only the size of a pointer while they are empty.
#[derive(Clone, Debug, Default)]
pub struct SparseExtras(Option<Box<RowExtras>>);

impl SparseExtras {
    /// Changes fields. It allocates only if one of them has a value afterwards.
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
