//! Supplies IDs from the stack's own state to an *inspection*, which is an evaluation for display
//! to the user. A hover over `aws_vpc.main.id` therefore shows the same ID that downstream stacks
//! see in this stack's outputs.
//!
//! Predictions must not use these IDs, because the next apply may replace the object.

use std::cell::{OnceCell, RefCell};

use arcstr::ArcStr;
use gantrycd_identity::Address;
use gantrycd_inputs::project::NodeId;
use gantrycd_inputs::state::NAMING_ATTRIBUTES;
use gantrycd_language::eval::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{BlockInstance, Evaluation, InspectedExpression};

#[derive(Default)]
pub(super) struct RecordedIds {
    /// The index in the state of each resource instance that is neither deposed nor has a sensitive
    /// name.
    rows: OnceCell<FxHashMap<Address, usize>>,
    /// The IDs that are only stored with the outputs, keyed by the index of their resource
    /// instance.
    short_ids: OnceCell<FxHashMap<usize, ArcStr>>,
    /// The strings that this inspection has read from the state.
    read: RefCell<FxHashSet<Box<str>>>,
}

impl RecordedIds {
    /// Whether `text` is an ID that was read from the state.
    pub(super) fn is_id(&self, text: &str) -> bool {
        self.read.borrow().contains(text)
    }

    /// Whether `text` equals or contains an ID that was read from the state.
    pub(super) fn is_in(&self, text: &str) -> bool {
        self.is_id(text) || self.read.borrow().iter().any(|id| text.contains(&**id))
    }
}

impl Evaluation<'_> {
    /// Looks up an identifying attribute, such as `id`, in the state. Returns `None` outside an
    /// inspection.
    pub(super) fn recorded_id(&self, resource: &BlockInstance, attribute: &str) -> Option<Value> {
        if !self.is_inspection || !NAMING_ATTRIBUTES.contains(&attribute) {
            return None;
        }
        let state = &self.stack.state.as_ref()?.file;
        let records = self.stack.records().as_slice();
        let rows = self.recorded_ids.rows.get_or_init(|| {
            let rows = records.iter().map(|record| &record.row).enumerate();
            let visible =
                rows.filter(|(_, it)| it.deposed.is_none() && !it.attributes.has_sensitive_name);
            visible.map(|(at, row)| (row.address.clone(), at)).collect()
        });
        let position = *rows.get(&self.instance_address(resource)?)?;
        let text = match (records[position].row.find_id_text(attribute), attribute) {
            (None, "id") => {
                let list = || {
                    state
                        .output_shapes
                        .short_ids()
                        .map(|(at, id)| (at, id.clone()))
                        .collect()
                };
                self.recorded_ids
                    .short_ids
                    .get_or_init(list)
                    .get(&position)?
                    .as_str()
            }
            (text, _) => text.filter(|it| !it.is_empty())?,
        };
        self.recorded_ids.read.borrow_mut().insert(text.into());
        Some(Value::text(text))
    }

    /// Lists the computed attributes of a resource instance that [`Self::recorded_id`] can resolve.
    pub(super) fn list_recorded_ids(&self, resource: &BlockInstance) -> Vec<&'static str> {
        let names = NAMING_ATTRIBUTES.into_iter();
        // A configured argument takes precedence. Looking it up here would wrongly mark its value
        // as read from the state.
        let computed = names.filter(|name| resource.block.attribute(name).is_none());
        computed
            .filter(|name| self.recorded_id(resource, name).is_some())
            .collect()
    }

    /// Fills in the unknown parts of a root module output from the value in the state. This helps
    /// when the value comes from a module that couldn't be read. Other expressions' values are
    /// returned unchanged.
    pub(super) fn complete_output(
        &self,
        node: NodeId,
        inspected: &InspectedExpression,
        value: Value,
    ) -> Value {
        let find_recorded = || {
            let span = inspected.expression.span;
            let block = inspected.file.block_at(span.start);
            let name = block.filter(|it| it.keyword == "output")?.label()?;
            let argument = self
                .tree
                .root_module()
                .outputs
                .get(name)?
                .attribute("value")?;
            let state = &self.stack.state.as_ref()?.file;
            let shape = state.output_shapes.get(name)?;
            (argument.value.span == span).then(|| shape.to_value(&state.rows.temporary(), true))
        };
        let is_needed = node == NodeId::ROOT && !value.is_wholly_known();
        let Some(recorded) = is_needed.then(find_recorded).flatten() else {
            return value;
        };
        let known = value.list_texts();
        let added = recorded
            .list_texts()
            .into_iter()
            .filter(|it| !it.is_empty() && !known.contains(it));
        self.recorded_ids
            .read
            .borrow_mut()
            .extend(added.map(Box::from));
        value.completed_by(&recorded)
    }
}
