//! Reads what the next apply does to each resource from a saved plan (the output of
//! `terraform show -json`), instead of predicting it from the configuration.
//!
//! ```hcl
//! # In the state, the bucket is named "logs". The pipeline plans with `-var name=audit`.
//! variable "name" {}
//! resource "aws_s3_bucket" "logs" { bucket = var.name }
//! ```
//!
//! The new name appears nowhere in the files, but the plan shows that the apply replaces the
//! bucket.
//!
//! The result has the same shape as a prediction: one [row](gantrycd_identity::StateRow) for each
//! entry in the state or the plan, together with its change. The configuration is still used for
//! source locations, ignore comments and provider settings.

mod evidence;
mod new_objects;
mod overlap_uses;
mod placement;
mod successors;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{
    Address, IdentityRegistry, LOCATION_ARGUMENTS, PlacementPart, ProviderRules, ResourceType,
};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::{InputVariables, ResourceId, RowId};
use gantrycd_inputs::state::saved_plan::{ResourceAction, ResourceChange, SavedPlan};
use gantrycd_language::eval::json_to_value;
use index_vec::IndexVec;

use crate::evaluation::{PlannedObject, find_servers, is_ignored_removal};

use super::evaluation::{Evaluation, Evaluations};
use super::model::{
    Action, Change, ChangeEvidence, IdentityAfter, PendingImport, PlanEvidence, ResolvedRow,
    StackContext, StackOutputs, StackPlan, Uncertainty, planned_argument,
};

use new_objects::ObjectResolver;

/// The `resource` block that declares an address or, failing that, the `removed` or `import` block
/// that refers to it.
pub(crate) type DeclaringBlocks = (Option<ResourceId>, Option<Box<BlockRef>>);

/// Whether the analysis uses this argument, so that the saved plan parser must keep its value.
/// Other values are discarded because they may be secrets.
pub fn is_needed_argument(resource_type: &str, argument: &str) -> bool {
    let behavior = ProviderRules::for_type(resource_type).behavior;
    behavior.used_arguments(resource_type).contains(&argument)
        || OverlapType::find(resource_type).is_some_and(|it| it.reads_argument(argument))
        || behavior.placement_argument(PlacementPart::Account) == Some(argument)
        || LOCATION_ARGUMENTS.contains(&argument)
        || successors::is_successor_name(resource_type, argument)
}

/// Builds a stack's [`StackPlan`] from a saved plan: the change to every resource instance, the
/// keys on which it may conflict with other resources, and the new objects that may take over from
/// removed ones.
///
/// Instances from the state come first, followed by those that only appear in the plan.
pub(crate) fn resolve_rows(
    stack: &StackContext,
    registry: &IdentityRegistry,
    plan: &SavedPlan,
    find_blocks: &dyn Fn(&Address) -> DeclaringBlocks,
) -> StackPlan {
    let mut rows = IndexVec::<RowId, _>::with_capacity(stack.record_count() + plan.changes.len());
    rows.extend(stack.records().map(|record| {
        let (resource_id, block) = find_blocks(&record.row.address);
        let mut row = ResolvedRow {
            change: no_change(),
            ..ResolvedRow::recorded(registry, record, resource_id, stack.is_ignored(resource_id))
        };
        row.extras.update(|it| it.refactoring_block = block);
        row
    }));

    let inputs = inputs_of_plan(stack, plan);
    let evaluation = stack
        .tree
        .as_ref()
        .map(|tree| Evaluation::new(tree, &inputs, stack));
    let mut resolver = ObjectResolver::new(stack, registry, plan, evaluation.as_ref());
    let mut resolved = StackPlan::default();
    let mut positions = Vec::new();
    for entry in &plan.changes {
        let position = entry.row.map(RowId::new).unwrap_or_else(|| {
            let (resource_id, block) = find_blocks(&entry.address);
            let mut row = ResolvedRow::planned(entry.address.clone(), no_change(), resource_id);
            row.extras.update(|it| it.refactoring_block = block);
            rows.push(row)
        });
        positions.push(position);
        if let Some(object) = resolver.placements.object(entry) {
            resolved
                .planned_scopes
                .insert(entry.address.clone(), object.scope());
        }
        let row = &mut rows[position];
        // A sensitive name is redacted in the prior state, which leaves the instance without an
        // identity. Finding breaking changes requires the ID, so take it from the change. It is
        // redacted again in the output.
        if let (Some(Err(_)), Some(before)) = (&row.claim, &entry.before) {
            let claim = registry.claim(&before.row, stack.is_ignored(row.resource_id));
            if claim.is_ok() {
                row.claim = Some(claim);
            }
        }
        row.change = resolve_change(&mut resolver, entry, row);
        if entry.is_import {
            let import = describe_import(entry, &row.change);
            resolved
                .imports
                .by_address
                .insert(entry.address.clone(), import);
        }
        if row.change.action == Action::Unknown {
            let uncertainty = match entry.action {
                ResourceAction::Update => {
                    Uncertainty::UnknownName(entry.address.to_string().into())
                }
                _ => Uncertainty::UnknownRemoval,
            };
            row.extras.update(|it| it.uncertainty = Some(uncertainty));
        }
        if let Some((evaluation, record)) = evaluation.as_ref().zip(stack.record(position)) {
            let is_removal = is_ignored_removal(stack, evaluation, (record, row));
            row.extras.update(|it| it.is_ignored_removal = is_removal);
        }
    }
    resolved.successors = resolver.find_successors(&rows, &positions);
    if let Some((tree, evaluation)) = stack.tree.as_ref().zip(evaluation.as_ref()) {
        let evaluations = Evaluations::new(evaluation, evaluation, |_, _, _| false);
        resolved.servers = find_servers(tree, &evaluations, &rows);
    }
    resolved.rows = rows;
    resolver.add_overlap_uses(&mut resolved, &positions, evaluation.as_ref());
    resolved
}

