//! Parts that all JSON documents share. Their keys and values are stable.
//!
//! Paths are relative to the workspace root. Lines and characters count from 0, characters in UTF-16
//! units.

use std::time::UNIX_EPOCH;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, Position, Source, Span};
use gantrycd_claims::{RowOrStack, StackDependency};
use gantrycd_inputs::project::StackState;
use gantrycd_inputs::state::{identity_json, merge_objects};
use gantrycd_language::eval::Location;
use serde::Serialize;
use serde_json::{Value, json};

/// The version of the output format.
pub const FORMAT_VERSION: u32 = 1;

/// A path and a range. The fields of such types are sorted, like the keys of a [`Value`].
#[derive(Serialize)]
pub struct JsonLocation {
    pub(crate) path: Box<str>,
    pub(crate) range: JsonRange,
}

#[derive(Serialize)]
pub(crate) struct JsonRange {
    end: JsonPosition,
    start: JsonPosition,
}

#[derive(Serialize)]
struct JsonPosition {
    character: u32,
    line: u32,
}

impl JsonLocation {
    /// Converts a location to a relative path and a range. The range of a state is its start.
    pub fn new(snapshot: &Snapshot, location: &Location) -> Self {
        let location = snapshot.written_location(location.clone());
        Self {
            path: snapshot.relative(&location.path),
            range: JsonRange::new(snapshot.positions(&location, Encoding::Utf16)),
        }
    }
}

impl JsonRange {
    fn new(positions: [Position; 2]) -> Self {
        let [start, end] =
            positions.map(|Position { line, character }| JsonPosition { character, line });
        Self { end, start }
    }
}

pub fn location_json(snapshot: &Snapshot, location: &Location) -> Value {
    json!(JsonLocation::new(snapshot, location))
}

pub fn range_json(source: &Source, span: Span) -> Value {
    json!(JsonRange::new(
        [span.start, span.end].map(|at| source.position(at, Encoding::Utf16))
    ))
}

/// The name of a row. The address of a whole stack is null.
pub fn row_name_json(snapshot: &Snapshot, row: impl Into<RowOrStack>) -> Value {
    let row = row.into();
    let address = row.row().map(|row| snapshot.address(row).to_string());
    json!({ "stack": row.stack.name(), "address": address })
}

/// The kind of a dependency, and the identity and type of its object. A state has neither.
pub fn dependency_object_json(snapshot: &Snapshot, dependency: &StackDependency) -> Value {
    // The reader has the type of the owner, and only one of them can be in another repository.
    let rows = dependency.owner.row().zip(dependency.reader.row());
    let row = rows.map(|(owner, reader)| {
        if owner.stack.is_elsewhere() {
            reader
        } else {
            owner
        }
    });
    let resource_type = row.map(|row| &*snapshot.address(row).resource_type);
    let fields = json!({ "kind": dependency.kind(), "type": resource_type });
    merge_objects([fields, identity_json(snapshot.object_of(dependency))])
}

/// The state of a stack.
pub fn state_json(snapshot: &Snapshot, state: &StackState) -> Value {
    json!({
        "path": snapshot.relative(&state.path),
        "format": state.file.format.as_str(),
        "serial": state.file.serial,
        "lineage": state.file.lineage,
    })
}

/// The state of a stack. `modified` is when its file was last written.
pub(crate) fn timed_state_json(snapshot: &Snapshot, state: &StackState) -> Value {
    let modified = state.modified;
    let since_epoch = modified.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let time = json!({ "modified": since_epoch.map(|it| it.as_secs()) });
    merge_objects([state_json(snapshot, state), time])
}

/// Formats a JSON document.
pub fn format_json(document: &impl Serialize) -> String {
    serde_json::to_string_pretty(document).expect("all keys are texts") + "\n"
}
