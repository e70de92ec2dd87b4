//! Evaluates references to other stacks' outputs by looking them up in those stacks' state.
//!
//! ```hcl
//! # network
//! output "vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! The subnet's `vpc_id` evaluates to the ID in the state of `network`. Outputs of a Terragrunt
//! `dependency` are resolved the same way and passed to the root module's variables.

use std::path::Path;

use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{ReadableState, StateAddress};
use gantrycd_language::eval::{EvalResult, Marks, Value, ValueEntry, evaluate_with_uncertainty};
use gantrycd_language::syntax::Expression;

use super::addresses::{AddressTime, opaque_address};
use super::endpoint_objects::recorded_identity;
use super::output_sources::OutputSource;
use super::scope::EvaluationScope;
use super::{BlockInstance, Evaluation, InstanceId, Repetition};

impl Evaluation<'_> {
    /// Returns an evaluation in which other stacks' outputs and parameters are unknown, or `None`
    /// if this stack can't read any.
    ///
    /// An apply that removes an object also updates the output containing its ID, so an ID obtained
    /// from an output doesn't prove a breaking change.
    pub(crate) fn without_outputs(&self) -> Option<Self> {
        (!self.stack.readable_states.is_empty()).then(|| Self {
            hides_outputs: true,
            ..self.with_inputs(self.inputs)
        })
    }

    /// Returns an evaluation for testing whether this stack would fail with its upstream stacks'
    /// next outputs. Entries in `open_inputs` override the root variables of the same name.
    pub(crate) fn for_simulation(&self, open_inputs: Option<Value>) -> Self {
        Self {
            simulated_inputs: Some(open_inputs.unwrap_or_else(Value::unknown)),
            ..self.with_inputs(self.inputs)
        }
    }

    /// Evaluates an expression, and also returns whether Terraform might report an error even
    /// though we produced a value. See [`evaluate_with_uncertainty`].
    pub(crate) fn evaluate_with_uncertainty(
        &self,
        (instance, repetition): (InstanceId, &Repetition),
        file: &ConfigFile,
        loop_variables: &[ValueEntry],
        expression: &Expression,
    ) -> (EvalResult, bool) {
        let scope = EvaluationScope {
            evaluation: self,
            instance,
            repetition,
            file,
            loop_variables,
        };
        evaluate_with_uncertainty(expression, &scope, &file.path)
    }

    /// Evaluates a data source attribute that exposes another stack's outputs, such as `outputs`.
    /// Returns `None` for other attributes, or if the outputs are unknown.
    pub(super) fn remote_outputs(&self, data: &BlockInstance, attribute: &str) -> Option<Value> {
        let states = &self.stack.readable_states;
        let source = OutputSource::from_block(data.block)
            .filter(|source| !states.is_empty() && source.attributes().contains(&attribute))?;
        let state = states.get(&source.find_state(self.stack, self, data)?)?;
        let outputs = self.read_outputs(state, matches!(source, OutputSource::RemoteState))?;
        Some(match (source, attribute) {
            (OutputSource::TfeOutputs, "values") => outputs.with_marks(Marks::SENSITIVE),
            (OutputSource::RemoteState, _) if outputs.is_known() => {
                outputs.with_default_entries(&self.argument(data, "defaults"))
            }
            _ => outputs,
        })
    }

    fn read_outputs(&self, state: &ReadableState, keeps_sets: bool) -> Option<Value> {
        match self.followed_addresses {
            _ if self.hides_outputs => None,
            Some(AddressTime::Lasting) => Some(state.outputs_with_addresses(keeps_sets)),
            Some(AddressTime::Recorded) => state.outputs_with_recorded_addresses(&|row| {
                opaque_address(&row.address, state.owner, recorded_identity(row)?)
            }),
            None => state.outputs(keeps_sets),
        }
    }

    /// Returns the value passed to a root variable, resolving any outputs of Terragrunt
    /// dependencies that it uses.
    pub(super) fn root_input(&self, name: &str) -> Option<Value> {
        if let Some(value) = self
            .simulated_inputs
            .as_ref()
            .and_then(|it| it.entry_value(name))
        {
            return Some(value.clone());
        }
        let from_outputs = || {
            let inputs = &self.stack.unit.as_ref()?.dependent_inputs;
            let input = inputs.iter().find(|input| *input.name == *name)?;
            self.stack
                .evaluate_dependent_input(input, self.budget(), |it| self.read_outputs(it, false))?
                .ok()
        };
        let value = self.inputs.needs_outputs(name).then(from_outputs);
        let value = value.flatten().or_else(|| self.inputs.input(name))?;
        let marks = (value.first_location()).map_or_default(|it| self.mark_file(&it.path));
        Some(value.with_marks(marks))
    }

    /// Resolves a cluster or server address that Terragrunt interpolates into a generated file from
    /// a dependency's output. Returns `None` unless this evaluation tracks addresses.
    pub(super) fn generated_address(&self, path: &Path, span: Span) -> Option<Value> {
        self.followed_addresses?;
        let unit = self.stack.unit.as_ref()?;
        let generated = unit.generated.iter().find(|it| *it.file.path == *path)?;
        let written = generated.locate_piece(span.start)?;
        let piece = unit
            .dependent_pieces
            .iter()
            .find(|it| it.location() == *written)?;
        let outputs = |directory: &Path| {
            let address = StateAddress::Unit(directory.to_owned());
            self.read_outputs(self.stack.readable_states.get(&address)?, false)
        };
        piece
            .evaluate(unit, &outputs, self.budget())
            .0
            .ok()
            .filter(Value::is_opaque)
    }

    pub(crate) fn root_output(&self, name: &str) -> Option<Value> {
        self.output_value(InstanceId::ROOT, name)
    }
}
