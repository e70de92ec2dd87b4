//! Predicts identities in a stack that has no state, remote backend or scope of its own.
//!
//! ```hcl
//! # a/main.tf and b/main.tf in a scratch folder
//! resource "aws_s3_bucket" "photos" { bucket = "photos" }
//! ```
//!
//! Both buckets would get the same ARN, but nothing shows that anyone applies these directories.
//! Their identities are therefore *tentative*: they appear in the hover and in notes about
//! duplicates, and the rest of the engine still treats the resources as unidentified.

use gantrycd_identity::Address;
use gantrycd_inputs::project::ResourceId;
use rustc_hash::FxHashSet;

use crate::evaluation::{Evaluation, Evaluations, Instance, PlannedObject, StackConfigReader};
use crate::model::{Action, Change, IdentityAfter, PlanReason, ResolvedRow, StackPlan, TagMention};
use crate::overlaps::{OverlapFinder, OverlapRow, StackConfiguration};

use super::Planner;
use super::ids::has_predictable_id;
use super::new_resources::new_claim;

impl<'a> Evaluations<'a> {
    /// Returns the evaluation to use for tentative identities. A scratch folder without a provider
    /// block looks like a module, but its variable defaults are still good enough for a note.
    pub(super) fn tentative(&self) -> &'a Evaluation<'a> {
        if self.stack.completeness.is_root_module() {
            self.likely()
        } else {
            self.with_defaults
        }
    }
}

impl Planner<'_> {
    /// Adds a row for each unidentified instance whose configuration determines its identity. If
    /// part of the ID is missing, such as the account, only the name is recorded.
    pub(super) fn plan_tentative_claims(&self, plan: &mut StackPlan) {
        let mut reader = StackConfigReader::new(self.tree, self.evaluations.tentative());
        let mut incomplete = Vec::new();
        for (block, address) in self.list_unidentified_instances(plan) {
            if let Some(row) = self.predict_tentative_row(&mut reader, block, &address) {
                plan.rows.push(row);
            } else if has_predictable_id(&address.resource_type) {
                incomplete.push(row_without_identity(address, block));
            }
        }

        let has_tags = self.tag_mention == TagMention::InCode;
        let configuration =
            StackConfiguration::new(self.stack, &plan.rows, self.evaluations, has_tags);
        let mut finder = OverlapFinder::new(self.stack, self.registry, Some(&configuration));
        for row in &incomplete {
            let row = OverlapRow::new(self.stack, plan.rows.next_idx(), row);
            finder.add_new_names(&row, &mut plan.tentative_names);
        }
        plan.tentative_names.retain(|new| new.id.is_some());
    }

    fn list_unidentified_instances(&self, plan: &StackPlan) -> Vec<(ResourceId, Address)> {
        let evaluation = self.evaluations.tentative();
        let planned: FxHashSet<_> = plan.rows.iter().map(ResolvedRow::planned_address).collect();
        let mut instances = Vec::new();
        for id in plan.unidentified.iter().map(|it| it.block) {
            if self.stack.is_ignored(Some(id)) {
                continue;
            }
            let modules = evaluation.module_instances(id.module_node);
            let block = self.evaluations.resource(id);
            for instance in evaluation.list_instances(id.module_node, &modules, block) {
                if let Instance::Known(address) = instance
                    && !planned.contains(&address)
                {
                    instances.push((id, address));
                }
            }
        }
        instances
    }

    fn predict_tentative_row(
        &self,
        reader: &mut StackConfigReader,
        block: ResourceId,
        address: &Address,
    ) -> Option<ResolvedRow> {
        let attributes = if has_predictable_id(&address.resource_type) {
            self.evaluations
                .tentative()
                .object_at(address)?
                .predict_id()
        } else {
            None
        };
        if attributes.is_none() && !self.needs_tags() {
            return None;
        }
        let configured = reader.resource_config(block, address, None);
        if let Some(claim) = self.untagged_claim(address, &configured, attributes.as_ref()) {
            let mut row = row_without_identity(address.clone(), block);
            row.extras
                .update(|it| it.untagged_claim = Some(claim.into()));
            return Some(row);
        }
        let claim = self.declared_claim(address, &configured, attributes)?;
        let mut row = ResolvedRow::planned(address.clone(), new_claim(claim, false), Some(block));
        row.extras.update(|it| it.is_tentative = true);
        Some(row)
    }
}

fn row_without_identity(address: Address, block: ResourceId) -> ResolvedRow {
    let change = Change::predicted(
        Action::Create,
        IdentityAfter::UnknownId,
        PlanReason::OnlyKeys,
    );
    ResolvedRow::planned(address, change, Some(block))
}
