//! Gives an inspection the ids that the stack's own state records. So a hover over
//! `aws_vpc.main.id` shows the same id that the readers of the stack's outputs see.
//!
//! No prediction may use these ids, because the next apply can replace the object.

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
    /// The positions of the rows in the state.
    rows: OnceCell<FxHashMap<Address, usize>>,
    /// The ids that only the outputs have, by the position of their row.
    short_ids: OnceCell<FxHashMap<usize, ArcStr>>,
    /// The texts that the inspection has taken from the state.
    read: RefCell<FxHashSet<Box<str>>>,
}

impl RecordedIds {
    /// Whether a text is a recorded id.
    pub(super) fn is_id(&self, text: &str) -> bool {
        self.read.borrow().contains(text)
    }

    /// Whether a text is a recorded id, or was built from one.
    pub(super) fn is_in(&self, text: &str) -> bool {
        self.is_id(text) || self.read.borrow().iter().any(|id| text.contains(&**id))
    }
}

impl Evaluation<'_> {
    /// The recorded value of an attribute that names the object. `None` outside of an inspection.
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

    /// The attributes of an instance that [`Self::recorded_id`] knows.
    pub(super) fn list_recorded_ids(&self, resource: &BlockInstance) -> Vec<&'static str> {
        let names = NAMING_ATTRIBUTES.into_iter();
        // The argument wins, and its text must not count as recorded.
        let computed = names.filter(|name| resource.block.attribute(name).is_none());
        computed
            .filter(|name| self.recorded_id(resource, name).is_some())
            .collect()
    }

    /// Completes the value of a root module's output with the recorded one. Its module may be
    /// unread.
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
