//! Plans a managed resource that is in the state and stays in the configuration.

use crate::eval::Value;
use crate::identity::{Address, DefaultTagsSyntax, IdentityResult, NoIdentity, RowTags, StateRow};
use crate::plan::change::IdentityAfter;
use crate::plan::evaluation::ServingBlock;
use crate::plan::outcome::{PlanReason, PlannedOutcome};
use crate::plan::planned_tags::{PlannedTags, UpdatedObject};
use crate::plan::resource_config::ResourceConfig;
use crate::plan::rows::ResolvedRow;
use crate::project::ResourceId;
use crate::state::RecordedRow;

use super::arns::arn_change;
use super::{Planner, may_ignore_tag_changes};

/// A recorded row and its block.
pub(super) struct ExistingResource<'a> {
    /// The position of the row.
    pub at: usize,
    pub record: &'a RecordedRow,
    pub row: &'a ResolvedRow,
    /// Its address after `moved` blocks.
    pub address: &'a Address,
    pub resource_id: ResourceId,
}

impl Planner<'_> {
    pub(super) fn existing_outcome(&mut self, resource: &ExistingResource) -> PlannedOutcome {
        let &ExistingResource {
            at,
            record,
            address,
            resource_id,
            ..
        } = resource;
        let new_id = self.reason_for_new_id(resource);
        if new_id.is_none() && !self.mentions_gantrycd && !has_gantrycd_tag(record) {
            return PlannedOutcome::new(IdentityAfter::Unchanged, PlanReason::NoGantrycdTags);
        }
        let plan = |planner: &Self, configured: &ResourceConfig| match new_id {
            Some(reason) => planner.outcome_with_new_id(resource, configured, reason),
            None => planner.outcome_by_tags(resource, configured),
        };
        let configured = self.reader.resource_config(resource_id, address, Some(at));
        let mut outcome = plan(self, &configured);
        let changes_tags = outcome.planned_row.as_ref().is_some_and(|planned| {
            new_id.is_none() || planned.attributes.tags_all != record.row.attributes.tags_all
        });
        if matches!(outcome.planned, IdentityAfter::Changed(_))
            && changes_tags
            && has_gantrycd_tag(record)
        {
            let reader = &mut self.reader_without_defaults;
            let certain_config = reader.resource_config(resource_id, address, Some(at));
            outcome = plan(self, &certain_config);
            if outcome.reason == PlanReason::UnknownTags {
                outcome.reason = PlanReason::DefaultsOnly;
            }
        }
        outcome.config = Some(configured);
        outcome
    }

    /// Why the apply replaces or renames the object. `None` if no such change is certain.
    fn reason_for_new_id(&self, resource: &ExistingResource) -> Option<PlanReason> {
        let row = &resource.record.row;
        let instance = || self.instance_without_defaults(resource.address, resource.resource_id);
        match arn_change(self.without_defaults, row, instance) {
            None if row.is_tainted => Some(PlanReason::Tainted),
            Some(PlanReason::Renamed) if row.is_tainted => Some(PlanReason::Replaced),
            reason => reason,
        }
    }

    /// The outcome if the object and its ARN stay.
    fn outcome_by_tags(
        &self,
        resource: &ExistingResource,
        configured: &ResourceConfig,
    ) -> PlannedOutcome {
        let record = resource.record;
        let keeps = |reason| PlannedOutcome::new(IdentityAfter::Unchanged, reason);
        if record.inventory_verdict().is_some() {
            return keeps(PlanReason::Inventory);
        }
        if record.row.attributes.tags_all.is_none() {
            return keeps(PlanReason::TakesNoTags);
        }
        let ignores_changes = may_ignore_tag_changes(self.resource(resource.resource_id));
        // The effect of `ignore_changes` on tags is known only for the AWS provider.
        if ignores_changes && configured.scheme.defaults != DefaultTagsSyntax::Block {
            return keeps(PlanReason::IgnoresChanges);
        }
        let (after, planned) = match self.updated_tags(resource, configured) {
            Ok((own, all)) if record.row.has_tags(&own, &all) => {
                (record.row.clone(), IdentityAfter::Unchanged)
            }
            Ok((own, all)) => {
                let after = record.row.with_tags(own, all);
                let claim = self
                    .registry
                    .claim(&after, self.is_ignored(resource.row.resource_id));
                (after, change_to(claim, resource.row))
            }
            Err(reason) => return keeps(reason),
        };
        if planned == IdentityAfter::Unchanged && ignores_changes {
            return keeps(PlanReason::IgnoresChanges);
        }
        PlannedOutcome {
            planned_row: Some(after),
            ..PlannedOutcome::new(planned, PlanReason::Configured)
        }
    }

    /// The outcome if the apply replaces or renames the object.
    fn outcome_with_new_id(
        &self,
        resource: &ExistingResource,
        configured: &ResourceConfig,
        reason: PlanReason,
    ) -> PlannedOutcome {
        let recorded = &resource.record.row;
        let unknown = PlannedOutcome::new(IdentityAfter::UnknownId, reason);
        let attributes = self
            .predict_attributes(resource.address)
            .filter(|_| reason != PlanReason::OtherRegionOrAccount);
        let mut after = StateRow::new(
            resource.address.clone(),
            recorded.provider.clone(),
            attributes.unwrap_or_default(),
        );
        if recorded.attributes.tags_all.is_some() {
            let tags = match reason {
                PlanReason::Renamed => self.updated_tags(resource, configured),
                _ => configured.planned_tags(None),
            };
            let Ok((own, all)) = tags else {
                return unknown;
            };
            after = after.with_tags(own, all);
        } else if resource.record.inventory_verdict().is_some() {
            return unknown;
        }
        let claim = self
            .registry
            .claim(&after, self.is_ignored(resource.row.resource_id));
        match change_to(claim, resource.row) {
            IdentityAfter::Changed(Err(refusal)) if !is_independent_of_id(&refusal) => unknown,
            planned => PlannedOutcome {
                planned_row: Some(after),
                ..PlannedOutcome::new(planned, reason)
            },
        }
    }

    fn updated_tags(
        &self,
        resource: &ExistingResource,
        configured: &ResourceConfig,
    ) -> PlannedTags {
        configured.planned_tags(Some(&UpdatedObject {
            recorded: &resource.record.row.attributes,
            block: self.resource(resource.resource_id),
            may_have_empty_tag: &|| self.may_have_empty_tag(resource),
        }))
    }

    /// Whether a recorded, an own or a default tag may be empty.
    fn may_have_empty_tag(&self, resource: &ExistingResource) -> bool {
        let evaluation = self.evaluation;
        let Some(instance) = evaluation.resource_at(resource.address) else {
            return true;
        };
        let may_be_empty = |tags: Value| {
            !tags.is_wholly_known() || tags.children().any(|tag| tag.as_text() == Some(""))
        };
        let recorded = resource.record.row.attributes.tags_all.iter();
        let mut recorded = recorded.flat_map(|tags| tags.identity.iter().chain(&tags.realm));
        let provider = evaluation.provider_of(&instance);
        recorded.any(|tag| tag.is_empty())
            || may_be_empty(evaluation.argument(&instance, "tags"))
            || match evaluation.serving_block(instance.module_instance, provider.as_ref()) {
                ServingBlock::Known(it) => {
                    may_be_empty(evaluation.nested_argument(&it, "default_tags", "tags"))
                }
                ServingBlock::Implicit => false,
                ServingBlock::Unknown => true,
            }
    }
}

/// The change from the recorded identity of a row to a planned one.
fn change_to(planned: IdentityResult, row: &ResolvedRow) -> IdentityAfter {
    let is_same = match (&planned, &row.claim) {
        (Ok(after), Some(Ok(recorded))) => {
            (&after.id, &after.realm) == (&recorded.id, &recorded.realm)
        }
        (Err(after), Some(Err(recorded))) => after == recorded,
        _ => false,
    };
    if is_same {
        IdentityAfter::Unchanged
    } else {
        IdentityAfter::Changed(planned)
    }
}

/// Whether this reason for a missing identity still holds if the resource gets another id.
fn is_independent_of_id(refusal: &NoIdentity) -> bool {
    matches!(
        refusal,
        NoIdentity::OptedOutByTag(_)
            | NoIdentity::IdentityInDefaultTags(_)
            | NoIdentity::MalformedRealm(_)
    )
}

fn has_gantrycd_tag(record: &RecordedRow) -> bool {
    let attributes = &record.row.attributes;
    let mut tags = attributes.tags.iter().chain(&attributes.tags_all);
    tags.any(|tags| **tags != RowTags::default())
}