fn describe_import(entry: &ResourceChange, change: &Change) -> PendingImport {
    let id = entry
        .before
        .as_ref()
        .and_then(|it| it.row.compared_import_id());
    let replacement = (change.action == Action::Replace).then(|| {
        let cause = change.evidence.describe_cause();
        cause.unwrap_or_else(|| "its configuration differs from the existing object".to_owned())
    });
    PendingImport {
        id: id.map(Into::into),
        replacement,
        ..PendingImport::default()
    }
}

/// Returns the stack's input variables, overridden by the values that the plan was made with.
pub(crate) fn inputs_of_plan(stack: &StackContext, plan: &SavedPlan) -> InputVariables {
    let mut inputs = (*stack.input_variables).clone();
    inputs.values.extend(
        plan.variables
            .iter()
            .map(|(name, value)| (name.clone(), json_to_value(value))),
    );
    inputs
}

/// Predicts the stack's outputs, then overrides the predicted actions with those in the saved plan.
pub(crate) fn resolve_outputs(stack: &StackContext, plan: &SavedPlan) -> StackOutputs {
    let mut outputs = StackOutputs::predict(stack);
    // Start from the cached state, because the plan's prior state omits an output whose block was
    // deleted, even if the plan leaves that output alone.
    let stored = stack
        .stored_state()
        .and_then(|state| state.file.outputs.as_deref());
    outputs.actions.extend(
        stored
            .into_iter()
            .flatten()
            .map(|name| (name.clone(), Action::Keep)),
    );
    for (name, action) in &plan.outputs {
        let action = match action {
            ResourceAction::Keep => Action::Keep,
            ResourceAction::Create => Action::Create,
            ResourceAction::Update | ResourceAction::Replace | ResourceAction::ForgetAndCreate => {
                Action::Update
            }
            ResourceAction::Delete | ResourceAction::Forget => Action::Destroy,
        };
        outputs.actions.insert(name.clone(), action);
    }
    StackOutputs::new(outputs.actions, outputs.is_complete, outputs.are_recorded)
}

fn resolve_change(
    resolver: &mut ObjectResolver,
    entry: &ResourceChange,
    row: &ResolvedRow,
) -> Change {
    let mut evidence = PlanEvidence::new(entry);
    let action = match entry.action {
        ResourceAction::Keep | ResourceAction::Update if entry.is_import => Action::Import,
        ResourceAction::Keep => Action::Keep,
        ResourceAction::Update => {
            let (action, argument) = classify_update(entry);
            evidence = argument.map_or(evidence, |name| PlanEvidence::from_arguments(&[name]));
            action
        }
        ResourceAction::Create => Action::Create,
        ResourceAction::Delete => limit_removal(resolver.stack, entry, Action::Destroy),
        ResourceAction::Replace => limit_removal(resolver.stack, entry, Action::Replace),
        ResourceAction::Forget | ResourceAction::ForgetAndCreate => Action::Forget,
    };
    let (identity_after, on_conflict) = match (&entry.after, action) {
        (_, Action::Keep | Action::Unknown) => (IdentityAfter::Unchanged, None),
        (None, _) => (IdentityAfter::Gone, None),
        (Some(after), Action::Update | Action::Import) => {
            (resolver.updated_identity(entry, after, row), None)
        }
        (Some(after), _) => resolver.new_identity(entry, after, row),
    };
    Change {
        action,
        identity_after,
        on_conflict,
        evidence: ChangeEvidence::Plan(evidence),
    }
}

/// Distinguishes an in-place update from a rename, which changes the object's ID. A plan lists both
/// as `update`, and may still show the old ID after a rename.
///
/// For a rename, also returns the argument that holds the new name. The action is `Unknown` if a
/// name isn't known until the apply.
fn classify_update(entry: &ResourceChange) -> (Action, Option<&'static str>) {
    let (Some(before), Some(after)) = (&entry.before, &entry.after) else {
        return (Action::Update, None);
    };
    let mut action = Action::Update;
    for &name in &ResourceType::find(&entry.address.resource_type).renames {
        let old = planned_argument(before, name);
        let new = planned_argument(after, name);
        if !new.is_known() {
            action = Action::Unknown;
        } else if old
            .as_text()
            .zip(new.as_text())
            .is_some_and(|(old, new)| old != new)
        {
            return (Action::Rename, Some(name));
        }
    }
    (action, None)
}

/// Returns `removal` if the provider really deletes the object, `Forget` if the object survives,
/// and `Unknown` if we can't tell. A plan says `delete` even if the provider keeps the object, as
/// it does with `skip_destroy`.
fn limit_removal(stack: &StackContext, entry: &ResourceChange, removal: Action) -> Action {
    let row = entry.before.as_ref().map(|before| &before.row);
    let state = stack.records().map(|record| &record.row);
    match row
        .and_then(|row| ResourceType::find(&row.address.resource_type).survives_destroy(row, state))
    {
        Some(false) => removal,
        Some(true) => Action::Forget,
        None => Action::Unknown,
    }
}

fn no_change() -> Change {
    Change {
        action: Action::Keep,
        identity_after: IdentityAfter::Unchanged,
        on_conflict: None,
        evidence: ChangeEvidence::Plan(PlanEvidence::default()),
    }
}
