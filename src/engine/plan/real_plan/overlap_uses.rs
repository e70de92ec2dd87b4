//! Finds the slots, lists and parents of the rows of a real plan.
//!
//! ```hcl
//! resource "aws_s3_bucket_policy" "logs" { bucket = var.bucket }
//! ```
//!
//! The plan has the value of `bucket`. A bucket has room for one policy, which is a slot. So this
//! resource overwrites a policy that another stack sets for the same bucket.

use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{Action, IdentityAfter, StackPlan};
use crate::overlaps::{OverlapFinder, OverlapRow, PlannedChange, StackConfiguration};

use super::new_objects::ObjectResolver;

impl<'a> ObjectResolver<'a> {
    /// Adds the slots, lists and parents of all rows to `resolved`. `positions` has the row of each
    /// change. `evaluation` has the variables of the plan.
    pub(super) fn add_overlap_uses(
        &mut self,
        resolved: &mut StackPlan,
        positions: &[RowId],
        evaluation: Option<&'a Evaluation<'a>>,
    ) {
        let stack = self.stack;
        let uses_tags = self.uses_tags();
        // The plan has the values of all variables.
        let evaluations =
            evaluation.map(|evaluation| Evaluations::new(evaluation, evaluation, |_, _, _| false));
        let configuration = evaluations.as_ref().map(|evaluations| {
            StackConfiguration::new(stack, &resolved.rows, evaluations, uses_tags)
        });
        let mut finder = OverlapFinder::new(stack, self.registry, configuration.as_ref());
        let entries: FxHashMap<_, _> = positions.iter().zip(&self.plan.changes).collect();

        let mut uses = Vec::new();
        let mut names = Vec::new();
        for (position, resolved) in resolved.rows.iter_enumerated() {
            // If the plan found the object missing, the state of another stack is outdated.
            if self.plan.vanished.contains(&resolved.address) {
                continue;
            }
            let entry = entries.get(&position).copied();
            let object = entry.and_then(|entry| self.placements.object(entry));
            let row = OverlapRow {
                change: entry
                    .zip(object.as_ref())
                    .map(|(entry, object)| PlannedChange { entry, object }),
                ..OverlapRow::new(stack, position, resolved)
            };
            finder.add_uses(&row, &mut uses);
            if resolved.change.action == Action::Create
                && resolved.change.identity_after == IdentityAfter::UnknownId
            {
                finder.add_new_names(&row, &mut names);
            }
        }
        resolved.key_gaps = finder.finish(&mut uses);
        resolved.overlap_uses = uses;
        resolved.new_names = names;
        resolved.shown_scopes = evaluations
            .iter()
            .flat_map(Evaluations::find_shown_scopes)
            .collect();
    }
}
