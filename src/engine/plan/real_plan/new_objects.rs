//! Finds the identity that an object has after the apply of a real plan.
//!
//! ```hcl
//! # The plan creates the role, and its arn is "(known after apply)".
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//! ```
//!
//! The ARN follows from the planned arguments and the account. So the role can be compared with
//! those of other stacks before it exists.

use std::sync::Arc;

use gantrycd_identity::{
    IdentityRegistry, IdentityResult, OnConflict, RowAttributes, RowTags, StateRow,
};
use gantrycd_inputs::state::saved_plan::{ChangedObject, ResourceChange, SavedPlan};

use crate::evaluation::{Evaluation, PlannedObject, StackConfigReader};
use crate::model::{IdentityAfter, ResolvedRow, StackContext, has_gantrycd_tag};

use super::placement::PlanPlacements;

/// The own tags and all tags. `None` if the type has no such map.
type TagMaps = [Option<Arc<RowTags>>; 2];

pub(super) struct ObjectResolver<'a> {
    pub(super) stack: &'a StackContext,
    pub(super) registry: &'a IdentityRegistry,
    pub(super) plan: &'a SavedPlan,
    pub(super) placements: PlanPlacements<'a>,
    reader: Option<StackConfigReader<'a>>,
    /// Whether the configuration, the state or the plan has a gantrycd tag. Set when it is first
    /// needed.
    uses_tags: Option<bool>,
}

impl<'a> ObjectResolver<'a> {
    /// Creates the resolver for one plan. `evaluation` has the variables of the plan.
    pub(super) fn new(
        stack: &'a StackContext,
        registry: &'a IdentityRegistry,
        plan: &'a SavedPlan,
        evaluation: Option<&'a Evaluation<'a>>,
    ) -> Self {
        let configuration = stack.tree.as_ref().zip(evaluation);
        Self {
            stack,
            registry,
            plan,
            placements: PlanPlacements::new(stack, &plan.provider_keys, evaluation),
            reader: configuration
                .map(|(tree, evaluation)| StackConfigReader::new(tree, evaluation)),
            uses_tags: None,
        }
    }

    /// The identity of an updated or imported object. Only its tags can change it.
    pub(super) fn updated_identity(
        &mut self,
        entry: &ResourceChange,
        after: &ChangedObject,
        row: &ResolvedRow,
    ) -> IdentityAfter {
        let before = &entry.before.as_ref().unwrap_or(after).row.attributes;
        let recorded = tag_maps(before);
        let planned = self
            .planned_tags(after, row)
            .unwrap_or_else(|| recorded.clone());
        if !entry.is_import && planned == recorded {
            return IdentityAfter::Unchanged;
        }
        let mut claim = self.claim(after, before.clone(), planned, row);
        // The owner of an imported object knows it by its old tags, even if the import removes
        // them.
        if entry.is_import && claim.is_ok() {
            claim = self.claim(after, before.clone(), recorded, row).or(claim);
        }
        row.change_to(claim)
    }

    /// The identity of a created or renamed object, and the result if it already exists.
    pub(super) fn new_identity(
        &mut self,
        entry: &ResourceChange,
        after: &ChangedObject,
        row: &ResolvedRow,
    ) -> (IdentityAfter, Option<OnConflict>) {
        let object = self.placements.object(entry);
        let (attributes, on_conflict) =
            object.map_or((None, None), |it| (it.predict_id(), it.on_conflict()));
        let claim = self
            .planned_tags(after, row)
            .map(|tags| self.claim(after, attributes.unwrap_or_default(), tags, row));

        let identity = claim.map_or(IdentityAfter::UnknownId, |claim| {
            row.change_to_new_id(claim)
        });
        // If the plan found the object missing, the state of another stack is outdated.
        let may_exist =
            identity != IdentityAfter::Unchanged && !self.plan.vanished.contains(&entry.address);
        (identity, if may_exist { on_conflict } else { None })
    }

    fn claim(
        &self,
        object: &ChangedObject,
        id: RowAttributes,
        [tags, tags_all]: TagMaps,
        row: &ResolvedRow,
    ) -> IdentityResult {
        let attributes = RowAttributes {
            tags,
            tags_all,
            ..id
        };
        let planned = StateRow::new(
            object.row.address.clone(),
            object.row.provider.clone(),
            attributes,
        );
        self.registry
            .claim(&planned, self.stack.is_ignored(row.resource_id))
    }

    /// The tags of an object after the apply. `None` if a gantrycd tag is unknown. A provider may
    /// plan the whole map as unknown if it is empty, or if any one value is unknown. The
    /// configuration then decides.
    fn planned_tags(&mut self, after: &ChangedObject, row: &ResolvedRow) -> Option<TagMaps> {
        if !after.has_unknown_tags {
            return Some(tag_maps(&after.row.attributes));
        }
        let configured = self
            .reader
            .as_mut()
            .zip(row.resource_id)
            .and_then(|(reader, id)| {
                reader
                    .resource_config(id, &after.row.address, None)
                    .planned_tags(None)
                    .ok()
            });
        let (own, all) = configured.or_else(|| (!self.uses_tags()).then(Default::default))?;
        Some([own, all].map(|tags| Some(tags.into())))
    }

    pub(super) fn uses_tags(&mut self) -> bool {
        *self.uses_tags.get_or_insert_with(|| {
            let mut nodes = self.stack.tree.iter().flat_map(|tree| tree.nodes());
            let planned = self
                .plan
                .changes
                .iter()
                .filter_map(|entry| Some(&entry.after.as_ref()?.row));
            nodes.any(|node| node.module.may_use_gantrycd_tag())
                || self
                    .stack
                    .records()
                    .map(|record| &record.row)
                    .chain(planned)
                    .any(has_gantrycd_tag)
        })
    }
}

fn tag_maps(attributes: &RowAttributes) -> TagMaps {
    [attributes.tags.clone(), attributes.tags_all.clone()]
}
