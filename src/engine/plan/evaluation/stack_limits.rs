//! Enforces the limits on evaluating one stack, such as its number of instances and the files it
//! may read, and records where they were exceeded.
//!
//! For example, `count = 1000000000` must not freeze the editor. The block's instances become
//! unknown instead, and its location is saved so that it can be reported.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::FileBoundary;
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Span;
use gantrycd_language::eval::{Budget, Location, Value};

use crate::model::ExceededLimits;

use super::{Evaluation, InstanceId};

/// The budget and limit violations shared by all evaluations that plan one stack.
#[derive(Default)]
pub(super) struct StackLimits {
    budget: Budget,
    exceeded: RefCell<ExceededLimits>,
    boundary: OnceCell<FileBoundary>,
    outside_readers: RefCell<BTreeSet<Arc<Path>>>,
}

impl Evaluation<'_> {
    pub(crate) fn budget(&self) -> &Budget {
        &self.limits.budget
    }

    /// Returns and clears the limits exceeded by any of the stack's evaluations.
    pub(crate) fn take_exceeded_limits(&self) -> ExceededLimits {
        // If the budget ran out after the last expression was evaluated, nothing has reported it
        // yet.
        if let Some(limit) = self.budget().take_exceeded() {
            self.report_stack_limit(limit);
        }
        self.limits.exceeded.take()
    }

    /// Records an exceeded limit that can't be attributed to a single expression.
    pub(crate) fn report_stack_limit(&self, limit: Limit) {
        if let Some(location) = self.stack.location() {
            self.report_limit(limit, InstanceId::ROOT, location);
        }
    }

    /// Records that the code at `location` is unknown because it exceeds `limit`. Only the first
    /// location is kept for each limit.
    pub(crate) fn report_limit(&self, limit: Limit, instance: InstanceId, location: Location) {
        if limit == Limit::EvaluationDepth {
            self.count_truncation();
        }
        let mut exceeded = self.limits.exceeded.borrow_mut();
        exceeded.entry(limit).or_insert_with(|| {
            let node = self.module_node(instance);
            let editable = self.tree.editable_location(node, location.clone());
            editable.unwrap_or(location)
        });
    }

    /// If the budget has refused any work since the last report, records the exceeded limit at
    /// `location`.
    pub(crate) fn report_refusal(&self, instance: InstanceId, location: impl FnOnce() -> Location) {
        if let Some(limit) = self.budget().take_exceeded() {
            self.report_limit(limit, instance, location());
        }
    }

    /// Whether file functions may read the file or list the directory at `path`.
    pub(super) fn may_read(&self, path: &Path) -> bool {
        let boundary = (self.limits.boundary).get_or_init(|| self.stack.file_boundary());
        boundary.contains(path, &self.stack.overlay)
    }

    /// Records that a function call in the file `reader` tried to access a disallowed path. The
    /// path itself isn't stored, because it may be derived from a sensitive value.
    pub(super) fn report_outside_read(&self, instance: InstanceId, reader: &Arc<Path>) {
        let location = Location::new(reader, Span::empty_at(0));
        let editable = (self.tree).editable_location(self.module_node(instance), location);
        let reader = editable.map_or_else(|| reader.clone(), |it| it.path);
        self.limits.outside_readers.borrow_mut().insert(reader);
    }

    pub(super) fn take_outside_readers(&self) -> BTreeSet<Arc<Path>> {
        self.limits.outside_readers.take()
    }

    /// Charges a value against the budget and returns it, or returns an unknown value if it doesn't
    /// fit.
    pub(super) fn keep(&self, value: Value) -> Value {
        if self.budget().keep(&value) {
            value
        } else {
            Value::unknown().with_marks(value.marks)
        }
    }

    /// Adds `count` to the stack's instance total. Returns `false` and leaves the total unchanged
    /// if that would exceed the limit.
    pub(crate) fn add_instances(&self, count: usize) -> bool {
        let total = self.instance_count.get().saturating_add(count);
        let fits = self.budget().check(Limit::Instances, total);
        if fits {
            self.instance_count.set(total);
        }
        fits
    }
}
