//! Predicts what the next apply does to a managed resource that is in both the state and the
//! configuration, and whether its identity (its ID and realm) changes.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   name = "jobs"
//!   tags = { "gantrycd:resource-identity-realm" = "test" } # The edit adds this tag.
//! }
//! ```
//!
//! The apply keeps this queue, but the tag changes its identity. Changing `name` would instead
//! force replacement and produce a new ARN.

use std::sync::Arc;

use gantrycd_identity::{Address, StateRow};
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::Value;

use crate::evaluation::ResolvedProviderBlock;
use crate::evaluation::takes_tags;
use crate::model::{
    Action, ChangeEvidence, IdentityAfter, PlanReason, PlannedOutcome, PlannedTags, Replacement,
    ResolvedRow, ResourceConfig, Uncertainty, UpdatedObject, has_gantrycd_tag,
    may_ignore_tag_changes,
};

use super::Planner;
use super::ids::{IdChange, IdComparison, NameProof, compare_id, on_conflict, predict_attributes};

/// A resource instance in the state, together with the block that declares it.
pub(super) struct ExistingResource<'a> {
    pub at: RowId,
    pub record: &'a RecordedRow,
    pub row: &'a ResolvedRow,
    /// The address after applying `moved` blocks.
    pub address: &'a Address,
    pub resource_id: ResourceId,
    /// Set if comparing the arguments, as opposed to the ID, showed that the object is replaced.
    pub replacement: Option<&'a Arc<Replacement>>,
}

