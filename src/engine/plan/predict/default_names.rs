//! Finds the new objects whose ID or name is only known because of a root variable's default.
//!
//! ```hcl
//! variable "env" { default = "dev" }
//! resource "aws_s3_bucket" "logs" { bucket = "acme-${var.env}" }
//! ```
//!
//! A pipeline that we can't see may pass another value, so a duplicate of this bucket is an
//! assumption unless the stack's state confirms the default.

use std::collections::BTreeMap;

use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::{Address, PlacementPart, RowAttributes};
use gantrycd_inputs::project::RowId;

use super::assumptions::confirms_default;
use super::with_evaluations;
use crate::evaluation::{Evaluation, Evaluations, PlannedObject};
use crate::model::Stack;

/// The variables whose unconfirmed defaults determine each resource instance's ID or name.
#[derive(Default)]
pub struct DefaultsInNames(pub BTreeMap<RowId, Vec<Box<str>>>);

impl DefaultsInNames {
    pub fn find(stack: &Stack) -> Self {
        // A plan has the real values, and a Terragrunt unit receives them through `inputs`.
        if stack.plan.is_some() || stack.unit.is_some() {
            return Self::default();
        }
        let stack = &stack.temporary();
        with_evaluations(stack, |it| Self::compare(it, stack)).unwrap_or_default()
    }

    fn compare(evaluations: &Evaluations, stack: &Stack) -> Self {
        let mut found = Self::default();
        if !evaluations.have_defaults() {
            return found;
        }
        let is_recorded = |row: &RowId| match &stack.assumed {
            Some(assumed) => assumed.applied.recorded.contains(stack.address(*row)),
            None => row.index() < stack.record_count(),
        };
        let new = stack.rows.indices().filter(|row| !is_recorded(row));
        let names = new.map(|row| {
            (
                row,
                KnownName::find(evaluations.with_defaults, stack.address(row)),
            )
        });
        let mut names: Vec<_> = names.collect();
        names.retain(|(row, name)| {
            *name != KnownName::find(evaluations.without_defaults, stack.address(*row))
        });

        let inputs = &stack.input_variables;
        let variables = evaluations.tree.root_module().variables.names();
        let read: Vec<_> = variables
            .filter(|it| {
                inputs.input(it).is_none() && evaluations.with_defaults.has_read_variable(it)
            })
            .collect();
        let has_real_state = stack.state.is_some() && stack.assumed.is_none();
        for variable in read {
            if names.is_empty() || has_real_state && confirms_default(evaluations, stack, variable)
            {
                continue;
            }
            let inputs = inputs.with_unknown(variable);
            let without = Evaluation::new(evaluations.tree, &inputs, evaluations.stack);
            for (row, name) in &names {
                if *name != KnownName::find(&without, stack.address(*row)) {
                    found.0.entry(*row).or_default().push(variable.into());
                }
            }
        }
        found
    }
}

/// What an evaluation knows about the things that two resources can have in common.
#[derive(PartialEq)]
struct KnownName {
    id: Option<RowAttributes>,
    /// For each slot (such as a unique name) that the resource occupies, whether its key is known.
    slots: Vec<bool>,
}

impl KnownName {
    fn find(evaluation: &Evaluation, address: &Address) -> Option<Self> {
        let object = evaluation.object_at(address)?;
        let known = OverlapType::find(&address.resource_type);
        let rules = known.iter().flat_map(|it| &it.rules).map(|id| id.rule());
        let slots = rules.filter(|it| it.role == OverlapRole::Slot).map(|rule| {
            (rule.naming_arguments()).all(|name| object.argument(name).is_wholly_known())
                && (rule.scope != Some("region")
                    || object.placement(PlacementPart::Region).is_some())
        });
        Some(Self {
            id: object.predict_id(),
            slots: slots.collect(),
        })
    }
}
