//! Evaluates a downstream stack (the *reader*) against the outputs that its upstream stacks (the
//! *owners*) will have after their next applies, and attributes each new failure to the outputs
//! that cause it.
//!
//! ```hcl
//! # network: the edit has removed the key `b`.
//! output "ranges" { value = { a = "10.0.1.0/24" } }
//!
//! # app
//! locals { range = data.terraform_remote_state.network.outputs.ranges.b }
//! ```
//!
//! The local evaluates with the current outputs but fails with the next ones, so the change to
//! `ranges` breaks `app`. If the reader fails with both versions of a state's outputs, that state
//! is called a *misfit*.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_inputs::project::{ReadableOutputs, StackId, StackInput, StateAddress};
use gantrycd_language::eval::{Location, Value, ValueEntry};
use serde::{Deserialize, Serialize};

use crate::model::{ExceededLimits, StackContext, Uncertainty};

use super::blame::blame_changes;
use super::changes::{OutputChange, OutputChanges, PlannedOutputs, ShapeChange};
use super::failures::{Defaults, FailingPart, Failure, FailureKind, Failures, find_failures};

/// The upstream output changes to evaluate one downstream stack against.
pub struct OutputSimulation {
    pub states: BTreeMap<StateAddress, NextOutputs>,
    /// The states whose upstream or downstream stack is known to have been edited. Only these are
    /// checked for misfits.
    pub edited: BTreeSet<StateAddress>,
    /// Whether other stacks read the downstream stack's own outputs.
    pub has_readers: bool,
}

/// A state's outputs after the next apply of the stack that owns it.
pub struct NextOutputs {
    owner: StackId,
    values: BTreeMap<ArcStr, Value>,
    is_complete: bool,
    /// The changes being tested, each with the output's value in the current state.
    pub(super) changed: BTreeMap<ArcStr, (OutputChange, Value)>,
}

/// The effect of the next outputs on a downstream stack.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub enum ReadVerdict {
    /// The stack fails. Holds the first failing argument, and any reason why Terraform may not
    /// evaluate it.
    Fails(Location, Option<Uncertainty>),
    Unknown,
}

/// The result of simulating one downstream stack. Harmless changes have no entry.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct ReadVerdicts {
    /// The verdict for each changed output, keyed by state and output name.
    pub(crate) changes: BTreeMap<(StateAddress, ArcStr), ReadVerdict>,
    /// The states whose outputs make the stack fail both before and after the upstream apply.
    pub misfits: BTreeMap<StateAddress, ReadVerdict>,
    /// The downstream stack's own outputs that change shape as a result of the upstream changes.
    pub reshaped: BTreeSet<ArcStr>,
    pub limits: ExceededLimits,
}

impl ReadVerdicts {
    pub fn changes_of(
        &self,
        state: &StateAddress,
    ) -> impl Iterator<Item = (&ArcStr, &ReadVerdict)> {
        let rest = self.changes.range((state.clone(), ArcStr::new())..);
        let own = rest.take_while(move |((read, _), _)| read == state);
        own.map(|((_, name), verdict)| (name, verdict))
    }
}

