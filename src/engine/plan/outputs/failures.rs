//! Evaluates a downstream stack's expressions against the outputs that its upstream stacks will
//! have after their next applies, and collects the ones that fail. This is one run of an
//! `OutputSimulation`.
//!
//! ```hcl
//! # The output `ips` becomes an empty list.
//! locals {
//!   net    = data.terraform_remote_state.network.outputs
//!   first  = local.net.ips[0]
//!   chosen = local.net[var.unknown_name]
//! }
//! ```
//!
//! Here `first` is certain to fail. In `chosen`, we can't tell which output is needed, so the
//! outputs are recorded as *lost*, meaning that the effect of changing them is unknown.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use arcstr::ArcStr;
use gantrycd_base::text::Span;
use gantrycd_inputs::project::StateAddress;
use gantrycd_inputs::terragrunt::{OutputNeed, Unit};
use gantrycd_language::eval::{EvalResult, KeyLookup, Location, Value};
use gantrycd_language::syntax::Expression;

use crate::evaluation::InstanceId;
use crate::model::{ExceededLimits, PossibleRead, StackContext, Uncertainty};
use crate::predict::with_evaluations;

use super::changes::find_reshaped_outputs;
use super::refusals::is_refused;
use super::trace::{OutputPart, OutputParts, OutputTrace};
use super::tracer::{OutputTracer, ReadMode, TraceScope};
use super::{OutputSimulation, ShapeChange};

/// The location of an argument, and the span of the failing expression within it.
pub(super) type FailingPart = (Location, Span);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Failure {
    /// Why Terraform may not evaluate the failing expression at all.
    pub uncertainty: Option<Uncertainty>,
    pub kind: FailureKind,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FailureKind {
    /// Evaluating the expression produces an error.
    Error,
    /// The argument rejects the value. This relies on assumptions, such as `…_id` taking a string,
    /// so it is only trusted if the value in the state is accepted.
    Refusal,
}

/// The result of evaluating a downstream stack once against a given set of outputs.
#[derive(Default)]
pub(super) struct Failures {
    pub expressions: BTreeMap<FailingPart, Failure>,
    /// The downstream stack's own outputs that lose their recorded shape. Only set if other stacks
    /// read them.
    pub reshaped: BTreeSet<ArcStr>,
    /// The outputs that we can't follow, because they reach unknown code or are indexed with an
    /// unknown key.
    lost: OutputParts,
    /// The outputs that lack a key which the stack selects, each with the argument that selects it.
    pub missing_keys: BTreeSet<(OutputPart, Location)>,
    pub limits: ExceededLimits,
}

impl Failures {
    /// Whether `part` also fails in this run, and at least as certainly as `other`.
    pub(crate) fn has(&self, part: &FailingPart, other: &Failure) -> bool {
        let own = self.expressions.get(part);
        own.is_some_and(|own| own.uncertainty.is_none() || other.uncertainty.is_some())
    }

    pub(crate) fn has_lost(&self, state: &StateAddress, name: &str) -> bool {
        !self.limits.is_empty()
            || self
                .lost
                .iter()
                .any(|(own, output)| **own == *state && output.as_ref().is_none_or(|it| it == name))
    }

    /// Records a failure. If several instances fail at the same expression, the most certain
    /// failure is kept.
    fn add(&mut self, part: FailingPart, kind: FailureKind, uncertainty: Option<Uncertainty>) {
        let new = Failure { uncertainty, kind };
        if self.expressions.get(&part).is_none_or(|known| new < *known) {
            self.expressions.insert(part, new);
        }
    }
}

impl FailureKind {
    fn find(result: EvalResult, refuses: impl Fn(&Value) -> bool) -> Option<Self> {
        match result {
            Ok(value) if refuses(&value) => Some(Self::Refusal),
            Ok(_) => None,
            Err(_) => Some(Self::Error),
        }
    }
}

/// Whether a root variable that only has a default is assumed to take it, or is treated as unknown.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Defaults {
    Assumed,
    Unknown,
}

