//! Parses the top level of a JSON plan, and assembles the prior `State` and the `SavedPlan` from
//! its sections.
//!
//! A first pass looks at the top-level keys to reject failed plans, and files that are easily
//! mistaken for a plan, such as state or the log from `plan -json`. The second pass reads the
//! content.

use std::collections::BTreeMap;
use std::time::SystemTime;

use arcstr::ArcStr;
use gantrycd_base::files;
use gantrycd_identity::Address;
use jiff::Timestamp;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Deserializer;
use serde_json::value::RawValue;

use super::changes::{ResourceAction, ResourceChange, read_change, read_drift_deletion};
use super::configuration::CallEntry;
use super::outputs::{OutputEntry, OutputReader, PlannedValues};
use super::prior_state::{PriorState, StateEntry};
use super::{ArgumentFilter, PlanFileError, SavedPlan};
use crate::state::json::{Field, json_object};
use crate::state::{RecordedRow, State, StateFormat};

pub(super) fn read_document(
    json: &[u8],
    is_needed: ArgumentFilter,
) -> Result<(State, SavedPlan), PlanFileError> {
    let to_error = |error| PlanFileError::from_json(json, &error);
    // Check the keys first, because in another format their values could have different types and
    // cause a confusing error.
    let mut documents = Deserializer::from_slice(json).into_iter::<Field<PlanKeys>>();
    let keys = documents.next().ok_or(PlanFileError::Empty)?;
    keys.map_err(to_error)?.get().unwrap_or_default().check()?;
    let (json, rest) = json.split_at(documents.byte_offset());
    files::check_lines_after(rest)?;
    let document: PlanDocument = serde_json::from_slice(json).map_err(to_error)?;
    document.into_plan(json, is_needed)
}

json_object! {
    /// The top-level keys that distinguish a usable plan from other files.
    struct PlanKeys {
        version: Option<String> = "format_version",
        is_errored: bool = "errored",
        planned_values: Option<IgnoredAny> = "planned_values",
        resource_changes: Option<IgnoredAny> = "resource_changes",
        log: Option<IgnoredAny> = "@level" | "@message",
        encrypted: Option<IgnoredAny> = "encrypted_data",
        state: Option<IgnoredAny> = "values" | "resources",
        _unused: Option<IgnoredAny> = "terraform_version",
        other: Option<IgnoredAny> = _,
    }
}

impl PlanKeys {
    fn check(&self) -> Result<(), PlanFileError> {
        if let Some(version) = &self.version {
            check_version(version)?;
        }
        if self.log.is_some() {
            return Err(PlanFileError::Log);
        }
        if self.encrypted.is_some() {
            return Err(PlanFileError::Encrypted);
        }
        if self.state.is_some() {
            return Err(PlanFileError::State);
        }
        if self.is_errored {
            return Err(PlanFileError::Errored);
        }
        let is_plan = self.planned_values.is_some() || self.resource_changes.is_some();
        match self.version {
            Some(_) if is_plan => Ok(()),
            // For an empty state, `show -json` prints nothing but the version.
            Some(_) if self.other.is_none() => Err(PlanFileError::State),
            _ => Err(PlanFileError::NotAPlan),
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PlanDocument<'a> {
    timestamp: Field<ArcStr>,
    variables: Option<BTreeMap<Box<str>, VariableEntry>>,
    planned_values: Field<PlannedValues>,
    #[serde(borrow)]
    resource_drift: Option<Vec<&'a RawValue>>,
    resource_changes: Option<Vec<&'a RawValue>>,
    output_changes: Option<BTreeMap<ArcStr, OutputEntry>>,
    prior_state: Option<StateEntry<'a>>,
    configuration: Option<CallEntry>,
}

#[derive(Deserialize)]
struct VariableEntry {
    /// The variable's value, or `None` if it is null or the variable is ephemeral.
    value: Option<serde_json::Value>,
}

impl PlanDocument<'_> {
    fn into_plan(
        self,
        json: &[u8],
        is_needed: ArgumentFilter,
    ) -> Result<(State, SavedPlan), PlanFileError> {
        let mut vanished = FxHashSet::default();
        for text in self.resource_drift.unwrap_or_default() {
            vanished.extend(read_drift_deletion(json, text)?);
        }
        let mut changes = Vec::new();
        for text in self.resource_changes.unwrap_or_default() {
            changes.extend(read_change(json, text, is_needed)?);
        }
        let mut prior = PriorState::read(json, self.prior_state)?;
        for change in &mut changes {
            prior
                .sensitive_names
                .extend(change.sensitive_names.drain(..));
        }
        link_rows(&mut prior.rows, &mut changes);

        let output_reader = OutputReader {
            changes: self.output_changes.unwrap_or_default(),
            planned: self.planned_values.get().unwrap_or_default(),
        };
        let outputs = output_reader.actions(prior.outputs)?;
        let mut state = State::new(StateFormat::ShowPlan, prior.rows);
        // The outputs in `prior_state` already reflect the new configuration, so derive the old
        // names from the actions.
        let recorded = outputs
            .iter()
            .filter(|(_, action)| **action != ResourceAction::Create);
        state.outputs = Some(recorded.map(|(name, _)| name.clone()).collect());
        state.output_shapes = output_reader.recorded_shapes(state.rows.unpack_all());

        let made_at = self
            .timestamp
            .get()
            .unwrap_or_default()
            .parse::<Timestamp>();
        let variables = self.variables.into_iter().flatten();
        let plan = SavedPlan {
            made_at: made_at.and_then(SystemTime::try_from).ok(),
            changes,
            vanished,
            outputs,
            changed_outputs: output_reader.changed_shapes(),
            variables: variables
                .filter_map(|(name, entry)| Some((name, entry.value?)))
                .collect(),
            provider_keys: self.configuration.unwrap_or_default().into_keys(),
            sensitive_names: prior.sensitive_names,
        };
        Ok((state, plan))
    }
}

fn check_version(version: &str) -> Result<(), PlanFileError> {
    match version.split('.').next().unwrap_or_default().parse() {
        Ok(0..=1) => Ok(()),
        Ok(major) => Err(PlanFileError::NewFormat(major)),
        Err(_) => Err(PlanFileError::NotAPlan),
    }
}

/// Points each change to an existing object at its row in the prior state.
///
/// Rows for objects that the stack doesn't manage yet, such as pending imports, are removed. If the
/// prior state lacks a row, one is added from the change's `before` object.
fn link_rows(rows: &mut Vec<RecordedRow>, changes: &mut [ResourceChange]) {
    let mut positions = FxHashMap::<Address, Vec<usize>>::default();
    for (position, change) in changes.iter().enumerate() {
        positions
            .entry(change.address.clone())
            .or_default()
            .push(position);
    }
    let mut kept = 0;
    rows.retain(|RecordedRow { row, .. }| {
        for position in positions.get(&row.address).into_iter().flatten() {
            let change = &mut changes[*position];
            if change.deposed == row.deposed {
                if change.recorded().is_none() {
                    return false;
                }
                change.row = Some(kept);
            }
        }
        kept += 1;
        true
    });
    for change in changes.iter_mut().filter(|change| change.row.is_none()) {
        if let Some(before) = change.recorded() {
            rows.push(before.row.clone().into());
            change.row = Some(rows.len() - 1);
        }
    }
}
