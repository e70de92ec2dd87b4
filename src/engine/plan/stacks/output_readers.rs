//! Finds the resource instances in a downstream stack whose predictions depend on an upstream
//! output that may change.
//!
//! ```hcl
//! resource "aws_s3_bucket_policy" "logs" {
//!   bucket = data.terraform_remote_state.storage.outputs.bucket
//! }
//! ```
//!
//! This new policy's bucket is only known from the state of `storage`, whose next apply may change
//! the output. To see which predictions rely on that value, the stack is planned again without it
//! and the two plans are compared.

use std::collections::BTreeSet;

use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{ReadableStates, RowId};
use rustc_hash::FxHashMap;

use crate::model::{Stack, overlap_uses_of_row};

use super::planning::plan_stack;

impl Stack {
    /// Returns the resource instances whose predicted identity, lookup, overlap key or removal
    /// would no longer be known if the stack could only read `states`.
    pub fn find_rows_that_need_outputs(
        &self,
        states: ReadableStates,
        registry: &IdentityRegistry,
    ) -> BTreeSet<RowId> {
        let mut input = self.input.clone();
        input.readable_states = states;
        let other = plan_stack(input, registry, None);
        let new_rows = other
            .rows
            .unpack_all()
            .iter_enumerated()
            .skip(self.record_count());
        let new_rows: FxHashMap<_, _> = new_rows.map(|(id, row)| (&row.address, id)).collect();
        let needs_outputs = |id: &RowId| {
            let same_row = match self.record(*id) {
                Some(_) => Some(id),
                None => new_rows.get(self.address(*id)),
            };
            same_row.is_none_or(|same| !has_results_of((&other, *same), (self, *id)))
        };
        self.rows.indices().filter(needs_outputs).collect()
    }
}

/// Whether the first row has every prediction of the `wanted` row that could conflict with another
/// stack.
fn has_results_of((stack, id): (&Stack, RowId), (wanted, wanted_id): (&Stack, RowId)) -> bool {
    let row = &stack.rows[id];
    let wanted_row = &wanted.rows[wanted_id];
    let uses = overlap_uses_of_row(&stack.overlap_uses, id);
    let has_uses = overlap_uses_of_row(&wanted.overlap_uses, wanted_id)
        .iter()
        .all(|wanted| {
            uses.iter().any(|used| {
                (used.key, used.entries()) == (wanted.key, wanted.entries())
                    && (used.is_removal() || !wanted.is_removal())
            })
        });
    has_uses
        && (row.has_certain_lookup() || !wanted_row.has_certain_lookup())
        && (row.change.action.removes_object() || !wanted_row.change.action.removes_object())
        && (wanted_row.planned_claim()).is_none_or(|it| row.planned_claim() == Some(it))
        && (wanted_row.planned_lookup()).is_none_or(|it| row.planned_lookup() == Some(it))
}