/// Evaluates a downstream stack's blocks once, and collects the expressions that fail.
pub(super) fn find_failures(
    stack: &StackContext,
    simulation: &OutputSimulation,
    defaults: Defaults,
) -> Failures {
    let failures = with_evaluations(stack, |evaluations| {
        let evaluation = if defaults == Defaults::Assumed
            && evaluations.have_defaults()
            && evaluations.accepts(false)
        {
            evaluations.with_defaults
        } else {
            evaluations.without_defaults
        };
        let open_inputs = stack.evaluate_inputs_with_unknown_keys(evaluation.budget());
        let evaluation = evaluation.for_simulation(open_inputs.clone());
        let mut tracer = OutputTracer::new(stack, stack.tree.as_ref()?, &evaluation);
        tracer.simulation = Some(simulation);
        if let Some(unit) = &stack.unit {
            tracer.test_unit(unit);
            open_inputs.inspect(|inputs| tracer.test_open_inputs(unit, inputs));
        }
        tracer.visit_module(InstanceId::ROOT, (ReadMode::Required, None));
        let mut failures = tracer.failures.take();
        if simulation.has_readers {
            failures.reshaped = find_reshaped_outputs(stack, &evaluation);
        }
        failures.limits = evaluation.take_exceeded_limits();
        Some(failures)
    });
    failures.flatten().unwrap_or_default()
}

