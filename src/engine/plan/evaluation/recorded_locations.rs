//! Takes the unknown parts of a remote state's address from the last apply of its data source.

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{ResourceType, RowAttributes};
use gantrycd_inputs::project::DEFAULT_WORKSPACE;
use gantrycd_language::eval::{TextPattern, Value, ValueEntry};

use super::output_sources::{StateLocation, config_pattern};
use super::{BlockInstance, Evaluation};

/// `None` if the address stays unknown, or if the known parts of an argument show an edit.
pub(super) fn complete_from_state(
    evaluation: &Evaluation,
    data: &BlockInstance,
    location: &StateLocation,
) -> Option<StateLocation> {
    let address = evaluation.instance_address(data)?;
    let mut rows = evaluation.stack.records().map(|record| &record.row);
    let recorded = &rows.find(|row| row.address == address)?.attributes;
    let config = read_recorded_config(recorded, &address.resource_type);
    // An older release has stored the state.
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
        // A sensitive text is stored as a placeholder, and an unset one not at all.
        let name = match recorded.text("workspace") {
            Some(_) => OverlapType::recorded_reference(recorded, "workspace")?,
            None => DEFAULT_WORKSPACE,
        };
        completed.workspace = confirm(
            Value::text(name),
            evaluation.argument_pattern(data, "workspace"),
        )?;
    }
    let mut entries = Vec::new();
    if !location.config.is_known() {
        entries.extend(completed.config.entries().iter().cloned());
    }
    for entry in location.config.entries() {
        let value = match completed.config.entry_value(&entry.key) {
            Some(old) if !entry.value.is_wholly_known() => {
                confirm(old.clone(), config_pattern(evaluation, data, &entry.key))?
            }
            _ => entry.value.clone(),
        };
        entries.push(ValueEntry::new(&entry.key, value));
    }
    completed.config = Value::object(entries);
    completed.locate(evaluation.stack).ok()?;
    Some(completed)
}

/// A recorded value, unless the known parts of its expression exclude it.
fn confirm(recorded: Value, pattern: Option<TextPattern>) -> Option<Value> {
    match (recorded.as_text(), pattern) {
        (Some(text), Some(pattern)) if !pattern.may_match(text) => None,
        _ => Some(recorded),
    }
}

/// The entries of `config`. `tfe_outputs` has them as arguments.
fn read_recorded_config(recorded: &RowAttributes, data_type: &str) -> Vec<ValueEntry> {
    let (mut config, mut workspaces) = (Vec::new(), Vec::new());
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
