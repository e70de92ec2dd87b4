//! Recovers the address of a remote state from what its data source recorded during the last apply,
//! for when the configuration alone isn't enough.
//!
//! ```hcl
//! variable "state_bucket" {} # Only the pipeline sets it.
//!
//! data "terraform_remote_state" "network" {
//!   backend = "s3"
//!   config  = { bucket = var.state_bucket, key = "network.tfstate" }
//! }
//! ```
//!
//! We can't evaluate the bucket here, but this stack's own state records the data source's
//! `config`, which includes it.

use std::collections::BTreeSet;
use std::path::PathBuf;

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{ResourceType, RowAttributes, StateRow};
use gantrycd_inputs::project::{DEFAULT_WORKSPACE, INVENTORY_DIRECTORY, StateAddress};
use gantrycd_inputs::settings::label_directory;
use gantrycd_language::eval::{PartialText, Value, ValueEntry};

use crate::model::{PossibleRead, StackContext, Uncertainty};

use super::output_sources::{OutputSource, StateLocation};
use super::{BlockInstance, Evaluation};

/// Fills in the unknown arguments of `location` from the data source's entry in the state. Returns
/// `None` if the address is still unknown, or if the known parts of an argument contradict the
/// recorded value, which means that it has been edited.
pub(super) fn complete_from_state(
    evaluation: &Evaluation,
    data: &BlockInstance,
    location: &StateLocation,
) -> Option<StateLocation> {
    let address = evaluation.instance_address(data)?;
    let mut rows = evaluation.stack.records().map(|record| &record.row);
    let recorded = &rows.find(|row| row.address == address)?.attributes;
    let config = read_recorded_config(recorded, &address.resource_type);
    // State cached by an older release doesn't include the `config`.
    if config.is_empty() {
        return None;
    }
    let mut completed = StateLocation {
        backend: location.backend.clone(),
        config: Value::object(config),
        workspace: location.workspace.clone(),
    };
    if !location.backend.is_known() {
        completed.backend = Value::text(OverlapType::recorded_reference(recorded, "backend")?);
    }
    if !location.workspace.is_known() {
        completed.workspace = confirm(read_recorded_workspace(recorded)?, &location.workspace)?;
    }
    let mut entries = Vec::new();
    if !location.config.is_known() {
        entries.extend(completed.config.entries().iter().cloned());
    }
    for entry in location.config.entries() {
        let value = match completed.config.entry_value(&entry.key) {
            Some(old) if !entry.value.is_wholly_known() => confirm(old.clone(), &entry.value)?,
            _ => entry.value.clone(),
        };
        entries.push(ValueEntry::new(&entry.key, value));
    }
    completed.config = Value::object(entries);
    completed.locate(evaluation.stack).ok()?;
    Some(completed)
}

/// Lists the remote states read by a stack whose configuration isn't available. Its own state shows
/// which states it reads, but not which outputs it uses.
pub fn find_recorded_reads(stack: &StackContext) -> BTreeSet<PossibleRead> {
    let records = stack
        .records()
        .filter(|record| !record.is_ignored_by_comment());
    let states = records.filter_map(|record| find_recorded_state(stack, &record.row));
    let reads = states.map(|state| PossibleRead {
        uncertainty: Some(Uncertainty::NoConfiguration),
        ..PossibleRead::escaping(state.into())
    });
    reads.collect()
}

fn find_recorded_state(stack: &StackContext, row: &StateRow) -> Option<StateAddress> {
    let data_type = &row.address.resource_type;
    let recorded = &row.attributes;
    let backend = match OutputSource::from_type(data_type)? {
        OutputSource::RemoteState => OverlapType::recorded_reference(recorded, "backend")?,
        OutputSource::TfeOutputs => "remote",
    };
    let location = StateLocation {
        backend: Value::text(backend),
        config: Value::object(read_recorded_config(recorded, data_type)),
        workspace: read_recorded_workspace(recorded)?,
    };
    let directory = find_stored_directory(stack);
    let mut state = location
        .locate_from(directory.as_deref().unwrap_or(&stack.directory))
        .ok()?;
    // The backend's endpoint isn't cached, because it may contain credentials, so match any server.
    if let StateAddress::Remote(values) = &mut state
        && let [_, server, ..] = &mut **values
    {
        *server = PartialText::unknown().to_glob().into();
    }
    Some(state)
}

/// Finds the stack's directory in the checkout that contains its cached state. Local state paths
/// are relative to that directory.
fn find_stored_directory(stack: &StackContext) -> Option<PathBuf> {
    let state = stack.state.as_ref()?;
    let root = state
        .path
        .ancestors()
        .find(|root| state.path.starts_with(root.join(INVENTORY_DIRECTORY)))?;
    Some(root.join(label_directory(state.file.name.as_ref()?)))
}

fn read_recorded_workspace(recorded: &RowAttributes) -> Option<Value> {
    // A sensitive workspace is cached as a placeholder, so a missing one really means the default
    // workspace.
    Some(Value::text(match recorded.text("workspace") {
        Some(_) => OverlapType::recorded_reference(recorded, "workspace")?,
        None => DEFAULT_WORKSPACE,
    }))
}

/// Returns the recorded value, unless it contradicts the known parts of the `current` one.
fn confirm(recorded: Value, current: &Value) -> Option<Value> {
    let text = recorded.as_text();
    (text.is_none_or(|it| current.to_partial_text().may_match(it))).then_some(recorded)
}

/// Rebuilds the backend `config` entries from a data source's attributes in the state. For
/// `tfe_outputs`, they are top-level arguments.
fn read_recorded_config(recorded: &RowAttributes, data_type: &str) -> Vec<ValueEntry> {
    let mut config = Vec::new();
    let mut workspaces = Vec::new();
    for path in &ResourceType::find(data_type).state_address {
        let Some(value) = OverlapType::recorded_reference(recorded, path).map(Value::text) else {
            continue;
        };
        let name = path.rsplit('.').next().unwrap_or(path);
        match *path {
            "backend" => {}
            "workspace" if recorded.text("backend").is_some() => {}
            "workspace" => workspaces.push(ValueEntry::new("name", value)),
            _ if path.contains("workspaces.") => workspaces.push(ValueEntry::new(name, value)),
            _ => config.push(ValueEntry::new(name, value)),
        }
    }
    if !workspaces.is_empty() {
        config.push(ValueEntry::new("workspaces", Value::object(workspaces)));
    }
    config
}
