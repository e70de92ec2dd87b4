//! Compares a consumer's usual plan with the one it has after other stacks change their values.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::cache::Digest;
use gantrycd_claims::RowRef;
use gantrycd_inputs::project::RowId;
use gantrycd_plan::{
    Action, ExceededLimits, GivenValues, LazyStack, NextOutputs, OutputChanges, Stack,
    find_value_failure, replan,
};
use parking_lot::Mutex;

use super::ValueEffect;
use crate::snapshot::Snapshot;

#[derive(Default)]
pub(super) struct ConsumerPlan {
    /// What only the given values cause. Sorted.
    pub effects: Vec<ValueEffect>,
    /// The consumer's own outputs, and the names of those that its usual plan doesn't know.
    pub outputs: Option<(NextOutputs, BTreeSet<ArcStr>)>,
    /// See [`OutputChanges::digest`].
    pub digest: Option<Digest>,
    pub limits: ExceededLimits,
}

type LastPlan = Mutex<Option<(GivenValues, Arc<ConsumerPlan>)>>;

impl ConsumerPlan {
    /// Reuses the last result if possible, because most edits of an owner leave its values alone.
    pub(super) fn find(snapshot: &Snapshot, stack: &LazyStack, given: GivenValues) -> Arc<Self> {
        if given.is_empty() {
            return Arc::default();
        }
        let last = stack.query_cache.get_or_init(LastPlan::default);
        if let Some((known, plan)) = &*last.lock()
            && *known == given
        {
            return plan.clone();
        }
        let plan = Arc::new(Self::new(snapshot, stack, &given));
        *last.lock() = Some((given, plan.clone()));
        plan
    }

    pub(super) fn new(snapshot: &Snapshot, stack: &LazyStack, given: &GivenValues) -> Self {
        let mut plan = Self::default();
        if !given.parameters.is_empty()
            && let Some(location) = find_value_failure(&given.to_input(stack), &mut plan.limits)
        {
            plan.effects.push(ValueEffect::Fails(
                stack.id,
                snapshot.written_location(location),
            ));
            return plan;
        }
        let later = replan(stack, given, &snapshot.registry);
        plan.limits.extend(later.exceeded_limits());
        for row in list_further_removals(snapshot, stack, &later) {
            plan.effects.push(ValueEffect::Removes {
                row: RowRef {
                    stack: stack.id,
                    row,
                },
                is_dropped: later.rows.change(row).action == Action::Destroy,
            });
        }
        if !given.outputs.is_empty() {
            plan.add_outputs(stack, &later);
        }
        plan
    }

    fn add_outputs(&mut self, usual: &LazyStack, later: &Stack) {
        let changes = OutputChanges::find(later);
        let names = changes.list_telling();
        let own = usual.output_changes().list_telling();
        let passed_on: BTreeSet<_> = names.difference(&own).map(|name| (*name).clone()).collect();
        self.digest = Some(changes.digest(|_| true));
        self.limits.extend(changes.limits.clone());
        if !passed_on.is_empty() {
            let outputs = NextOutputs::new(later, &changes, &changes.evaluate(later), &names);
            self.outputs = Some((outputs, passed_on));
        }
    }
}

/// The rows whose object only the second plan of a stack removes.
fn list_further_removals(snapshot: &Snapshot, usual: &LazyStack, later: &Stack) -> Vec<RowId> {
    let removes = |stack: &Stack, row: RowId| stack.rows.change(row).action.removes_object();
    let recorded = (0..usual.record_count()).map(RowId::new);
    let mut rows: Vec<_> = recorded
        .filter(|row| removes(later, *row) && !removes(usual.force(), *row))
        .collect();
    // The second plan is a prediction, which also differs from a real plan with `-target`.
    if usual.plan.is_some() && !rows.is_empty() {
        let predicted = replan(usual, &GivenValues::default(), &snapshot.registry);
        rows.retain(|row| !removes(&predicted, *row));
    }
    rows
}
