//! The locations that navigation leads to.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::{RowOrStack, StackDependency};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_language::eval::Location;

use crate::report::RelatedRow;
use crate::report::uses::locate_end;

/// A location that navigation leads to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NavigationTarget {
    /// The header of a block, or the start of a state without configuration.
    pub location: Location,
    /// The whole block, in bytes of the same file.
    pub block_span: Span,
}

impl NavigationTarget {
    pub fn new(snapshot: &Snapshot, location: Location) -> Self {
        let location = snapshot.written_location(location);
        let block = snapshot.block_at(&location);
        let block_span = block.map_or(location.span, |block| block.block().span);
        Self {
            location,
            block_span,
        }
    }

    /// The location of the whole block.
    pub fn block_location(&self) -> Location {
        Location::new(&self.location.path, self.block_span)
    }
}

/// The locations of some rows, sorted, each once. A row without a block leads to its state.
pub(super) fn targets(
    snapshot: &Snapshot,
    rows: impl IntoIterator<Item = impl Into<RowOrStack>>,
) -> Vec<NavigationTarget> {
    let rows = rows.into_iter();
    sorted_targets(snapshot, rows.filter_map(|it| snapshot.target_location(it)))
}

/// The locations of some related rows or blocks, sorted, each once.
pub(super) fn related_targets(
    snapshot: &Snapshot,
    related: &[RelatedRow],
) -> Vec<NavigationTarget> {
    sorted_targets(
        snapshot,
        related
            .iter()
            .filter_map(|it| locate_end(&it.end, snapshot)),
    )
}

/// The locations of the readers of some dependencies, sorted, each once.
pub(super) fn reader_targets<'a>(
    snapshot: &Snapshot,
    dependencies: impl IntoIterator<Item = &'a StackDependency>,
) -> Vec<NavigationTarget> {
    let dependencies = dependencies.into_iter();
    sorted_targets(
        snapshot,
        dependencies.filter_map(|it| snapshot.reader_location(it)),
    )
}

pub(super) fn sorted_targets(
    snapshot: &Snapshot,
    locations: impl Iterator<Item = Location>,
) -> Vec<NavigationTarget> {
    let mut targets: Vec<_> = locations
        .map(|it| NavigationTarget::new(snapshot, it))
        .collect();
    targets.sort();
    targets.dedup();
    targets
}

/// The `resource` or `data` block whose header touches `offset`.
pub(super) fn block_at_header(file: &ConfigFile, offset: u32) -> Option<BlockHeader<'_>> {
    let block = file.block_at(offset)?;
    let is_header = block.resource().is_some() && block.header.touches(offset);
    is_header.then_some(block)
}
