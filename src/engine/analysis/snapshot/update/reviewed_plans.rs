//! Stores the plans (predicted applies) made during the last review, so that the base revision
//! isn't planned again on every keystroke.
//!
//! A review compares the user's files with a base such as `origin/main`, which doesn't change while
//! the user types. A second instance of the same store holds the plans for a branch merged with its
//! base.

use std::sync::Arc;

use gantrycd_claims::StackFacts;
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// The stored plans for each stack, shared by all copies of an analyzer.
#[derive(Clone, Default)]
pub(super) struct ReviewedPlans(Arc<Mutex<FxHashMap<StackId, Vec<ReviewedPlan>>>>);

#[derive(Clone)]
pub(super) struct ReviewedPlan {
    pub stack: Arc<LazyStack>,
    pub facts: Arc<StackFacts>,
    /// Whether the plan was stored or reused since the last call to `drop_unused`.
    is_used: bool,
}

impl ReviewedPlans {
    pub(super) fn drop_unused(&self) {
        for plans in self.0.lock().values_mut() {
            plans.retain_mut(|plan| std::mem::take(&mut plan.is_used));
        }
    }

    pub(super) fn insert(&self, stack: &Arc<LazyStack>, facts: &Arc<StackFacts>) {
        self.0
            .lock()
            .entry(stack.id)
            .or_default()
            .push(ReviewedPlan {
                stack: stack.clone(),
                facts: facts.clone(),
                is_used: true,
            });
    }

    /// Stores a plan and discards the stack's earlier ones, which would otherwise pile up with
    /// every keystroke.
    pub(super) fn replace(&self, stack: &Arc<LazyStack>, facts: &Arc<StackFacts>) {
        self.0.lock().remove(&stack.id);
        self.insert(stack, facts);
    }

    /// Finds a stored plan that matches what planning `input` would produce, and marks it as used.
    pub(super) fn find(&self, input: &StackInput) -> Option<ReviewedPlan> {
        // Take the plans out of the map, because comparing them reads from disk and must not hold
        // the lock.
        let mut plans = self.0.lock().remove(&input.id)?;
        let found = plans.iter_mut().find_map(|plan| {
            (plan.stack, plan.is_used) = (reuse_plan(&plan.stack, input)?, true);
            Some(plan.clone())
        });
        self.0.lock().entry(input.id).or_default().extend(plans);
        found
    }
}

/// Returns a copy of a planned stack with `input` attached, provided that `input` would produce the
/// same plan. `input` must contain all readable states, not just those that the stack reads.
pub(super) fn reuse_plan(stack: &LazyStack, input: &StackInput) -> Option<Arc<LazyStack>> {
    let mut input = input.clone();
    input.readable_states = input.readable_states.select(&stack.outline.read_states);
    let mut read_paths = stack.read_log.stamps().into_keys();
    let fits = stack.has_same_content(&input)
        && read_paths.all(|path| stack.overlay.agrees_with(&input.overlay, &path))
        && stack.file_dependencies_unchanged();
    fits.then(|| stack.with_input(input))
}
