//! Finds where the resources in a saved plan can overlap with those of other stacks. Different
//! resources overlap when they share a slot (a bucket's only policy), a list (a zone's networks) or
//! a parent (the zone that contains a record).
//!
//! ```hcl
//! resource "aws_s3_bucket_policy" "logs" { bucket = var.bucket }
//! ```
//!
//! The plan supplies the value of `bucket`. Since a bucket can only have one policy, this resource
//! overwrites any policy that another stack sets on the same bucket. The rules themselves are
//! applied by `OverlapFinder`, just as for a predicted plan.

use gantrycd_inputs::project::RowId;
use rustc_hash::FxHashMap;

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{Action, IdentityAfter, StackPlan};
use crate::overlaps::{OverlapFinder, OverlapRow, PlannedChange, StackConfiguration};

use super::new_objects::ObjectResolver;

impl<'a> ObjectResolver<'a> {
    /// Records in `resolved` which slots, lists and parents each resource instance uses.
    ///
    /// `positions` holds the `RowId` of each change in the plan, in order. `evaluation` must use
    /// the plan's variable values.
    pub(super) fn add_overlap_uses(
        &mut self,
        resolved: &mut StackPlan,
        positions: &[RowId],
        evaluation: Option<&'a Evaluation<'a>>,
    ) {
        let stack = self.stack;
        let uses_tags = self.uses_tags();
        // The plan supplies every variable, so no value depends on a default and one evaluation
        // serves as both.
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
            // If the plan found that the object no longer exists, any other stack that lists it has
            // outdated state, so there is nothing to overlap with.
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
