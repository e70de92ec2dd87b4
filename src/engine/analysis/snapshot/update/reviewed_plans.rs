//! Keeps the plans of the last review, so that a key press does not plan the older revision again.
//!
//! A review compares the user's files with a base such as `origin/main`, which stays the same while
//! the user types.

use std::sync::Arc;

use gantrycd_claims::StackFacts;
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// The kept plans of each stack. All copies of an analyzer share them.
#[derive(Clone, Default)]
pub(super) struct ReviewedPlans(Arc<Mutex<FxHashMap<StackId, Vec<ReviewedPlan>>>>);

#[derive(Clone)]
pub(super) struct ReviewedPlan {
    pub stack: Arc<LazyStack>,
    pub facts: Arc<StackFacts>,
    /// Whether the latest review has needed it.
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

    /// Keeps only this plan of its stack, because each key press would add one.
    pub(super) fn replace(&self, stack: &Arc<LazyStack>, facts: &Arc<StackFacts>) {
        self.0.lock().remove(&stack.id);
        self.insert(stack, facts);
    }

    /// The plan that these inputs would give.
    pub(super) fn find(&self, input: &StackInput) -> Option<ReviewedPlan> {
        // The comparison reads the disk, so it must not hold the lock.
        let mut plans = self.0.lock().remove(&input.id)?;
        let found = plans.iter_mut().find_map(|plan| {
            (plan.stack, plan.is_used) = (reuse_plan(&plan.stack, input)?, true);
            Some(plan.clone())
        });
        self.0.lock().entry(input.id).or_default().extend(plans);
        found
    }
}

/// Gives a planned stack other inputs, if these give the same plan. `input` has all readable
/// states.
pub(super) fn reuse_plan(stack: &LazyStack, input: &StackInput) -> Option<Arc<LazyStack>> {
    let mut input = input.clone();
    input.readable_states = input.readable_states.select(&stack.outline.read_states);
    let mut read_paths = stack.read_log.stamps().into_keys();
    let fits = stack.has_same_content(&input)
        && read_paths.all(|path| stack.overlay.agrees_with(&input.overlay, &path))
        && stack.file_dependencies_unchanged();
    fits.then(|| stack.with_input(input))
}
