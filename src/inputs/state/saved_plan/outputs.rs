//! Reads what a JSON plan does to the stack's outputs, since removing or restructuring one can
//! break downstream stacks.
//!
//! Actions and values come from `output_changes`, and types from `planned_values`. Values are
//! reduced to *shapes*, which keep their structure but not their content.

use std::collections::BTreeMap;

use arcstr::ArcStr;
use gantrycd_base::text::quote;
use serde::Deserialize;

use super::{PlanFileError, ResourceAction};
use crate::state::RecordedRow;
use crate::state::json::json_object;
use crate::state::outputs::{OutputShapes, PlannedShape, RawValue};

pub(super) struct OutputReader {
    pub changes: BTreeMap<ArcStr, OutputEntry>,
    pub planned: PlannedValues,
}

json_object! {
    pub(super) struct PlannedValues {
        /// The planned outputs. The plan only includes an output's type if its value is fully
        /// known.
        outputs: RawValue = "outputs",
    }
}

#[derive(Deserialize)]
pub(super) struct OutputEntry {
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
            // Terraform doesn't store null outputs in state, so becoming null removes the output.
            ResourceAction::Update if becomes_null => Some(ResourceAction::Delete),
            action => Some(action),
        }
    }

    /// Whether the output is explicitly non-sensitive both before and after the apply. Plans from
    /// before Terraform 0.15 have no such marks, so any of their outputs may be sensitive.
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
    /// Returns the plan's action for each output. The outputs in `prior` default to `Keep` unless
    /// the plan lists a change for them.
    pub(super) fn actions(
        &self,
        prior: Vec<ArcStr>,
    ) -> Result<BTreeMap<ArcStr, ResourceAction>, PlanFileError> {
        let kept = prior.into_iter().map(|name| (name, ResourceAction::Keep));
        let mut actions: BTreeMap<_, _> = kept.into_iter().collect();
        for (name, entry) in &self.changes {
            let unknown =
                || PlanFileError::UnknownAction(format!("output {}", quote(name.escape_debug())));
            actions.insert(name.clone(), entry.action().ok_or_else(unknown)?);
        }
        Ok(actions)
    }

    /// Returns the shapes of the outputs before the apply. The plan only reveals an old value's
    /// type if the output is unchanged.
    pub(super) fn recorded_shapes(&self, rows: &[RecordedRow]) -> OutputShapes {
        let no_type = RawValue::Unknown;
        let recorded = self
            .changes
            .iter()
            .filter(|(_, entry)| entry.is_visible() && entry.before.is_set());
        let outputs = recorded.map(|(name, entry)| {
            let ty = entry.is_unchanged().then(|| self.planned_type(name));
            (name, &entry.before, ty.unwrap_or(&no_type))
        });
        OutputShapes::new(outputs, rows)
    }

    /// Returns the new shapes of the outputs that the apply changes. A sensitive output's shape is
    /// unknown.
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
        self.planned.outputs.member(name).member("type")
    }
}
