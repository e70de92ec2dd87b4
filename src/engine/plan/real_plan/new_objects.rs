//! Works out the identity (the cloud ID and realm) that an object will have once a saved plan is
//! applied. The plan itself usually doesn't contain the ID of a new object.
//!
//! ```hcl
//! # The plan creates the role, and its `arn` is "(known after apply)".
//! resource "aws_iam_role" "deploy" { name = "deploy" }
//! ```
//!
//! The ARN can be derived from the planned arguments and the account, so the role can be compared
//! with those of other stacks before it exists. The planned tags matter too, because gantrycd's
//! tags can override an identity or set its realm.

use std::sync::Arc;

use gantrycd_identity::{
    IdentityRegistry, IdentityResult, OnConflict, RowAttributes, RowTags, StateRow,
};
use gantrycd_inputs::state::saved_plan::{ChangedObject, ResourceChange, SavedPlan};

use crate::evaluation::{Evaluation, PlannedObject, StackConfigReader};
use crate::model::{IdentityAfter, ResolvedRow, StackContext, has_gantrycd_tag};

use super::placement::PlanPlacements;

/// The gantrycd tags in a resource's `tags` and `tags_all`, in that order. An entry is `None` if
/// the resource has no such map.
type TagMaps = [Option<Arc<RowTags>>; 2];

/// Determines the identities of the objects in one saved plan, using the configuration and the
/// state for whatever the plan leaves unknown.
pub(super) struct ObjectResolver<'a> {
    pub(super) stack: &'a StackContext,
    pub(super) registry: &'a IdentityRegistry,
    pub(super) plan: &'a SavedPlan,
    pub(super) placements: PlanPlacements<'a>,
    reader: Option<StackConfigReader<'a>>,
    /// Whether a gantrycd tag may occur in the configuration, the state or the plan. Computed on
    /// first use.
    uses_tags: Option<bool>,
}

impl<'a> ObjectResolver<'a> {
    /// Creates a resolver for `plan`. `evaluation` must use the plan's variable values.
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

    /// Returns the identity of an updated or imported object. Its cloud ID stays the same, so only
    /// its tags can change the identity.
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
        // The stack that already manages an imported object identifies it by its current tags, so
        // prefer those even if the import removes them.
        if entry.is_import && claim.is_ok() {
            claim = self.claim(after, before.clone(), recorded, row).or(claim);
        }
        row.change_to(claim)
    }

    /// Returns the identity of a created or renamed object, and what the apply does if an object
    /// with that ID already exists.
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
        // If the plan found that the object no longer exists, any other stack that lists it has
        // outdated state, so there is nothing to collide with.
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

    /// Returns an object's gantrycd tags after the apply, or `None` if they are unknown.
    ///
    /// A provider may plan the whole tag map as unknown if it is empty or if any one value is
    /// unknown. In that case the tags are evaluated from the configuration. If that fails too, they
    /// are taken to be absent, provided that the stack doesn't use gantrycd tags at all.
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