/// Which version of the outputs the downstream stack sees in one run.
#[derive(Clone, Copy)]
enum OutputVersion<'a> {
    Next,
    Recorded,
    /// Only the outputs that satisfy this predicate change.
    Only(&'a dyn Fn(&StateAddress, &ArcStr) -> bool),
    /// This state's outputs are unknown, and all other states have their next outputs.
    Hiding(&'a StateAddress),
}

type Run<'a> = &'a dyn Fn(OutputVersion) -> Failures;

impl NextOutputs {
    /// Builds the outputs of `owner` after its next apply. Of the outputs in `changes.changed`,
    /// only those in `names` take their new value, because failures caused by the others would mask
    /// theirs.
    pub fn new(
        owner: &StackInput,
        changes: &OutputChanges,
        planned: &PlannedOutputs,
        names: &BTreeSet<&ArcStr>,
    ) -> Self {
        let outputs = &changes.outputs;
        let recorded = |name: &str| {
            let state = &owner.state.as_ref()?.file;
            Some(state.output_shapes.get(name)?.to_value(&state.rows, true))
        };
        let mut values = BTreeMap::new();
        let mut changed = BTreeMap::new();
        for name in outputs.actions.keys() {
            let old = recorded(name).unwrap_or_else(Value::unknown);
            let new = planned.get(name).cloned();
            let value = match changes.changed.get(name) {
                Some(change) if names.contains(name) => {
                    changed.insert(name.clone(), (*change, old));
                    change.shape.and(new)
                }
                // Keep the state empty if the apply removes every output, since Terragrunt then
                // uses its mock outputs.
                Some(_) if outputs.planned().next().is_none() => None,
                Some(_) => Some(old),
                // Terraform doesn't store null outputs.
                None if new.as_ref().is_some_and(Value::is_null) => None,
                None => new.or(Some(old)),
            };
            values.extend(value.map(|value| (name.clone(), value)));
        }
        Self {
            owner: owner.id,
            values,
            is_complete: outputs.is_complete,
            changed,
        }
    }

    /// Returns the `outputs` object of `state` after the apply.
    pub fn to_next_value(&self, state: &StateAddress) -> Value {
        self.to_value(state, OutputVersion::Next)
    }

    /// Returns the `outputs` object of `state` in the given version.
    fn to_value(&self, state: &StateAddress, version: OutputVersion) -> Value {
        if matches!(version, OutputVersion::Hiding(hidden) if hidden == state) {
            return Value::partial(Vec::new(), true);
        }
        let recorded = self.changed.iter().filter(|(name, _)| match version {
            OutputVersion::Next | OutputVersion::Hiding(_) => false,
            OutputVersion::Recorded => true,
            OutputVersion::Only(changes) => !changes(state, name),
        });
        let entries = self
            .values
            .iter()
            .chain(recorded.map(|(name, (_, value))| (name, value)));
        let entries = entries.map(|(name, value)| ValueEntry::new(name, value.clone()));
        if self.is_complete {
            Value::object(entries.collect())
        } else {
            Value::partial(entries.collect(), true)
        }
    }
}

impl OutputSimulation {
    /// Evaluates the downstream stack and returns a verdict for each changed output that may break
    /// it.
    ///
    /// A pipeline may override the defaults of the stack's variables, so we only trust them if they
    /// work with the recorded outputs. Without that evidence, a result that relies on a default
    /// becomes `ReadVerdict::Unknown`.
    pub fn perform(&self, reader: &StackInput) -> ReadVerdicts {
        let find = |defaults| self.judge(&|version| self.run(reader, version, defaults));
        let mut verdicts = find(Defaults::Assumed);
        let inputs = &*reader.input_variables;
        if reader
            .module()
            .is_none_or(|root| inputs.without_defaults(root) == *inputs)
        {
            return verdicts;
        }
        let certain = find(Defaults::Unknown);
        verdicts.limits.extend(certain.limits);
        let is_unrecorded = |(state, name): &(StateAddress, ArcStr)| {
            self.states[state].changed[name].0.shape == Some(ShapeChange::Unrecorded)
        };
        for (state, verdict) in &mut verdicts.misfits {
            *verdict = certain
                .misfits
                .get(state)
                .cloned()
                .unwrap_or(ReadVerdict::Unknown);
        }
        for (output, verdict) in &mut verdicts.changes {
            if is_unrecorded(output) {
                *verdict = certain
                    .changes
                    .get(output)
                    .cloned()
                    .unwrap_or(ReadVerdict::Unknown);
            }
        }
        for output in certain
            .changes
            .into_keys()
            .filter(|output| !is_unrecorded(output))
        {
            verdicts
                .changes
                .entry(output)
                .or_insert(ReadVerdict::Unknown);
        }
        verdicts
    }

    /// Evaluates the downstream stack with the next outputs, and separates new failures from those
    /// that already occur with the recorded outputs.
    fn judge(&self, run: Run) -> ReadVerdicts {
        let mut after = run(OutputVersion::Next);
        let mut old = BTreeMap::new();
        if !after.expressions.is_empty() || !after.reshaped.is_empty() {
            let before = run(OutputVersion::Recorded);
            let all = std::mem::take(&mut after.expressions).into_iter();
            (old, after.expressions) = all.partition(|(part, failure)| before.has(part, failure));
            after.reshaped = &after.reshaped - &before.reshaped;
        }
        ReadVerdicts {
            changes: self.judge_changes(&after, run),
            misfits: self.blame_states(&old, run),
            reshaped: after.reshaped,
            limits: after.limits,
        }
    }

    /// Returns a verdict for each changed output that may break the downstream stack. `new`
    /// contains only the failures that don't occur with the recorded outputs.
    fn judge_changes(
        &self,
        new: &Failures,
        run: Run,
    ) -> BTreeMap<(StateAddress, ArcStr), ReadVerdict> {
        let changes: Vec<_> = self
            .states
            .iter()
            .flat_map(|(state, outputs)| {
                outputs
                    .changed
                    .iter()
                    .map(move |(name, (change, _))| ((state, name), change))
            })
            .collect();
        let find_position = |state: &StateAddress, name: &ArcStr| {
            changes
                .binary_search_by(|(output, _)| output.cmp(&(state, name)))
                .ok()
        };
        let suspects = new
            .missing_keys
            .iter()
            .filter_map(|((state, name), argument)| {
                Some((find_position(state, name.as_ref()?)?, argument))
            });
        let blames = blame_changes(new, changes.len(), suspects, &|is_included| {
            run(OutputVersion::Only(&|state, name| {
                find_position(state, name).is_some_and(is_included)
            }))
        });
        let mut verdicts = BTreeMap::new();
        for (&((state, name), change), blame) in changes.iter().zip(blames) {
            // Without a recorded shape, the output may not have changed at all, so a warning or a
            // vague "not checked" note would never go away.
            let is_unrecorded = change.shape == Some(ShapeChange::Unrecorded);
            let verdict = match blame
                .failures
                .iter()
                .min_by_key(|(_, failure)| failure.uncertainty.is_some())
            {
                Some(_) if change.needs_default => ReadVerdict::Unknown,
                Some((_, failure)) if is_unrecorded && failure.uncertainty.is_some() => {
                    ReadVerdict::Unknown
                }
                Some(((argument, _), failure)) => {
                    ReadVerdict::Fails(argument.clone(), failure.uncertainty.clone())
                }
                None if blame.is_untested => ReadVerdict::Unknown,
                None if !is_unrecorded && new.has_lost(state, name) => ReadVerdict::Unknown,
                None => continue,
            };
            verdicts.insert((state.clone(), name.clone()), verdict);
        }
        verdicts
    }

    /// Finds the states whose outputs make the downstream stack fail both before and after the
    /// upstream apply.
    ///
    /// A downstream stack that is edited together with its upstream stack is expected to fail with
    /// the recorded outputs. This search is therefore the only way to catch a mistake in that edit
    /// before the upstream apply.
    fn blame_states(
        &self,
        old: &BTreeMap<FailingPart, Failure>,
        run: Run,
    ) -> BTreeMap<StateAddress, ReadVerdict> {
        let mut verdicts = BTreeMap::new();
        if old.is_empty() {
            return verdicts;
        }
        for (state, outputs) in self
            .states
            .iter()
            .filter(|(state, _)| self.edited.contains(state))
        {
            let without = run(OutputVersion::Hiding(state));
            let blamed = old
                .iter()
                .filter(|(part, _)| !without.expressions.contains_key(part));
            let needs_default = outputs
                .changed
                .values()
                .any(|(change, _)| change.needs_default);
            let verdict = match blamed.min_by_key(|(_, failure)| *failure) {
                Some((
                    (argument, _),
                    Failure {
                        uncertainty: None,
                        kind: FailureKind::Error,
                    },
                )) if !needs_default => ReadVerdict::Fails(argument.clone(), None),
                Some(_) => ReadVerdict::Unknown,
                None => continue,
            };
            verdicts.insert(state.clone(), verdict);
        }
        verdicts
    }

    fn run(&self, reader: &StackInput, version: OutputVersion, defaults: Defaults) -> Failures {
        let mut reader = reader.clone();
        for (state, outputs) in &self.states {
            let value = ReadableOutputs::Planned(outputs.to_value(state, version));
            reader
                .readable_states
                .replace_outputs(state, outputs.owner, value);
        }
        find_failures(
            &StackContext::without_observed_types(reader),
            self,
            defaults,
        )
    }
}
