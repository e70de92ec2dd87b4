//! Converts resources and dependencies into source locations for the editor to jump to.
//!
//! Go to definition, find references, code lenses and the call hierarchy all return
//! [`NavigationTarget`]s. Many [rows](gantrycd_identity::StateRow) can come from one block, so
//! lists of targets are sorted and deduplicated.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::{RowOrStack, StackDependency};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_language::eval::Location;

use crate::report::RelatedRow;
use crate::report::uses::locate_end;

/// A location to jump to, along with its enclosing block.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NavigationTarget {
    /// The range to select. This is typically a block header, or the start of the state file for a
    /// resource without configuration.
    pub location: Location,
    /// The byte range of the enclosing block in the same file, or of `location` itself if there is
    /// no block.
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

    /// Returns the location of the whole block.
    pub fn block_location(&self) -> Location {
        Location::new(&self.location.path, self.block_span)
    }
}

/// Returns the sorted, distinct targets for resource instances or stacks. An instance that has no
/// block leads to its state file.
pub(super) fn targets(
    snapshot: &Snapshot,
    rows: impl IntoIterator<Item = impl Into<RowOrStack>>,
) -> Vec<NavigationTarget> {
    let rows = rows.into_iter();
    sorted_targets(snapshot, rows.filter_map(|it| snapshot.target_location(it)))
}

/// Returns the sorted, distinct targets for related resource instances or blocks.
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

/// Returns the sorted, distinct targets for the downstream side of each dependency.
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

/// Returns the `resource` or `data` block whose header touches `offset`.
pub(super) fn block_at_header(file: &ConfigFile, offset: u32) -> Option<BlockHeader<'_>> {
    let block = file.block_at(offset)?;
    let is_header = block.resource().is_some() && block.header.touches(offset);
    is_header.then_some(block)
}