impl OutputTracer<'_> {
    pub(super) fn is_testing(&self, scope: &TraceScope) -> bool {
        self.simulation.is_some() && scope.mode == ReadMode::Required
    }

    /// Records a failure if `expression` produces an error or `refuses` returns true for its value.
    /// Does nothing unless this is a simulation and the scope is required.
    pub(super) fn test(
        &self,
        expression: &Expression,
        scope: &TraceScope,
        refuses: impl Fn(&Value) -> bool,
    ) {
        if self.is_testing(scope)
            && let Some(kind) =
                FailureKind::find(self.evaluate_with_uncertainty(expression, scope).0, refuses)
        {
            let argument =
                Location::new(&scope.file.path, scope.argument.unwrap_or(expression.span));
            self.failures.borrow_mut().add(
                (argument, expression.span),
                kind,
                scope.uncertainty.clone(),
            );
        }
    }

    /// Whether all of the `earlier` arguments of `try` fail, so that it reaches the fallback.
    /// Returns `None` if that is unknown.
    pub(super) fn reaches_fallback(
        &self,
        earlier: &[Expression],
        scope: &TraceScope,
    ) -> Option<bool> {
        let mut is_reached = Some(true);
        for argument in earlier {
            match self.evaluate_with_uncertainty(argument, scope) {
                (Ok(_), false) => return Some(false),
                (Ok(_), true) => is_reached = None,
                (Err(_), _) => {}
            }
        }
        is_reached
    }

    fn evaluate_with_uncertainty(
        &self,
        expression: &Expression,
        scope: &TraceScope,
    ) -> (EvalResult, bool) {
        let position = (scope.instance, &scope.repetition);
        self.evaluation
            .evaluate_with_uncertainty(position, scope.file, &scope.values, expression)
    }

    /// Notes that outputs are used without being named individually, as in `jsonencode(outputs)`.
    /// After any change to them, only re-evaluating the stack can show whether it fails.
    ///
    /// In a simulation, this returns the trace of a value derived from the outputs. Otherwise it
    /// records a possible read and returns an empty trace.
    pub(super) fn escape(&self, parts: OutputParts, span: Span, scope: &TraceScope) -> OutputTrace {
        if parts.is_empty() {
            return OutputTrace::Empty;
        }
        self.selections.update(|count| count + 1);
        if self.simulation.is_some() {
            return OutputTrace::Derived(parts.into());
        }
        if scope.mode > ReadMode::Unrecorded {
            let location = Location::new(&scope.file.path, span);
            let reads = parts
                .into_iter()
                .map(|(state, _)| (PossibleRead::escaping(state), location.clone()));
            self.possible_reads.borrow_mut().extend(reads);
        }
        OutputTrace::Empty
    }

    /// Records that the simulation can't follow these outputs, so the effect of changing them is
    /// unknown.
    pub(super) fn lose(&self, parts: OutputParts, scope: &TraceScope) {
        if self.is_testing(scope) {
            self.failures.borrow_mut().lost.extend(parts);
        }
    }

    /// Returns the trace for selecting a known `key` from `source` during a simulation, and records
    /// the key if it is missing.
    pub(super) fn follow_selection(
        &self,
        (source, trace): (&Expression, &OutputTrace),
        key: &str,
        scope: &TraceScope,
    ) -> OutputTrace {
        let mut parts = trace.own_parts(Some(key));
        // A splat element can't be evaluated on its own, so rely on testing the whole splat.
        if !parts.is_empty() && !scope.is_in_splat() {
            let value = self.evaluate(source, scope);
            let selected = match value.get(key) {
                KeyLookup::Entry(entry) => Some(&entry.value),
                KeyLookup::Absent => key
                    .parse()
                    .ok()
                    .and_then(|index: usize| value.elements().get(index)),
                KeyLookup::Unknown => {
                    self.lose(parts.clone(), scope);
                    None
                }
            };
            if selected.is_none()
                && value.is_known()
                && self.is_testing(scope)
                && parts.len() == 1
                && let Some(argument) = scope.argument
            {
                let argument = Location::new(&scope.file.path, argument);
                self.failures
                    .borrow_mut()
                    .missing_keys
                    .extend(parts.first().map(|output| (output.clone(), argument)));
            }
            if selected.is_some_and(|it| !it.is_collection() && !it.is_null()) {
                return OutputTrace::Empty;
            }
        }
        // Keep following an output if its shape changes by more than just added entries.
        parts.retain(|(state, name)| {
            let outputs = self.simulation.and_then(|it| it.states.get(state));
            let change = outputs.and_then(|it| it.changed.get(name.as_ref()?)?.0.shape);
            change.is_some_and(|it| it != ShapeChange::MoreEntries)
        });
        match trace.get(Some(key)) {
            OutputTrace::Empty => self.escape(parts, source.span, scope),
            selected => selected,
        }
    }

    /// Whether the value of the argument `name` flows into expressions that the simulation doesn't
    /// evaluate, such as those in an unread module or in stacks further downstream.
    pub(super) fn has_unevaluated_consumers(&self, name: &str, scope: &TraceScope) -> bool {
        let Some((simulation, block)) = self.simulation.zip(scope.block) else {
            return false;
        };
        match (block.block().keyword, block.block().label(), name) {
            ("output", _, "value") => scope.instance == InstanceId::ROOT && simulation.has_readers,
            ("module", Some(call), _) => self.called_module(call, scope).is_none(),
            ("resource", Some("terraform_data"), "input" | "triggers_replace") => self
                .module(scope.instance)
                .references_to(block)
                .is_none_or(|it| !it.is_empty()),
            _ => false,
        }
    }

    /// Returns the dependencies whose whole `outputs` object is used in the Terragrunt input
    /// `name`. An empty name refers to `inputs` itself.
    pub(super) fn parts_in_input(&self, name: &str) -> OutputParts {
        let reads = self.stack.unit.iter().flat_map(|unit| &unit.indirect_reads);
        let own = reads.filter(|read| {
            read.is_whole && read.expression.as_ref().is_some_and(|it| *it.name == *name)
        });
        own.map(|read| all_outputs(&read.directory)).collect()
    }

    /// Records the failures in a Terragrunt unit's inputs and other expressions that use dependency
    /// outputs, along with the outputs that can't be followed.
    fn test_unit(&self, unit: &Unit) {
        let stack = self.stack;
        let budget = self.evaluation.budget();
        let mut failures = self.failures.borrow_mut();
        for input in &unit.dependent_inputs {
            let variable = unit.module.variables.get(&input.name);
            let refuses = |value: &Value| {
                stack.input_variables.needs_outputs(&input.name) && is_refused(variable, value)
            };
            let result = stack.evaluate_dependent_input(input, budget, |it| it.outputs(false));
            if let Some(kind) = result.and_then(|result| FailureKind::find(result, refuses)) {
                failures.add((input.location(), input.location().span), kind, None);
            }
        }
        // Mark the reads that this test can't judge as lost: only inputs are re-evaluated, and an
        // unknown condition hides the errors in them.
        for read in unit
            .output_reads
            .iter()
            .filter(|it| it.need != OutputNeed::Optional)
        {
            let at = &read.output.location;
            let inputs = unit.open_inputs.iter().flatten();
            let mut inputs = inputs
                .chain(unit.dependent_inputs.iter())
                .map(|it| it.location());
            let is_input = inputs.any(|it| it.path == at.path && it.span.contains(at.span));
            if read.need != OutputNeed::Always
                || !is_input
                || unit.may_mock_outputs(&read.directory)
            {
                let (state, _) = all_outputs(&read.directory);
                failures
                    .lost
                    .insert((state, Some((&*read.output.text).into())));
            }
        }
        for read in &unit.indirect_reads {
            let expression = read.expression.as_ref();
            match expression
                .and_then(|it| stack.evaluate_in_unit(it, budget, |it| it.outputs(false)))
            {
                Some((Err(_), _)) => {
                    let part = (read.location.clone(), read.location.span);
                    failures.add(part, FailureKind::Error, find_feature_uncertainty(unit));
                }
                Some((Ok(_), false)) if unit.gap.is_none() => {}
                _ if read.is_whole => _ = failures.lost.insert(all_outputs(&read.directory)),
                _ => {}
            }
        }
    }

    /// Records the variables that are missing or invalid when the keys of a Terragrunt unit's
    /// `inputs` come from outputs. With `inputs = dependency.a.outputs`, each required variable
    /// needs an output of the same name.
    fn test_open_inputs(&self, unit: &Unit, inputs: &Value) {
        let mut failures = self.failures.borrow_mut();
        for (name, variable) in unit.module.variables.iter() {
            let is_required = variable.attribute("default").is_none()
                && !self.stack.input_variables.values.contains_key(name);
            let fails = match inputs.get(name) {
                KeyLookup::Entry(entry) => is_refused(Some(variable), &entry.value),
                KeyLookup::Absent => is_required,
                KeyLookup::Unknown => {
                    if is_required {
                        failures.lost.extend(self.parts_in_input(""));
                    }
                    false
                }
            };
            if fails && let Some(argument) = unit.open_inputs.iter().flatten().next_back() {
                let uncertainty = match unit.gap {
                    Some(gap) => Some(Uncertainty::UnreadUnit(gap)),
                    None if variable.is_complete() => find_feature_uncertainty(unit),
                    None => Some(Uncertainty::for_syntax_error(
                        self.stack,
                        &variable.base().file.path,
                    )),
                };
                let part = (argument.location(), variable.base().block().span);
                failures.add(part, FailureKind::Refusal, uncertainty);
            }
        }
    }
}

/// Returns an uncertainty if a Terragrunt unit reads the default of a feature flag, which can be
/// overridden on the command line.
fn find_feature_uncertainty(unit: &Unit) -> Option<Uncertainty> {
    unit.inputs_without_defaults
        .as_ref()
        .map(|_| Uncertainty::UnknownCondition)
}

fn all_outputs(unit: &Path) -> OutputPart {
    (StateAddress::Unit(unit.to_owned()).into(), None)
}
