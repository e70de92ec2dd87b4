//! Applies the limits to one stack, and records where it exceeds them.

use std::cell::RefCell;

use crate::base::limits::Limit;
use crate::engine::plan::model::ExceededLimits;
use crate::language::eval::{Budget, Location, Value};

use super::{Evaluation, InstanceId};

/// Shared by the evaluations that plan one stack.
#[derive(Default)]
pub(super) struct StackLimits {
    budget: Budget,
    exceeded: RefCell<ExceededLimits>,
}

impl Evaluation<'_> {
    pub(in crate::engine::plan) fn budget(&self) -> &Budget {
        &self.limits.budget
    }

    /// The limits that the evaluations of the stack have exceeded.
    pub(super) fn take_exceeded_limits(&self) -> ExceededLimits {
        self.limits.exceeded.take()
    }

    /// Records that a limit makes the code at a location in a module instance unknown.
    pub(in crate::engine::plan) fn report_limit(
        &self,
        limit: Limit,
        instance: InstanceId,
        location: Location,
    ) {
        if limit == Limit::EvaluationDepth {
            self.count_cut();
        }
        let mut exceeded = self.limits.exceeded.borrow_mut();
        exceeded.entry(limit).or_insert_with(|| {
            let node = self.module_node(instance);
            let editable = self.tree.editable_location(node, location.clone());
            editable.unwrap_or(location)
        });
    }

    /// Reports the limit that caused the budget's last refusal, if there was one.
    pub(in crate::engine::plan) fn report_refusal(
        &self,
        instance: InstanceId,
        location: impl FnOnce() -> Location,
    ) {
        if let Some(limit) = self.budget().take_exceeded() {
            self.report_limit(limit, instance, location());
        }
    }

    /// Returns the value if it fits within the limits, and otherwise an unknown value.
    pub(super) fn keep(&self, value: Value) -> Value {
        if self.budget().keep(&value) {
            value
        } else {
            Value::unknown().with_marks(value.marks)
        }
    }

    /// Counts new instances. Returns false if the stack would have too many.
    pub(in crate::engine::plan) fn add_instances(&self, count: usize) -> bool {
        let total = self.instance_count.get().saturating_add(count);
        let fits = self.budget().check(Limit::Instances, total);
        if fits {
            self.instance_count.set(total);
        }
        fits
    }
}
