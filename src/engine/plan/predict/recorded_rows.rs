//! Predicts the change for each [row](gantrycd_identity::StateRow) in the state, and recomputes the
//! details behind a change on demand.
//!
//! ```hcl
//! # The state contains `aws_sqs_queue.old` and `aws_sqs_queue.mail`.
//! moved {
//!   from = aws_sqs_queue.old
//!   to   = aws_sqs_queue.jobs
//! }
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The first queue moves and is compared with the block `jobs`. The second has no block, so the
//! apply destroys it, unless it may be declared in a file that we couldn't read.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::{Address, Mode, ProviderRules};
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::state::RecordedRow;

use crate::evaluation::{Moves, is_ignored_removal};
use crate::model::{
    Action, IdentityAfter, PlanReason, PlannedOutcome, Replacement, ResolvedRow, ResourceConfig,
    StackPlan, Uncertainty,
};

use super::data_sources::{configured_id, planned_identity};
use super::existing_resources::ExistingResource;
use super::{Planner, find_removed_block};

impl Planner<'_> {
    /// Plans every resource instance in the state. A first pass follows moves and compares IDs, and
    /// a second finds the replacements that other arguments force.
    pub(super) fn plan_recorded_rows(&mut self) -> StackPlan {
        let stack = self.stack;
        let mut plan = StackPlan::default();
        plan.rows.reserve(stack.record_count());
        let old = stack.records().map(|record| &record.row.address);
        let mut moved = Moves::new(self.tree, stack)
            .moved_addresses(old, &|it| self.evaluations.is_declared(it));
        self.add_moved_readers(&mut moved);
        let mut moved = moved.into_iter();
        let mut uncertainties = Vec::new();
        for (at, record) in stack.records_enumerated() {
            let (row, config, uncertainty) =
                self.plan_recorded_row(at, record, moved.next().flatten(), None);
            plan.rows.push(row);
            plan.resource_configs.extend(config);
            uncertainties.extend(uncertainty.map(|uncertainty| (at, uncertainty)));
        }
        let replacements = self.find_replacements(&plan.rows, &uncertainties);
        self.replace_rows(&replacements.certain, &mut plan, &mut uncertainties);
        self.drop_settled_uncertainties(&plan.rows, &mut uncertainties);
        for (at, uncertainty) in uncertainties {
            plan.rows[at]
                .extras
                .update(|it| it.uncertainty = Some(uncertainty));
        }
        replacements.spread_uncertainties(&mut plan.rows);
        plan
    }

    /// Plans the rows in `replacements` again, now that an argument is known to force their
    /// replacement.
    fn replace_rows(
        &mut self,
        replacements: &BTreeMap<RowId, Replacement>,
        plan: &mut StackPlan,
        uncertainties: &mut Vec<(RowId, Uncertainty)>,
    ) {
        if replacements.is_empty() {
            return;
        }
        let stack = self.stack;
        uncertainties.retain(|(at, _)| !replacements.contains_key(at));
        (plan.resource_configs)
            .retain(|it| it.row.is_none_or(|at| !replacements.contains_key(&at)));
        for (at, record) in stack.records_enumerated() {
            if let Some(replacement) = replacements.get(&at) {
                let moved_to = plan.rows[at].extras.moved_to.as_deref().cloned();
                let replacement = Arc::new(replacement.clone());
                let (row, config, uncertainty) =
                    self.plan_recorded_row(at, record, moved_to, Some(&replacement));
                plan.rows[at] = row;
                plan.resource_configs.extend(config);
                uncertainties.extend(uncertainty.map(|uncertainty| (at, uncertainty)));
            }
        }
        plan.resource_configs.sort_by_key(|config| config.row);
    }

    fn plan_recorded_row(
        &mut self,
        at: RowId,
        record: &RecordedRow,
        moved_to: Option<Address>,
        replacement: Option<&Arc<Replacement>>,
    ) -> (ResolvedRow, Option<ResourceConfig>, Option<Uncertainty>) {
        let resource_id = self
            .evaluations
            .find_resource(moved_to.as_ref().unwrap_or(&record.row.address));
        let mut row = ResolvedRow::recorded(
            self.registry,
            record,
            resource_id,
            self.stack.is_ignored(resource_id),
        );
        row.extras.update(|it| it.moved_to = moved_to.map(Box::new));
        if resource_id.is_none() {
            let refactoring_block =
                find_removed_block(self.stack, row.planned_address()).map(Box::new);
            row.extras
                .update(|it| it.refactoring_block = refactoring_block);
        }
        let outcome = self.planned_outcome(at, record, &row, replacement);
        row.change = outcome.change;
        row.extras
            .update(|it| it.untagged_claim = outcome.untagged_claim);
        let is_removal = is_ignored_removal(self.stack, self.without_defaults, (record, &row));
        row.extras.update(|it| it.is_ignored_removal = is_removal);
        let lookup_name = self.lookup_name(&row, Some(record));
        row.extras.update(|it| it.lookup_name = lookup_name);
        let short_id = self.find_unrecorded_short_id(&row);
        row.extras.update(|it| it.short_id = short_id);
        (row, outcome.config, outcome.uncertainty)
    }

    fn planned_outcome(
        &mut self,
        at: RowId,
        record: &RecordedRow,
        row: &ResolvedRow,
        replacement: Option<&Arc<Replacement>>,
    ) -> PlannedOutcome {
        let address = row.planned_address();
        let mut outcome = match row.resource_id {
            Some(resource_id) => self.declared_outcome(&ExistingResource {
                at,
                record,
                row,
                address,
                resource_id,
                replacement,
            }),
            None if row.extras.refactoring_block.is_some() => {
                PlannedOutcome::destroyed(PlanReason::Removed)
            }
            None if self.evaluations.is_undeclared(address) => {
                PlannedOutcome::destroyed(PlanReason::Undeclared)
            }
            None => PlannedOutcome::unknown(
                PlanReason::BlockNotFound(self.evaluations.missing_files()),
                self.evaluations.explain_unread_files(address),
            ),
        };
        if record.row.deposed.is_some() {
            outcome = PlannedOutcome {
                config: outcome.config,
                ..PlannedOutcome::destroyed(PlanReason::Deposed)
            };
        }
        if matches!(outcome.change.action, Action::Destroy | Action::Replace) {
            self.limit_removal(record, row, &mut outcome.change);
            outcome.uncertainty =
                (outcome.change.action == Action::Unknown).then_some(Uncertainty::UnknownRemoval);
        }
        if row.resource_id.is_some() {
            outcome.uncertainty = self
                .evaluations
                .find_unread_block(row)
                .or(outcome.uncertainty);
        }
        outcome
    }

    /// Predicts the outcome for a resource instance in the state whose block still exists.
    fn declared_outcome(&mut self, resource: &ExistingResource) -> PlannedOutcome {
        let &ExistingResource {
            record,
            address,
            resource_id,
            ..
        } = resource;
        if self.tree.nodes()[resource_id.module_node].is_outdated {
            return PlannedOutcome::unknown(
                PlanReason::OutdatedModule,
                self.evaluations.explain_unread_files(address),
            );
        }
        let presence = self.evaluations.instance_presence(address, resource_id);
        if presence == Some(false) {
            return self.excluded_outcome(address, resource_id);
        }
        let mut outcome = match address.mode {
            Mode::Data => self
                .data_source_outcome(record, address, resource_id)
                .unwrap_or_else(|| PlannedOutcome::kept(PlanReason::DataSource)),
            Mode::Managed => self.existing_outcome(resource),
        };
        // An unknown `count` or `for_each` may exclude the instance.
        if presence.is_none() && matches!(outcome.change.action, Action::Keep | Action::Update) {
            outcome.change.action = Action::Unknown;
            if !self
                .evaluations
                .is_declared_with_defaults(address, resource_id)
            {
                outcome.uncertainty =
                    Some(Uncertainty::UnknownInstances(address.to_string().into()));
            }
        }
        outcome
    }

    /// Predicts the outcome for an instance in the state that `count` or `for_each` no longer
    /// produces, on its own block or on a module call.
    fn excluded_outcome(&self, address: &Address, resource_id: ResourceId) -> PlannedOutcome {
        if self.tree.has_unread_files_above(resource_id.module_node) {
            PlannedOutcome::unknown(
                PlanReason::UnreadFiles(self.evaluations.missing_files()),
                self.evaluations.explain_unread_files(address),
            )
        } else if self.evaluations.may_move_with_module(address) {
            PlannedOutcome::unknown(PlanReason::UnknownTool, Uncertainty::UnknownRemoval)
        } else {
            PlannedOutcome::destroyed(PlanReason::InstanceExcluded(
                self.evaluations.find_exclusion(address, resource_id),
            ))
        }
    }

    /// Returns a row's stored change, along with its evaluated tag configuration if it has a block.
    pub(crate) fn explain_outcome(&mut self, at: RowId, row: &ResolvedRow) -> PlannedOutcome {
        self.evaluation.collect_unknown_references();
        let stack = self.stack;
        let address = row.planned_address();
        let change = row.change.clone();
        let mut outcome = match stack.record(at) {
            // The planned tags behind a prediction aren't stored, so recompute them.
            Some(record) if change.reason().is_some() => {
                let mut outcome = self.planned_outcome(at, record, row, change.replacement());
                if outcome.change.reason() == Some(PlanReason::Configured) {
                    (outcome.planned_row).get_or_insert_with(|| record.row.clone().into());
                }
                PlannedOutcome { change, ..outcome }
            }
            _ => change.into(),
        };
        if let (None, Some(resource_id)) = (&outcome.config, row.resource_id) {
            outcome.config = Some(self.reader.resource_config(resource_id, address, Some(at)));
        }
        outcome
    }

    /// Evaluates the tag configuration of a resource instance that has no row. Returns `None` if no
    /// block declares it.
    pub(crate) fn declared_config(&mut self, address: &Address) -> Option<ResourceConfig> {
        self.evaluation.collect_unknown_references();
        let resource_id = self.evaluations.find_resource(address)?;
        let mut keys = address.module.steps().iter().map(|(_, key)| key);
        let has_key = address.key.is_some() || keys.any(Option::is_some);
        // An address without instance keys refers to any instance.
        if has_key && self.evaluations.instance_presence(address, resource_id) == Some(false) {
            return None;
        }
        Some(self.reader.resource_config(resource_id, address, None))
    }

    /// Predicts the outcome for a data source whose ID argument definitely refers to a different
    /// object than in the state. Returns `None` otherwise.
    fn data_source_outcome(
        &mut self,
        record: &RecordedRow,
        address: &Address,
        resource_id: ResourceId,
    ) -> Option<PlannedOutcome> {
        let behavior = ProviderRules::for_type(&address.resource_type).behavior;
        let verdict = record.inventory_verdict.as_ref();
        let recorded_id = match verdict.and_then(|it| it.looks_up.as_ref()) {
            Some(identity) => &identity.id,
            None => record.row.attributes.text(behavior.lookup_argument()?)?,
        };
        let instance = self
            .evaluations
            .instance_without_defaults(address, resource_id)?;

        let id = configured_id(self.without_defaults, &instance)?;
        if self.stack.is_ignored(Some(resource_id))
            || !behavior.names_other_object(&id, recorded_id)
        {
            return None;
        }
        let configured = self
            .reader_without_defaults
            .resource_config(resource_id, address, None);
        let data_source_records_tags = record.row.attributes.tags.is_some();
        let identity = planned_identity(
            self.registry,
            address,
            &configured,
            (&id, data_source_records_tags),
        );
        Some(PlannedOutcome::new(
            Action::Keep,
            IdentityAfter::Reads(identity),
            PlanReason::IdArgument,
        ))
    }
}
