//! Plans each row of a stack.

mod argument_contents;
mod assumptions;
mod existing_resources;
mod future_uses;
mod gaps;
mod given_plan;
mod id_arguments;
mod ids;
mod import_risks;
mod imported_objects;
mod imports;
mod likeness;
mod lookup_names;
mod moved_objects;
mod moved_readers;
mod new_addresses;
mod new_reads;
mod new_resources;
mod object_names;
mod overlap_uses;
mod read_targets;
mod recorded_rows;
mod remote_states;
mod removal;
mod replacement_signs;
mod replacements;
mod searchable_objects;
mod searches;
mod short_ids;
mod successors;
mod unknown_ids;

use crate::identity::IdentityRegistry;
use crate::inputs::config::mentions_gantrycd_tag;
use crate::inputs::project::{InputVariables, ModuleTree, StackInput, StackOrigin, StateAddress};
use crate::language::eval::Value;

use super::config_reader::StackConfigReader;
use super::evaluation::{Evaluation, Evaluations};
use super::model::{
    Doubt, LookupName, OutputRead, PossibleRead, ResolvedRow, Stack, StackContext, StackOutputs,
    StackPlan, TagMention,
};
use super::overlaps::{OverlapFinder, OverlapRow};
use super::real_plan::{resolve_outputs, resolve_rows};
use super::servers::find_servers;

use new_reads::find_new_reads;
use remote_states::plan_remote_states;

pub(super) use assumptions::assume_rows;
pub(super) use assumptions::find_deciding_variables;
pub(super) use assumptions::is_default_in_use;
pub(super) use assumptions::is_value_shown;
pub(super) use assumptions::unscoped_id;
pub(super) use future_uses::find_future_uses;
pub(super) use id_arguments::find_id_arguments;
pub(super) use id_arguments::find_ids_in;
pub(super) use moved_objects::find_moved_objects;
pub(super) use moved_objects::list_new_resources;
pub(super) use moved_objects::loss::needs_import;
pub(super) use new_addresses::find_new_addresses;
pub(super) use overlap_uses::explain_endpoint;
pub(super) use read_targets::read_targets;
pub(super) use searchable_objects::new_searchable_objects;
pub(super) use searchable_objects::updated_properties;
pub(super) use searches::find_search;
pub(super) use unknown_ids::find_unknown_ids;

/// Plans a stack. `before` is the same stack before an edit.
pub(crate) fn plan_stack(
    input: StackInput,
    registry: &IdentityRegistry,
    before: Option<&Stack>,
) -> Stack {
    let context = StackContext::new(input, before.map(|stack| &stack.context));
    plan_in_context(context, registry)
}

pub(super) fn plan_in_context(stack: StackContext, registry: &IdentityRegistry) -> Stack {
    if stack.tree.as_ref().is_some_and(|tree| tree.has_tofu_files) {
        // The tree depends on the tool, so a change of the tool must be noticed.
        stack.tool();
    }
    let mut plan = with_planner(&stack, registry, |mut planner| planner.plan())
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
    let (mut plan, mut finder) = (
        StackPlan::default(),
        OverlapFinder::new(stack, registry, None),
    );
    for (id, record) in stack.records_enumerated() {
        let mut row = ResolvedRow::recorded(registry, record, None, record.is_ignored_by_comment());
        // Only a stack with a directory is expected to have a configuration.
        if !matches!(
            stack.origin,
            StackOrigin::External { .. } | StackOrigin::StateOnly(_)
        ) {
            row.extras
                .update(|it| it.doubt = Some(Doubt::NoConfiguration));
        }
        finder.add_uses(&OverlapRow::new(stack, id, &row), &mut plan.overlap_uses);
        plan.rows.push(row);
    }
    plan.key_gaps = finder.finish(&mut plan.overlap_uses);
    plan
}

/// Runs `action` with a planner. `None` for a stack without configuration.
pub(super) fn with_planner<T>(
    stack: &StackContext,
    registry: &IdentityRegistry,
    action: impl FnOnce(Planner) -> T,
) -> Option<T> {
    with_evaluations(stack, |evaluations| {
        let (tree, evaluation) = (evaluations.tree, evaluations.with_defaults);
        action(Planner {
            stack: evaluations.stack,
            tree,
            registry,
            evaluations,
            evaluation,
            reader: StackConfigReader::new(tree, evaluation),
            without_defaults: evaluations.without_defaults,
            reader_without_defaults: StackConfigReader::new(tree, evaluations.without_defaults),
            tag_mention: find_tag_mention(tree, evaluation.inputs),
        })
    })
}

