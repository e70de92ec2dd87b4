//! Predicts what happens to a downstream stack after the outputs or parameters it reads have
//! changed.
//!
//! A stack's usual plan is based on the values that its upstream stacks currently have. This module
//! plans it again with their next values and reports the difference, such as a table that is
//! replaced because its name comes from a changed output.

use std::collections::BTreeSet;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::cache::Digest;
use gantrycd_claims::RowRef;
use gantrycd_inputs::project::RowId;
use gantrycd_plan::{
    ExceededLimits, GivenValues, LazyStack, NextOutputs, OutputChanges, Stack, find_value_failure,
    replan,
};
use parking_lot::Mutex;

use super::ValueEffect;
use crate::snapshot::Snapshot;

/// How a consumer's plan differs from its usual one when it is given the next values of upstream
/// outputs and parameters.
#[derive(Default)]
pub(super) struct ConsumerPlan {
    /// The failures and removals that only occur with the given values, sorted.
    pub effects: Vec<ValueEffect>,
    /// The consumer's own next outputs, and the names of those that only become known or change
    /// with the given values. `None` if there are no such names.
    pub outputs: Option<(NextOutputs, BTreeSet<ArcStr>)>,
    /// See [`OutputChanges::digest`].
    pub digest: Option<Digest>,
    pub limits: ExceededLimits,
}

type LastPlan = Mutex<Option<(GivenValues, Arc<ConsumerPlan>)>>;

impl ConsumerPlan {
    /// Like [`Self::new`], but reuses the stack's last result if the values are the same, as they
    /// are after most upstream edits.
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
        if let Some(failure) = find_failure(snapshot, stack, given, &mut plan.limits) {
            plan.effects.push(failure);
            return plan;
        }
        let later = replan(stack, given, &snapshot.registry);
        plan.limits.extend(later.exceeded_limits());
        for row in list_additional_removals(snapshot, stack, &later) {
            plan.effects.push(ValueEffect::Removes {
                row: RowRef {
                    stack: stack.id,
                    row,
                },
                cause: later.rows.change(row).list_causes()[0].into(),
            });
        }
        if !given.outputs.is_empty() {
            plan.add_outputs(stack, &later);
        }
        plan
    }

    fn add_outputs(&mut self, usual: &LazyStack, later: &Stack) {
        let changes = OutputChanges::find(later);
        let names = changes.list_outputs_affecting_readers();
        let own = usual.output_changes().list_outputs_affecting_readers();
        let passed_on: BTreeSet<_> = names.difference(&own).map(|name| (*name).clone()).collect();
        self.digest = Some(changes.digest(|_| true));
        self.limits.extend(changes.limits.clone());
        if !passed_on.is_empty() {
            let outputs = NextOutputs::new(later, &changes, &changes.evaluate(later), &names);
            self.outputs = Some((outputs, passed_on));
        }
    }
}

/// Finds an expression that fails with the given parameter values, without planning the stack.
pub(super) fn find_failure(
    snapshot: &Snapshot,
    stack: &LazyStack,
    given: &GivenValues,
    limits: &mut ExceededLimits,
) -> Option<ValueEffect> {
    if given.parameters.is_empty() {
        return None;
    }
    let location = find_value_failure(&given.to_input(stack), limits)?;
    Some(ValueEffect::Fails(
        stack.id,
        snapshot.written_location(location),
    ))
}

/// Lists the resource instances whose objects are removed in the `later` plan but not in the
/// `usual` one.
fn list_additional_removals(snapshot: &Snapshot, usual: &LazyStack, later: &Stack) -> Vec<RowId> {
    let removes = |stack: &Stack, row: RowId| stack.rows.change(row).action.removes_object();
    let recorded = (0..usual.record_count()).map(RowId::new);
    let mut rows: Vec<_> = recorded
        .filter(|row| removes(later, *row) && !removes(usual.force(), *row))
        .collect();
    // `later` is a prediction, so it can differ from a saved plan for unrelated reasons, such as
    // `-target`. Compare it with a prediction as well.
    if usual.plan.is_some() && !rows.is_empty() {
        let predicted = replan(usual, &GivenValues::default(), &snapshot.registry);
        rows.retain(|row| !removes(&predicted, *row));
    }
    rows
}
