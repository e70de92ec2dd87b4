//! Applies the limits to one stack, and records where it exceeds them.
//!
//! For example, `count = 1000000000` must not freeze the editor. The instances of that block become
//! unknown, and its location is kept for the report.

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

/// Shared by the evaluations that plan one stack.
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

    /// The limits that the evaluations of the stack have exceeded.
    pub(crate) fn take_exceeded_limits(&self) -> ExceededLimits {
        // No expression reports a refusal that follows the last one.
        if let Some(limit) = self.budget().take_exceeded() {
            self.report_stack_limit(limit);
        }
        self.limits.exceeded.take()
    }

    /// Records a limit for which no single expression is to blame.
    pub(crate) fn report_stack_limit(&self, limit: Limit) {
        if let Some(location) = self.stack.location() {
            self.report_limit(limit, InstanceId::ROOT, location);
        }
    }

    /// Records that a limit makes the code at a location in a module instance unknown.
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

    /// Reports the limit that caused the budget's last refusal, if there was one.
    pub(crate) fn report_refusal(&self, instance: InstanceId, location: impl FnOnce() -> Location) {
        if let Some(limit) = self.budget().take_exceeded() {
            self.report_limit(limit, instance, location());
        }
    }

    /// Whether a function may read a file, or list a directory.
    pub(super) fn may_read(&self, path: &Path) -> bool {
        let boundary = (self.limits.boundary).get_or_init(|| self.stack.file_boundary());
        boundary.contains(path, &self.stack.overlay)
    }

    /// Records that a function in the file `reader` has asked for a path that it may not read. The
    /// path itself is not kept, because it can come from a sensitive value.
    pub(super) fn report_outside_read(&self, instance: InstanceId, reader: &Arc<Path>) {
        let location = Location::new(reader, Span::empty_at(0));
        let editable = (self.tree).editable_location(self.module_node(instance), location);
        let reader = editable.map_or_else(|| reader.clone(), |it| it.path);
        self.limits.outside_readers.borrow_mut().insert(reader);
    }

    pub(super) fn take_outside_readers(&self) -> BTreeSet<Arc<Path>> {
        self.limits.outside_readers.take()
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
    pub(crate) fn add_instances(&self, count: usize) -> bool {
        let total = self.instance_count.get().saturating_add(count);
        let fits = self.budget().check(Limit::Instances, total);
        if fits {
            self.instance_count.set(total);
        }
        fits
    }
}