impl Planner<'_> {
    /// Decides whether the apply keeps, updates, renames or replaces the object.
    pub(super) fn existing_outcome(&mut self, resource: &ExistingResource) -> PlannedOutcome {
        let row = &resource.record.row;
        let comparison = compare_id(self.without_defaults, row, NameProof::KnownParts, || {
            self.evaluations
                .instance_without_defaults(resource.address, resource.resource_id)
        });
        let new_id = match (comparison.change(), row.is_tainted) {
            (Some(IdChange::Replaces(argument)), _) | (Some(IdChange::Renames(argument)), true) => {
                Some((Action::Replace, PlanReason::Replaced(argument)))
            }
            (Some(IdChange::Renames(argument)), false) => {
                Some((Action::Rename, PlanReason::Renamed(argument)))
            }
            (None, true) => Some((Action::Replace, PlanReason::Tainted)),
            (None, false) | (Some(IdChange::OtherPlacement), _) => None,
        };
        let by_table =
            (resource.replacement).map(|it| (Action::Replace, PlanReason::Replaced(it.argument)));
        let mut outcome = self.tagged_outcome(resource, by_table.or(new_id));
        if let Some(replacement) = resource.replacement {
            outcome.change.evidence = ChangeEvidence::Table(replacement.clone());
        }
        match comparison {
            IdComparison::Same if resource.row.extras.moved_to.is_none() => {
                self.evaluations.confirm_names(resource.at)
            }
            IdComparison::Same => {}
            IdComparison::Differs(IdChange::OtherPlacement) => {
                let unknown = PlannedOutcome::unknown(
                    PlanReason::OtherRegionOrAccount,
                    Uncertainty::OtherPlacement,
                );
                if outcome.change.action == Action::Keep {
                    outcome.change = unknown.change;
                }
                outcome.uncertainty = unknown.uncertainty;
            }
            IdComparison::Differs(_) => {
                outcome.change.on_conflict = on_conflict(self.evaluations, resource.address)
            }
            IdComparison::Unknown(uncertainty) => outcome.uncertainty = Some(uncertainty),
        }
        outcome
    }

    /// Predicts the outcome, taking the configured tags into account. `new_id` is the replacement
    /// or rename, if there is one.
    ///
    /// If the resource already has a gantrycd tag, a tag edit only changes its identity when that
    /// doesn't depend on variable defaults.
    fn tagged_outcome(
        &mut self,
        resource: &ExistingResource,
        new_id: Option<(Action, PlanReason)>,
    ) -> PlannedOutcome {
        let &ExistingResource {
            at,
            record,
            address,
            resource_id,
            ..
        } = resource;
        if new_id.is_none() && !self.needs_tags() && !has_gantrycd_tag(&record.row) {
            return PlannedOutcome::kept(PlanReason::NoGantrycdTags);
        }
        let plan = |planner: &Self, configured: &ResourceConfig| match new_id {
            Some(cause) => planner.outcome_with_new_id(resource, configured, cause),
            None => planner.outcome_by_tags(resource, configured),
        };
        let configured = self.reader.resource_config(resource_id, address, Some(at));
        let mut outcome = plan(self, &configured);
        let changes_tags = outcome.planned_row.as_ref().is_some_and(|planned| {
            new_id.is_none() || planned.attributes.tags_all != record.row.attributes.tags_all
        });
        if matches!(outcome.change.identity_after, IdentityAfter::Changed(_))
            && changes_tags
            && has_gantrycd_tag(&record.row)
        {
            let reader = &mut self.reader_without_defaults;
            let certain_config = reader.resource_config(resource_id, address, Some(at));
            outcome = plan(self, &certain_config);
            if outcome.change.reason() == Some(PlanReason::UnknownTags) {
                outcome = PlannedOutcome::kept(PlanReason::DefaultsOnly);
            }
        }
        outcome.config = Some(configured);
        outcome
    }

    /// Predicts the outcome for an object that keeps its provider-assigned ID, so that only tags
    /// can change its identity.
    fn outcome_by_tags(
        &self,
        resource: &ExistingResource,
        configured: &ResourceConfig,
    ) -> PlannedOutcome {
        let record = resource.record;
        if record.inventory_verdict().is_some() {
            return PlannedOutcome::kept(PlanReason::Inventory);
        }
        if !self.takes_tags(&record.row) {
            return PlannedOutcome::kept(PlanReason::TakesNoTags);
        }
        let ignores_changes =
            may_ignore_tag_changes(self.evaluations.resource(resource.resource_id));
        if ignores_changes && !configured.scheme.is_merge_known {
            return PlannedOutcome::kept(PlanReason::IgnoresChanges);
        }
        let (after, planned) = match self.updated_tags(resource, configured) {
            Ok((own, all)) if record.row.has_tags(&own, &all) => (None, IdentityAfter::Unchanged),
            Ok((own, all)) => {
                let after = record.row.with_tags(own, all);
                let claim = self
                    .registry
                    .claim(&after, self.stack.is_ignored(resource.row.resource_id));
                (Some(after.into()), resource.row.change_to(claim))
            }
            Err(reason) => return PlannedOutcome::kept(reason),
        };
        if planned == IdentityAfter::Unchanged && ignores_changes {
            return PlannedOutcome::kept(PlanReason::IgnoresChanges);
        }
        let action = if planned == IdentityAfter::Unchanged {
            Action::Keep
        } else {
            Action::Update
        };
        PlannedOutcome {
            planned_row: after,
            ..PlannedOutcome::new(action, planned, PlanReason::Configured)
        }
    }

    /// Whether the resource's tags end up in its state. A handwritten state file may lack
    /// `tags_all` even though the type supports tags.
    fn takes_tags(&self, row: &StateRow) -> bool {
        row.attributes.tags_all.is_some()
            || takes_tags(self.stack, &row.address.resource_type, &row.provider) == Some(true)
    }

    /// Predicts the outcome for an object that the apply replaces or renames.
    fn outcome_with_new_id(
        &self,
        resource: &ExistingResource,
        configured: &ResourceConfig,
        (action, reason): (Action, PlanReason),
    ) -> PlannedOutcome {
        let recorded = &resource.record.row;
        let unknown = PlannedOutcome::new(action, IdentityAfter::UnknownId, reason);
        let attributes = predict_attributes(self.evaluations, resource.address);
        let untagged_claim = self.untagged_claim(resource.address, configured, attributes.as_ref());
        let mut after = StateRow::new(
            resource.address.clone(),
            recorded.provider.clone(),
            attributes.unwrap_or_default(),
        );
        if self.takes_tags(recorded) && resource.record.inventory_verdict().is_none() {
            let tags = if action == Action::Rename {
                self.updated_tags(resource, configured)
            } else {
                configured.planned_tags(None)
            };
            let Ok((own, all)) = tags else {
                return PlannedOutcome {
                    untagged_claim: untagged_claim.map(Box::new),
                    ..unknown
                };
            };
            after = after.with_tags(own, all);
        } else if resource.record.inventory_verdict().is_some() {
            return unknown;
        }
        let claim = self
            .registry
            .claim(&after, self.stack.is_ignored(resource.row.resource_id));
        let planned = match resource.row.change_to(claim) {
            IdentityAfter::Changed(claim) => resource.row.change_to_new_id(claim),
            unchanged => unchanged,
        };
        PlannedOutcome {
            planned_row: (planned != IdentityAfter::UnknownId).then(|| after.into()),
            ..PlannedOutcome::new(action, planned, reason)
        }
    }

    fn updated_tags(
        &self,
        resource: &ExistingResource,
        configured: &ResourceConfig,
    ) -> PlannedTags {
        configured.planned_tags(Some(&UpdatedObject {
            recorded: &resource.record.row.attributes,
            block: self.evaluations.resource(resource.resource_id),
            may_have_empty_tag: &|| self.may_have_empty_tag(resource),
        }))
    }

    /// Whether a gantrycd tag in the state, or any resource or default tag in the configuration,
    /// may be an empty string.
    fn may_have_empty_tag(&self, resource: &ExistingResource) -> bool {
        let evaluation = self.evaluation;
        let Some(instance) = evaluation.resource_at(resource.address) else {
            return true;
        };
        let may_be_empty = |tags: Value| {
            !tags.is_wholly_known() || tags.children().any(|tag| tag.as_text() == Some(""))
        };
        let mut recorded = resource
            .record
            .row
            .attributes
            .tags_all
            .iter()
            .flat_map(|tags| tags.identity.iter().chain(&tags.realm));
        let provider = evaluation.provider_of(&instance);
        let scheme = instance.block.tag_scheme();
        recorded.any(|tag| tag.is_empty())
            || may_be_empty(evaluation.argument(&instance, scheme.own))
            || match evaluation.resolve_provider_block(instance.module_instance, provider.as_ref())
            {
                ResolvedProviderBlock::Known(it) => {
                    may_be_empty(evaluation.default_tags(&it, scheme))
                }
                ResolvedProviderBlock::Implicit => false,
                ResolvedProviderBlock::Unknown => true,
            }
    }
}
