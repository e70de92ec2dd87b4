//! The blocks that read a state, but have no line in the graph.

use rayon::prelude::*;

use crate::eval::Location;
use crate::project::StackId;
use crate::report::MissingOwner;

use super::Graph;

/// A block of one stack with an instance that reads no known stack.
pub(crate) struct UnownedReader {
    pub(super) stack: StackId,
    pub(super) location: Location,
    /// Never empty.
    pub(super) reasons: Vec<MissingOwner>,
}

impl Graph<'_> {
    /// Sorted by stack. This evaluates each block again.
    pub(crate) fn unowned_readers(&self) -> Vec<UnownedReader> {
        let readers = self.stacks.par_iter().flat_map_iter(|node| {
            let stack = &self.snapshot.stacks[node.stack];
            let blocks = stack.state_readers().filter_map(|block| {
                let reasons = MissingOwner::find(self.snapshot, stack, block, None);
                (!reasons.is_empty()).then(|| UnownedReader {
                    stack: stack.id,
                    location: stack.resource(block).base().header_location(),
                    reasons: Vec::from_iter(reasons),
                })
            });
            let units = stack.unit.iter();
            let declared = units.flat_map(|unit| MissingOwner::find_in_unit(self.snapshot, unit));
            blocks.chain(declared.map(|(location, reason)| UnownedReader {
                stack: stack.id,
                location: location.clone(),
                reasons: vec![reason],
            }))
        });
        readers.collect()
    }
}
