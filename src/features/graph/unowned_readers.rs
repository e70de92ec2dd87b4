//! Finds the dependencies that the graph can't draw because their upstream stack (the *owner*) is
//! unknown.
//!
//! For example, a `terraform_remote_state` block may read a state that no known stack writes. Such
//! blocks, and Terragrunt dependencies with the same problem, are reported as unresolved so that
//! the graph doesn't look more complete than it is.

use gantrycd_inputs::project::{ResourceId, StackId};
use gantrycd_language::eval::Location;
use gantrycd_plan::Stack;
use gantrycd_views::report::MissingOwner;
use rayon::prelude::*;

use super::Graph;

/// A remote state block or Terragrunt dependency that can't be matched to a known stack. For a
/// block with several instances, one unmatched instance is enough.
pub struct UnownedReader {
    pub(super) stack: StackId,
    pub(super) location: Location,
    /// Why no owner was found. Never empty.
    pub(super) reasons: Vec<MissingOwner>,
}

impl Graph<'_> {
    /// Returns the unresolved dependencies, sorted by stack. They are computed on first use.
    pub fn unowned_readers(&self) -> &[UnownedReader] {
        self.unowned_readers
            .get_or_init(|| self.find_unowned_readers())
    }

    /// Collects the unresolved dependencies, which requires reevaluating every block that reads
    /// remote state.
    fn find_unowned_readers(&self) -> Vec<UnownedReader> {
        let stacks = (0..self.stacks.len())
            .into_par_iter()
            .filter_map(|at| self.stack(at));
        let readers = stacks.flat_map_iter(|stack| {
            let blocks = stack.state_readers().filter_map(|block| {
                let reasons = MissingOwner::find(self.snapshot, stack, block, None);
                let is_owned = reasons.is_empty() || self.has_owner_elsewhere(stack, block);
                (!is_owned).then(|| UnownedReader {
                    stack: stack.id,
                    location: stack.resource(block).base().header_location(),
                    reasons: reasons.into_iter().collect(),
                })
            });
            let declared = stack
                .unit
                .iter()
                .flat_map(|unit| MissingOwner::find_in_unit(self.snapshot, unit));
            blocks.chain(declared.map(|(location, reason)| UnownedReader {
                stack: stack.id,
                location: location.clone(),
                reasons: vec![reason],
            }))
        });
        readers.collect()
    }

    fn has_owner_elsewhere(&self, stack: &Stack, block: ResourceId) -> bool {
        let mut reads = self
            .dependencies
            .iter()
            .filter(|it| self.is_elsewhere(it.owner))
            .flat_map(|it| &it.reads);
        reads.any(|read| {
            let row = read.reader.row().filter(|row| row.stack == stack.id);
            row.is_some_and(|row| stack.rows[row.row].resource_id == Some(block))
        })
    }
}
