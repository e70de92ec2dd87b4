//! Keeps the plans of the last review, so that a key press does not plan the older revision again.

use std::sync::Arc;

use gantrycd_claims::StackFacts;
use gantrycd_inputs::project::{StackId, StackInput};
use gantrycd_inputs::terragrunt::Unit;
use gantrycd_plan::LazyStack;
use parking_lot::Mutex;
use rustc_hash::FxHashMap;

/// All copies of an analyzer share them.
#[derive(Clone, Default)]
pub(super) struct ReviewedPlans(Arc<Mutex<FxHashMap<StackId, Vec<ReviewedPlan>>>>);

#[derive(Clone)]
pub(super) struct ReviewedPlan {
    pub stack: Arc<LazyStack>,
    pub facts: Arc<StackFacts>,
    /// The unit that the stack had in the files on disk.
    current_unit: Option<Arc<Unit>>,
    /// Whether the latest review has needed it.
    is_used: bool,
}

impl ReviewedPlans {
    pub(super) fn start_review(&self) {
        for plans in self.0.lock().values_mut() {
            plans.retain_mut(|plan| std::mem::take(&mut plan.is_used));
        }
    }

    /// `current` is the version of the stack in the files on disk.
    pub(super) fn insert(
        &self,
        stack: &Arc<LazyStack>,
        facts: &Arc<StackFacts>,
        current: Option<&Arc<LazyStack>>,
    ) {
        self.0
            .lock()
            .entry(stack.id)
            .or_default()
            .push(ReviewedPlan {
                stack: stack.clone(),
                facts: facts.clone(),
                current_unit: current.and_then(|it| it.unit.clone()),
                is_used: true,
            });
    }

    /// The plan that these inputs would give. They have all readable states.
    pub(super) fn find(
        &self,
        input: &StackInput,
        current: Option<&Arc<LazyStack>>,
    ) -> Option<ReviewedPlan> {
        // The comparison reads the disk, so it must not hold the lock.
        let mut plans = self.0.lock().remove(&input.id)?;
        let found = plans.iter_mut().find_map(|plan| {
            let mut input = input.clone();
            input.readable_states = input
                .readable_states
                .select(&plan.stack.outline.read_states);
            plan.fits(&input, current).then(|| {
                (plan.stack, plan.is_used) = (plan.stack.with_input(input), true);
                plan.clone()
            })
        });
        self.0.lock().entry(input.id).or_default().extend(plans);
        found
    }
}

impl ReviewedPlan {
    fn fits(&self, input: &StackInput, current: Option<&Arc<LazyStack>>) -> bool {
        let stack = &self.stack;
        // Each review evaluates the older units again. Their files on disk are those of the current ones.
        let has_same_unit = stack.unit == input.unit
            || !input.overlay.is_empty()
                && !stack.overlay.is_empty()
                && self.current_unit.as_ref() == current.and_then(|it| it.unit.as_ref());
        has_same_unit
            && stack.has_same_content(input)
            && stack
                .read_paths()
                .all(|path| stack.overlay.agrees_with(&input.overlay, &path))
            && stack.file_dependencies_unchanged()
    }
}
