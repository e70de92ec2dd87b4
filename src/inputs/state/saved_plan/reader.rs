//! Walks through the top level of a plan, and recognises the files that are no plan.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use chrono::DateTime;
use gantrycd_base::files;
use gantrycd_identity::Address;
use rayon::Scope;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::Deserialize;

use super::batches::BatchQueue;
use super::changes::{self, ResourceAction, ResourceChange};
use super::outputs::OutputReader;
use super::prior_state::PriorStateReader;
use super::{ArgumentFilter, PlanFileError, ProviderKeys, SavedPlan};
use crate::state::json_stream::JsonStream;
use crate::state::{RecordedRow, State, StateFormat};

/// The parts of a plan that were read so far.
struct PlanReader {
    has_version: bool,
    /// Whether the file has a key that only plans have.
    is_plan: bool,
    /// Whether the file has a key that neither plans nor states need.
    has_other_keys: bool,
    made_at: Option<SystemTime>,
    prior_state: PriorStateReader,
    changes: BatchQueue<Result<Vec<ResourceChange>, PlanFileError>>,
    vanished: FxHashSet<Address>,
    outputs: OutputReader,
    variables: BTreeMap<String, VariableEntry>,
    provider_keys: ProviderKeys,
}

#[derive(Deserialize)]
struct VariableEntry {
    /// `None` for null, and for an ephemeral variable.
    value: Option<serde_json::Value>,
}

pub(super) fn read_document(
    json: &mut JsonStream,
    is_needed: ArgumentFilter,
) -> Result<(State, SavedPlan), PlanFileError> {
    let mut reader = PlanReader {
        has_version: false,
        is_plan: false,
        has_other_keys: false,
        made_at: None,
        prior_state: PriorStateReader::new(),
        changes: BatchQueue::new(move |batch| changes::parse_batch(batch, is_needed)),
        vanished: FxHashSet::default(),
        outputs: OutputReader::default(),
        variables: BTreeMap::new(),
        provider_keys: ProviderKeys::default(),
    };
    rayon::in_place_scope(|scope| {
        json.for_each_key(|json, key| reader.read_value(json, key, scope))
    })?;
    match (reader.has_version, reader.is_plan) {
        (true, true) => {
            files::check_lines_after(json.rest())?;
            reader.finish()
        }
        // For an empty state, `show -json` prints only the version.
        (true, false) if !reader.has_other_keys => Err(PlanFileError::State),
        _ => Err(PlanFileError::NotAPlan),
    }
}

impl PlanReader {
    fn read_value(
        &mut self,
        json: &mut JsonStream,
        key: &[u8],
        scope: &Scope,
    ) -> Result<(), PlanFileError> {
        self.is_plan |= matches!(key, b"planned_values" | b"resource_changes");
        match key {
            b"format_version" => {
                check_version(&json.parse::<String>()?)?;
                self.has_version = true;
            }
            b"errored" => {
                if json.parse()? {
                    return Err(PlanFileError::Errored);
                }
            }
            b"timestamp" => {
                let value: serde_json::Value = json.parse()?;
                let time = value.as_str().map(DateTime::parse_from_rfc3339);
                self.made_at = time.and_then(Result::ok).map(SystemTime::from);
            }
            b"resource_changes" => json.for_each_element(|json| {
                let offset = json.offset();
                if let Some(text) = changes::skip_unless(json, changes::has_effect)? {
                    self.changes.push(scope, offset, text);
                }
                Ok(())
            })?,
            b"resource_drift" => json.for_each_element(|json| {
                self.vanished.extend(changes::read_vanished(json)?);
                Ok(())
            })?,
            b"prior_state" => self.prior_state.read(json, scope)?,
            b"output_changes" => self.outputs.read_changes(json)?,
            b"planned_values" => self.outputs.read_planned_values(json)?,
            b"variables" => self.variables = json.parse::<Option<_>>()?.unwrap_or_default(),
            b"configuration" => self.provider_keys = ProviderKeys::read(json)?,
            b"@level" | b"@message" => return Err(PlanFileError::Log),
            b"encrypted_data" => return Err(PlanFileError::Encrypted),
            b"values" | b"resources" => return Err(PlanFileError::State),
            _ => {
                self.has_other_keys |= key != b"terraform_version";
                json.skip()?;
            }
        }
        Ok(())
    }

    fn finish(mut self) -> Result<(State, SavedPlan), PlanFileError> {
        let mut changes = Vec::new();
        for batch in self.changes.finish() {
            changes.extend(batch?);
        }
        let mut sensitive_names = BTreeSet::new();
        for change in &mut changes {
            sensitive_names.extend(change.sensitive_names.drain(..));
        }
        let prior_outputs = std::mem::take(&mut self.prior_state.outputs).into_iter();
        let mut outputs: BTreeMap<_, _> = prior_outputs
            .map(|name| (name, ResourceAction::Keep))
            .collect();
        for entry in self.outputs.actions() {
            let (name, action) = entry?;
            outputs.insert(name, action);
        }
        let mut rows = self.prior_state.finish(&mut sensitive_names)?;
        link_rows(&mut rows, &mut changes);
        let variables = self.variables.into_iter();
        let mut state = State::new(StateFormat::ShowPlan, rows);
        // The outputs of the prior state already follow the new configuration.
        let recorded = outputs
            .iter()
            .filter(|(_, action)| **action != ResourceAction::Create);
        state.outputs = Some(recorded.map(|(name, _)| name.clone()).collect());
        state.output_shapes = self.outputs.recorded_shapes(state.rows.unpack_all());
        let plan = SavedPlan {
            made_at: self.made_at,
            changes,
            vanished: self.vanished,
            outputs,
            changed_outputs: self.outputs.changed_shapes(),
            variables: variables
                .filter_map(|(name, entry)| Some((name.into(), entry.value?)))
                .collect(),
            provider_keys: self.provider_keys,
            sensitive_names,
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

/// Gives each change of a recorded object its row. Removes the rows that the stack does not manage
/// yet, and adds those that the prior state lacks.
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
