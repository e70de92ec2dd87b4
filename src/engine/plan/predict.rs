//! What does the next apply do to each row of a stack? A *row* is one resource instance.
//!
//! ```hcl
//! # The state has this bucket with the name "acme-logs", and a queue whose block is gone.
//! resource "aws_s3_bucket" "logs" { bucket = "acme-audit" }
//! resource "aws_sns_topic" "new" { name = "sales" }
//! ```
//!
//! The apply replaces the bucket, destroys the queue and creates the topic. To find that out
//! without Terraform, the [`Planner`] compares the state with the configuration. If the user passes
//! a real plan, it follows that plan instead.

mod assumptions;
mod data_sources;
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
pub use assumptions::{deciding_variables, is_default_in_use, is_value_shown, untagged_id};
pub use explanations::{declared_config, find_endpoint, planned_outcome};
pub(super) use ids::{
    NameProof, compare_id, find_placement, has_predictable_id, on_conflict, own_placement,
    predict_attributes,
};
pub(super) use import_risks::find_import_risks;
pub(super) use imported_objects::{
    explain_regenerated_name, explain_replacement, generates_new_values,
};
pub use known_parts::{KnownParts, MissingPart, find_known_parts};
pub(super) use lookup_names::{asks_for_other_object, is_instantiated, searches};
pub use object_names::is_plain_name;
pub(super) use object_names::name_argument;
pub(super) use removal::find_destroy_flag;
pub(super) use successors::successors_in_unread_modules;
pub use written_names::WrittenName;
pub(crate) use written_names::list_written_names;

/// Runs `action` with a planner. `None` for a stack without configuration.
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

/// Runs `action` with the evaluations of a stack. `None` for a stack without configuration.
pub(super) fn with_evaluations<T>(
    stack: &StackContext,
    action: impl for<'e> FnOnce(&'e Evaluations<'e>) -> T,
) -> Option<T> {
    let tree = stack.tree.as_ref()?;
    // A real plan has the variables of the pipeline. In a unit, they may be outputs that change.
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

/// Runs a search with [`with_evaluations`], and also returns the limits that it has exceeded.
/// Otherwise its empty result would look like "no harm".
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

/// Plans one stack that has a configuration.
pub(super) struct Planner<'a> {
    stack: &'a StackContext,
    tree: &'a ModuleTree,
    registry: &'a IdentityRegistry,
    pub(super) evaluations: &'a Evaluations<'a>,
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
    pub(super) fn plan_rows(&mut self) -> StackPlan {
        match self.stack.saved_plan() {
            Some(saved) => self.follow_plan(saved),
            None => self.predict_rows(),
        }
    }

    /// The evaluated tags of all provider blocks.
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
