//! Evaluates a reader again with the outputs that another stack has after its next apply.

use std::collections::BTreeSet;

use arcstr::ArcStr;
use rustc_hash::FxHashMap;

use crate::engine::plan::model::{Stack, StackContext, overlap_uses_of_row};
use crate::engine::plan::planner::{plan_stack, with_evaluations};
use crate::identity::IdentityRegistry;
use crate::inputs::project::{ReadableOutputs, ReadableStates, RowId, StackInput, StateAddress};
use crate::language::eval::Location;

use super::OutputChanges;

impl OutputChanges {
    /// The reshaped outputs that make each plan of a reader fail, each with the first expression
    /// that fails only after the apply. `state` is the address by which it reads them.
    pub(crate) fn find_broken_reads(
        &self,
        reader: &StackInput,
        state: &StateAddress,
        registry: &IdentityRegistry,
    ) -> Vec<(ArcStr, Location)> {
        let find_failures = |outputs| {
            let mut reader = reader.clone();
            reader.readable_states.replace_outputs(state, outputs);
            find_failures(&StackContext::new(reader, None), registry)
        };
        let planned = |hidden| ReadableOutputs::Planned(self.planned_outputs(hidden));
        let mut failures = find_failures(planned(None));
        if !failures.is_empty() {
            failures = &failures - &find_failures(ReadableOutputs::Recorded);
        }
        // An output is to blame for a failure that needs its shape.
        let names = self.reshaped.keys().filter(|_| !failures.is_empty());
        let broken = names.filter_map(|name| {
            let others = find_failures(planned(Some(name.as_str())));
            Some((name.clone(), failures.difference(&others).next()?.clone()))
        });
        broken.collect()
    }
}

fn find_failures(stack: &StackContext, registry: &IdentityRegistry) -> BTreeSet<Location> {
    let failures = with_evaluations(stack, registry, |evaluations| {
        if evaluations.have_defaults() && evaluations.accepts(false) {
            evaluations.with_defaults.find_failures()
        } else {
            evaluations.without_defaults.find_failures()
        }
    });
    failures.unwrap_or_default()
}

impl Stack {
    /// The rows that would lose a planned id, key or removal if the stack knew only `states`.
    pub(crate) fn find_rows_that_need_outputs(
        &self,
        states: ReadableStates,
        registry: &IdentityRegistry,
    ) -> BTreeSet<RowId> {
        let mut input = self.input.clone();
        input.readable_states = states;
        let other = plan_stack(input, registry, None);
        let new_rows = other.rows.iter_enumerated().skip(self.record_count());
        let new_rows = FxHashMap::from_iter(new_rows.map(|(id, row)| (&row.address, id)));
        let needs_outputs = |id: &RowId| {
            let same_row = match self.record(*id) {
                Some(_) => Some(id),
                None => new_rows.get(self.address(*id)),
            };
            same_row.is_none_or(|same| !has_results_of((&other, *same), (self, *id)))
        };
        self.rows.indices().filter(needs_outputs).collect()
    }
}

/// Whether a row has all results of the `wanted` row that can conflict with another stack.
fn has_results_of((stack, id): (&Stack, RowId), (wanted, wanted_id): (&Stack, RowId)) -> bool {
    let (row, wanted_row) = (&stack.rows[id], &wanted.rows[wanted_id]);
    let uses = overlap_uses_of_row(&stack.overlap_uses, id);
    let mut wanted_uses = overlap_uses_of_row(&wanted.overlap_uses, wanted_id).iter();
    let has_uses = wanted_uses.all(|wanted| {
        uses.iter().any(|used| {
            (used.key, used.entries()) == (wanted.key, wanted.entries())
                && (used.is_removal() || !wanted.is_removal())
        })
    });
    has_uses
        && (row.has_certain_lookup() || !wanted_row.has_certain_lookup())
        && (row.change.action.removes_object() || !wanted_row.change.action.removes_object())
        && (wanted_row.planned_claim()).is_none_or(|it| row.planned_claim() == Some(it))
        && (wanted_row.planned_lookup()).is_none_or(|it| row.planned_lookup() == Some(it))
}
