//! Predicts what the next apply does to each [row](gantrycd_identity::StateRow) of a stack, without
//! running Terraform.
//!
//! ```hcl
//! # The state contains this bucket, named "acme-logs", and a queue whose block was deleted.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-audit" }
//! resource "aws_sns_topic" "new" { name = "sales" }
//! ```
//!
//! This apply replaces the bucket, destroys the queue and creates the topic. The [`Planner`] works
//! that out by comparing the state with the configuration, and the cross-stack checks build on its
//! result. If the user supplies a saved plan, the planner follows that instead.

mod assumptions;
mod data_sources;
mod default_names;
mod existing_resources;
mod explanations;
mod gaps;
mod given_plan;
mod ids;
mod import_risks;
mod imported_objects;
mod imports;
mod known_parts;
mod lookup_names;
mod moved_readers;
mod new_resources;
mod object_names;
mod overlap_uses;
mod recorded_rows;
mod removal;
mod replacement_indicators;
mod replacements;
mod short_ids;
mod successors;
mod tentative;
mod written_names;

use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::ModuleTree;

use crate::evaluation::{
    Evaluation, Evaluations, StackConfigReader, find_servers, find_tag_mention,
};
use crate::model::{Limited, ProviderConfig, StackContext, StackPlan, TagMention};
use crate::real_plan::inputs_of_plan;

pub(super) use assumptions::predict_in_scope;
pub use assumptions::{
    deciding_variables, is_default_in_use, is_value_confirmed_by_state, untagged_id,
};
pub use default_names::DefaultsInNames;
pub use explanations::{declared_config, find_endpoint, planned_outcome};
pub(super) use ids::{
    NameProof, compare_id, find_placement, has_predictable_id, on_conflict, own_placement,
    predict_attributes,
};
pub(super) use import_risks::find_import_risks;
pub(super) use imported_objects::{
    explain_regenerated_name, explain_replacement, generates_new_values,
};
pub use known_parts::{KnownParts, MissingPart, find_known_parts, find_recorded_key};
pub(super) use lookup_names::{asks_for_other_object, is_instantiated, searches};
pub use object_names::is_plain_name;
pub(super) use object_names::name_argument;
pub(super) use removal::{find_destroy_flag, find_removed_block, removed_block_destroys};
pub(super) use successors::successors_in_unread_modules;
pub use written_names::WrittenName;
pub(crate) use written_names::list_written_names;

/// Runs `action` with a [`Planner`] for the stack. Returns `None` if the stack has no
/// configuration.
pub(super) fn with_planner<T>(
    stack: &StackContext,
    registry: &IdentityRegistry,
    action: impl FnOnce(Planner) -> T,
) -> Option<T> {
    with_evaluations(stack, |evaluations| {
        let tree = evaluations.tree;
        let evaluation = evaluations.with_defaults;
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

/// Runs `action` with the stack's two evaluations, with and without root variable defaults. Returns
/// `None` if the stack has no configuration.
pub(super) fn with_evaluations<T>(
    stack: &StackContext,
    action: impl for<'e> FnOnce(&'e Evaluations<'e>) -> T,
) -> Option<T> {
    let tree = stack.tree.as_ref()?;
    // A saved plan contains the variable values that the pipeline used. Skip them for a Terragrunt
    // unit, where they may be dependency outputs that are about to change.
    let plan = if stack.unit.is_none() {
        stack.saved_plan()
    } else {
        None
    };
    let given = plan.map(|plan| inputs_of_plan(stack, plan));
    let inputs = given.as_ref().unwrap_or(&stack.input_variables);
    let known_inputs = inputs.without_defaults(tree.root_module());
    let evaluation = &Evaluation::new(tree, inputs, stack);
    let other = (known_inputs != *inputs).then(|| evaluation.with_inputs(&known_inputs));
    let without_defaults = other.as_ref().unwrap_or(evaluation);
    Some(action(&Evaluations::new(
        evaluation,
        without_defaults,
        ids::has_other_id,
    )))
}

/// Runs `search` through [`with_evaluations`] and also returns the limits it exceeded, so that a
/// truncated result isn't mistaken for "nothing is affected".
pub(super) fn search_stack<T: Default>(
    stack: &StackContext,
    search: impl for<'e> FnOnce(&'e Evaluations<'e>) -> T,
) -> Limited<T> {
    let result = with_evaluations(stack, |evaluations| Limited {
        found: search(evaluations),
        limits: evaluations.with_defaults.take_exceeded_limits(),
    });
    result.unwrap_or_default()
}

/// Predicts the next apply of one stack from its configuration and state.
pub(super) struct Planner<'a> {
    stack: &'a StackContext,
    tree: &'a ModuleTree,
    registry: &'a IdentityRegistry,
    pub(super) evaluations: &'a Evaluations<'a>,
    /// The evaluation that uses root variable defaults.
    evaluation: &'a Evaluation<'a>,
    reader: StackConfigReader<'a>,
    /// The evaluation that treats root variable defaults as unknown. For an existing resource, the
    /// state is stronger evidence than a default.
    without_defaults: &'a Evaluation<'a>,
    reader_without_defaults: StackConfigReader<'a>,
    tag_mention: TagMention,
}

impl<'a> Planner<'a> {
    /// Whether the stack mentions gantrycd, in which case the checks need every resource's tags.
    fn needs_tags(&self) -> bool {
        self.tag_mention != TagMention::None
    }

    /// Determines the change for every resource instance, from the saved plan if there is one and
    /// by prediction otherwise.
    pub(super) fn plan_rows(&mut self) -> StackPlan {
        match self.stack.saved_plan() {
            Some(saved) => self.follow_plan(saved),
            None => self.predict_rows(),
        }
    }

    /// Evaluates the tag settings of every provider block.
    pub(super) fn provider_configs(&mut self) -> Vec<ProviderConfig> {
        let nodes = self.tree.nodes().indices();
        nodes
            .flat_map(|node| self.reader.provider_configs(node))
            .collect()
    }

    fn predict_rows(&mut self) -> StackPlan {
        let mut plan = self.plan_recorded_rows();
        plan.successors = self.successors(&plan.rows);
        self.plan_imports(&mut plan);
        let without_identity = self.plan_new_instances(&mut plan);
        self.plan_overlaps(without_identity, &mut plan);
        if self.stack.completeness.is_tentative() {
            self.plan_tentative_claims(&mut plan);
        }
        for row in plan.rows.iter_mut().skip(self.stack.record_count()) {
            let uncertainty = self.evaluations.find_unread_block(row);
            row.extras.update(|it| it.uncertainty = uncertainty);
        }
        self.drop_unassumed_removals(&mut plan);
        plan.servers = find_servers(self.tree, self.evaluations, &plan.rows);
        plan
    }
}
