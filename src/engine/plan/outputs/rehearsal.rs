//! A rehearsal evaluates a reader with the outputs that other stacks have after their next applies.
//! It blames each new failure on the outputs that cause it.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;

use crate::engine::plan::LazyStack;
use crate::engine::plan::model::{StackContext, StackOutputs};
use crate::identity::IdentityRegistry;
use crate::inputs::project::{ReadableOutputs, StackId, StackInput, StateAddress};
use crate::language::eval::{Location, Value, ValueEntry};

use super::changes::{OutputChange, OutputChanges, ShapeChange};
use super::failures::{Failures, find_failures};

/// The question to one reader.
#[derive(PartialEq)]
pub(crate) struct Rehearsal {
    pub(crate) states: BTreeMap<StateAddress, NextOutputs>,
    /// Whether further stacks read the outputs of the reader.
    pub(crate) has_readers: bool,
}

/// The outputs of one state after its owner's next apply.
#[derive(PartialEq)]
pub(crate) struct NextOutputs {
    owner: StackId,
    values: BTreeMap<ArcStr, Value>,
    is_complete: bool,
    /// The changes in question, each with the recorded value.
    pub(super) changed: BTreeMap<ArcStr, (OutputChange, Value)>,
}

/// The effect of a changed output on a reader.
#[derive(Clone, PartialEq)]
pub(crate) enum ReadVerdict {
    /// Holds the first argument that starts to fail.
    Fails(Location),
    Unknown,
}

/// By state and output. A harmless change has no entry.
pub(crate) type ReadVerdicts = BTreeMap<(StateAddress, ArcStr), ReadVerdict>;

type OutputName<'a> = (&'a StateAddress, &'a ArcStr);

impl NextOutputs {
    /// Only the outputs in `names` change. The failures of others would hide theirs.
    pub(crate) fn new(
        owner: &StackInput,
        outputs: &StackOutputs,
        changes: &OutputChanges,
        names: &BTreeSet<&ArcStr>,
    ) -> Self {
        let recorded = |name: &str| {
            let state = &owner.state.as_ref()?.file;
            let shapes = match &changes.lasting {
                Some(lasting) if !changes.changed.contains_key(name) => lasting,
                _ => &state.output_shapes,
            };
            Some(shapes.get(name)?.to_value(&state.rows, true))
        };
        let (mut values, mut changed) = (BTreeMap::new(), BTreeMap::new());
        for name in outputs.actions.keys() {
            let old = recorded(name).unwrap_or_else(Value::unknown);
            let new = changes.planned.get(name).cloned();
            let value = match changes.changed.get(name) {
                Some(change) if names.contains(name) => {
                    changed.insert(name.clone(), (*change, old));
                    change.shape.and(new)
                }
                // The mocks of Terragrunt replace a state without any output.
                Some(_) if outputs.planned().next().is_none() => None,
                Some(_) => Some(old),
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
}

impl LazyStack {
    pub(crate) fn rehearse(
        &self,
        rehearsal: Rehearsal,
        registry: &IdentityRegistry,
    ) -> ReadVerdicts {
        if let Some((last, verdicts)) = self.last_rehearsal.lock().as_deref()
            && *last == rehearsal
        {
            return verdicts.clone();
        }
        let verdicts = rehearsal.find_verdicts(self, registry);
        *self.last_rehearsal.lock() = Some(Box::new((rehearsal, verdicts.clone())));
        verdicts
    }
}

impl Rehearsal {
    fn find_verdicts(&self, reader: &StackInput, registry: &IdentityRegistry) -> ReadVerdicts {
        let run = |is_changed: &dyn Fn(OutputName) -> bool| self.run(reader, registry, is_changed);
        let mut after = run(&|_| true);
        if !after.expressions.is_empty() {
            let before = run(&|_| false);
            after
                .expressions
                .retain(|at, is_certain| !before.has(at, *is_certain));
        }
        let count: usize = self.states.values().map(|it| it.changed.len()).sum();
        let mut verdicts = ReadVerdicts::new();
        for (state, outputs) in &self.states {
            for (name, (change, _)) in &outputs.changed {
                let mut blamed = Vec::from_iter(&after.expressions);
                if count > 1 && !blamed.is_empty() {
                    // `[x, y]` fails for each change alone, and `try(x, y)` only for both.
                    let (alone, others) = (
                        run(&|it| it == (state, name)),
                        run(&|it| it != (state, name)),
                    );
                    blamed.retain(|&(at, &is_certain)| {
                        alone.has(at, is_certain) || !others.has(at, is_certain)
                    });
                }
                let verdict = match blamed.iter().find(|(_, is_certain)| **is_certain) {
                    Some(((argument, _), _)) if !change.needs_default => {
                        ReadVerdict::Fails(argument.clone())
                    }
                    // The shape may be the old one, and a gap would then never end.
                    _ if change.shape == Some(ShapeChange::Unrecorded) => continue,
                    _ if !blamed.is_empty() || after.has_lost(state, name) => ReadVerdict::Unknown,
                    _ => continue,
                };
                verdicts.insert((state.clone(), name.clone()), verdict);
            }
        }
        verdicts
    }

    fn run(
        &self,
        reader: &StackInput,
        registry: &IdentityRegistry,
        is_changed: &dyn Fn(OutputName) -> bool,
    ) -> Failures {
        let mut reader = reader.clone();
        for (state, outputs) in &self.states {
            let recorded = outputs
                .changed
                .iter()
                .map(|(name, (_, value))| (name, value));
            let entries = outputs
                .values
                .iter()
                .chain(recorded.filter(|it| !is_changed((state, it.0))));
            let entries = entries
                .map(|(name, value)| ValueEntry::new(name, value.clone()))
                .collect();
            let object = if outputs.is_complete {
                Value::object(entries)
            } else {
                Value::partial(entries, true)
            };
            reader.readable_states.replace_outputs(
                state,
                outputs.owner,
                ReadableOutputs::Planned(object),
            );
        }
        find_failures(
            &StackContext::without_observed_types(reader),
            self,
            registry,
        )
    }
}