/// Runs `action` with the evaluations of a stack. `None` for a stack without configuration.
pub(super) fn with_evaluations<T>(
    stack: &StackContext,
    action: impl for<'e> FnOnce(&'e Evaluations<'e>) -> T,
) -> Option<T> {
    let tree = stack.tree.as_ref()?;
    // A real plan has the variables of the pipeline. In a unit, they may be outputs that change.
    let plan = stack.saved_plan().filter(|_| stack.unit.is_none());
    let given = plan.map(|plan| super::real_plan::inputs_of_plan(stack, plan));
    let inputs = given.as_ref().unwrap_or(&stack.input_variables);
    let known_inputs = inputs.without_defaults(tree.root_module());
    let evaluation = &Evaluation::new(tree, inputs, stack);
    let other = (known_inputs != *inputs).then(|| evaluation.with_inputs(&known_inputs));
    let both = [evaluation, other.as_ref().unwrap_or(evaluation)];
    Some(action(&Evaluations::new(both, ids::has_other_id)))
}

/// Plans one stack that has a configuration.
pub(super) struct Planner<'a> {
    stack: &'a StackContext,
    tree: &'a ModuleTree,
    registry: &'a IdentityRegistry,
    evaluations: &'a Evaluations<'a>,
    /// The one of `evaluations` with the defaults of root variables.
    evaluation: &'a Evaluation<'a>,
    reader: StackConfigReader<'a>,
    /// The other one. For an existing row, the state is stronger evidence than a default.
    without_defaults: &'a Evaluation<'a>,
    reader_without_defaults: StackConfigReader<'a>,
    tag_mention: TagMention,
}

impl<'a> Planner<'a> {
    /// Whether the checks need the tags of all resources.
    fn needs_tags(&self) -> bool {
        self.tag_mention != TagMention::None
    }

    /// Plans every row.
    fn plan(&mut self) -> StackPlan {
        let mut plan = match self.stack.saved_plan() {
            Some(saved) => self.follow_plan(saved),
            None => self.predict_rows(),
        };
        (plan.new_reads, plan.unnamed_reads) =
            find_new_reads(self.evaluations, self.registry, &plan);
        plan_remote_states(self.evaluations, &mut plan);
        for node in self.tree.nodes().indices() {
            plan.provider_configs
                .extend(self.reader.provider_configs(node));
        }
        plan.footprint = self.evaluations.take_footprint();
        plan
    }

    fn predict_rows(&mut self) -> StackPlan {
        let mut plan = self.plan_recorded_rows();
        plan.successors = self.successors(&plan.rows);
        self.plan_imports(&mut plan);
        let without_identity = self.plan_new_instances(&mut plan);
        self.plan_overlaps(without_identity, &mut plan);
        for row in plan.rows.iter_mut().skip(self.stack.record_count()) {
            let doubt = self.evaluations.find_unread_block(row);
            row.extras.update(|it| it.doubt = doubt);
        }
        self.drop_unassumed_removals(&mut plan);
        plan.servers = find_servers(self.tree, self.evaluations, &plan.rows);
        plan
    }
}

pub(super) fn find_tag_mention(tree: &ModuleTree, inputs: &InputVariables) -> TagMention {
    let modules = || tree.distinct_modules();
    if modules().any(|module| module.may_use_gantrycd_tag() || module.may_decode_data())
        || inputs.values.values().any(value_mentions_gantrycd)
    {
        TagMention::InCode
    } else if modules().any(|it| it.files.iter().any(|file| file.mentions_gantrycd())) {
        TagMention::WithoutEffect
    } else {
        TagMention::None
    }
}

fn value_mentions_gantrycd(value: &Value) -> bool {
    value.as_text().is_some_and(mentions_gantrycd_tag)
        || value
            .entries()
            .iter()
            .any(|it| mentions_gantrycd_tag(&it.key))
        || value.children().any(value_mentions_gantrycd)
}

#[cfg(test)]
mod tests;
