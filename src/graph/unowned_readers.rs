//! The blocks that read a state, but have no line in the graph.

use rayon::prelude::*;

use crate::project::{ResourceId, StackId};
use crate::report::MissingOwner;

use super::Graph;

/// A block of one stack with an instance that reads no known stack.
pub(crate) struct UnownedReader {
    pub(super) stack: StackId,
    pub(super) block: ResourceId,
    /// Never empty.
    pub(super) reasons: Vec<MissingOwner>,
}

impl Graph<'_> {
    /// Sorted by stack. This evaluates each block again.
    pub(crate) fn unowned_readers(&self) -> Vec<UnownedReader> {
        let readers = self.stacks.par_iter().flat_map_iter(|node| {
            let stack = &self.snapshot.stacks[node.stack];
            stack.state_readers().filter_map(|block| {
                let reasons = MissingOwner::find(self.snapshot, stack, block, None);
                (!reasons.is_empty()).then(|| UnownedReader {
                    stack: stack.id,
                    block,
                    reasons: Vec::from_iter(reasons),
                })
            })
        });
        readers.collect()
    }
}
