//! Reads the outputs of a plan: `output_changes`, and the types in `planned_values`.

use std::collections::BTreeMap;

use arcstr::ArcStr;
use serde::Deserialize;

use super::{PlanFileError, ResourceAction};
use crate::state::RecordedRow;
use crate::state::json_stream::{JsonStream, StreamError};
use crate::state::outputs::{OutputShapes, PlannedShape, RawValue};

#[derive(Default)]
pub(super) struct OutputReader {
    changes: BTreeMap<ArcStr, OutputEntry>,
    /// `planned_values.outputs`. Only a wholly known value has a type.
    planned: RawValue,
}

#[derive(Deserialize)]
struct OutputEntry {
    actions: Vec<String>,
    #[serde(default)]
    before: RawValue,
    #[serde(default)]
    after: RawValue,
    #[serde(default)]
    after_unknown: RawValue,
    #[serde(default)]
    before_sensitive: RawValue,
    #[serde(default)]
    after_sensitive: RawValue,
}

impl OutputEntry {
    fn action(&self) -> Option<ResourceAction> {
        let becomes_null = self.before.is_set()
            && !self.after.is_set()
            && self.after_unknown != RawValue::Bool(true);
        match ResourceAction::parse(&self.actions)? {
            // A state has no null outputs.
            ResourceAction::Update if becomes_null => Some(ResourceAction::Delete),
            action => Some(action),
        }
    }

    /// Plans before Terraform 0.15 have no marks, so each of their outputs may be sensitive.
    fn is_visible(&self) -> bool {
        [&self.before_sensitive, &self.after_sensitive]
            .iter()
            .all(|mark| **mark == RawValue::Bool(false))
    }

    fn is_unchanged(&self) -> bool {
        self.action() == Some(ResourceAction::Keep)
    }
}

impl OutputReader {
    pub(super) fn read_changes(&mut self, json: &mut JsonStream) -> Result<(), StreamError> {
        self.changes = json.parse::<Option<_>>()?.unwrap_or_default();
        Ok(())
    }

    pub(super) fn read_planned_values(&mut self, json: &mut JsonStream) -> Result<(), StreamError> {
        if json.peek()? != Some(b'{') {
            return json.skip();
        }
        json.for_each_key(|json, key| match key {
            b"outputs" => json.parse().map(|outputs| self.planned = outputs),
            _ => json.skip(),
        })
    }

    pub(super) fn actions(
        &self,
    ) -> impl Iterator<Item = Result<(ArcStr, ResourceAction), PlanFileError>> {
        self.changes.iter().map(|(name, entry)| {
            let unknown = || PlanFileError::UnknownAction(format!("output {name:?}"));
            Ok((name.clone(), entry.action().ok_or_else(unknown)?))
        })
    }

    /// The shapes before the apply. The plan has their type only if they stay the same.
    pub(super) fn recorded_shapes(&self, rows: &[RecordedRow]) -> OutputShapes {
        let no_type = RawValue::Unknown;
        let entries = self.changes.iter();
        let recorded = entries.filter(|(_, entry)| entry.is_visible() && entry.before.is_set());
        let outputs = recorded.map(|(name, entry)| {
            let ty = entry.is_unchanged().then(|| self.planned_type(name));
            (name, &entry.before, ty.unwrap_or(&no_type))
        });
        OutputShapes::new(outputs, rows)
    }

    /// The shapes of the outputs that the apply changes.
    pub(super) fn changed_shapes(&self) -> BTreeMap<ArcStr, PlannedShape> {
        let changed = self.changes.iter().filter(|(_, it)| !it.is_unchanged());
        let shapes = changed.map(|(name, entry)| {
            let shape = if entry.is_visible() {
                (entry.after).to_planned_shape(self.planned_type(name), &entry.after_unknown)
            } else {
                PlannedShape::Unknown
            };
            (name.clone(), shape)
        });
        shapes.collect()
    }

    fn planned_type(&self, name: &str) -> &RawValue {
        self.planned.member(name).member("type")
    }
}
