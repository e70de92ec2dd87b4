//! The entry point for planning a stack: works out what its next apply does to each
//! [row](gantrycd_identity::StateRow) and output, and what it reads from other stacks.
//!
//! The changes come from a saved Terraform plan if the user supplies one, and are otherwise
//! predicted from the configuration and the state. A stack with state but no `.tf` files keeps the
//! identities in its state.

use gantrycd_base::work::Work;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::{StackInput, StackOrigin, StateAddress};

use crate::model::{
    LookupName, OutputRead, PossibleRead, ResolvedRow, Stack, StackContext, StackOutputs,
    StackPlan, Uncertainty,
};
use crate::outputs::plan_remote_states;
use crate::overlaps::{OverlapFinder, OverlapRow};
use crate::predict::{Planner, with_planner};
use crate::real_plan::{resolve_outputs, resolve_rows};
use crate::uses::{find_ended_names, find_new_reads};

/// Plans a stack. `before` is its previous version, whose state-derived facts can be reused.
pub fn plan_stack(input: StackInput, registry: &IdentityRegistry, before: Option<&Stack>) -> Stack {
    let context = StackContext::new(input, before.map(|stack| &stack.context));
    plan_in_context(context, registry)
}

pub(super) fn plan_in_context(stack: StackContext, registry: &IdentityRegistry) -> Stack {
    Work::Plans.add(1);
    if stack.tree.as_ref().is_some_and(|tree| tree.has_tofu_files) {
        // Which files are in the module tree depends on whether Terraform or OpenTofu is used.
        // Reading the tool records that dependency.
        stack.declared_tool();
    }
    let mut plan = with_planner(&stack, registry, |it| plan_configuration(it, registry))
        .unwrap_or_else(|| plan_without_configuration(&stack, registry));
    if let Some(unit) = &stack.unit {
        plan.output_reads.extend(OutputRead::find_in_unit(unit));
        plan.output_reads
            .sort_by(|a, b| a.location.cmp(&b.location));
        for read in unit.indirect_reads.iter().filter(|read| read.is_whole) {
            let state = StateAddress::Unit(read.directory.to_path_buf());
            plan.possible_reads
                .push((PossibleRead::escaping(state.into()), read.location.clone()));
        }
        plan.possible_reads.sort();
        plan.footprint.data_files.extend(unit.data_files.clone());
    }
    let outputs = match stack.saved_plan() {
        Some(saved) => resolve_outputs(&stack, saved),
        None => StackOutputs::predict(&stack),
    };
    Stack::new(stack, plan, outputs)
}

fn plan_configuration(mut planner: Planner, registry: &IdentityRegistry) -> StackPlan {
    let mut plan = planner.plan_rows();
    let evaluations = planner.evaluations;
    plan.new_reads = find_new_reads(evaluations, registry, &plan);
    plan_remote_states(evaluations, &mut plan);
    plan.provider_configs.extend(planner.provider_configs());
    plan.footprint = evaluations.take_footprint();
    // These come after `take_footprint` because an unknown value here doesn't stop any resource
    // from being compared, and so must not be reported as not checked.
    plan.provider_places = evaluations.list_provider_places();
    plan.read_parameters = evaluations.with_defaults.list_read_parameters();
    plan.ended_names = find_ended_names(evaluations, &plan);
    let more = evaluations.take_footprint();
    plan.footprint.data_files.extend(more.data_files);
    for (limit, location) in more.exceeded_limits {
        plan.footprint
            .exceeded_limits
            .entry(limit)
            .or_insert(location);
    }
    plan
}

fn plan_without_configuration(stack: &StackContext, registry: &IdentityRegistry) -> StackPlan {
    let mut plan = match stack.saved_plan() {
        Some(saved) => resolve_rows(stack, registry, saved, &|_| (None, None)),
        None => keep_recorded_rows(stack, registry),
    };
    for (row, record) in plan.rows.iter_mut().zip(stack.records()) {
        let object = row.planned_lookup();
        let lookup_name = object.map(|object| LookupName::without_configuration(object, record));
        row.extras.update(|it| it.lookup_name = lookup_name);
    }
    plan
}

fn keep_recorded_rows(stack: &StackContext, registry: &IdentityRegistry) -> StackPlan {
    let mut plan = StackPlan::default();
    let mut finder = OverlapFinder::new(stack, registry, None);
    for (id, record) in stack.records_enumerated() {
        let mut row = ResolvedRow::recorded(registry, record, None, record.is_ignored_by_comment());
        // External and state-only stacks aren't expected to have a configuration.
        if !matches!(
            stack.origin,
            StackOrigin::External { .. } | StackOrigin::StateOnly(_)
        ) {
            row.extras
                .update(|it| it.uncertainty = Some(Uncertainty::NoConfiguration));
        }
        finder.add_uses(&OverlapRow::new(stack, id, &row), &mut plan.overlap_uses);
        plan.rows.push(row);
    }
    plan.key_gaps = finder.finish(&mut plan.overlap_uses);
    plan
}
