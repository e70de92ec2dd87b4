//! Building blocks shared by the JSON output formats, such as locations, resource names and state
//! metadata. Scripts rely on their keys and values, so these must stay stable.
//!
//! Paths are relative to the workspace root. Lines and characters are zero-based, and characters
//! are counted in UTF-16 code units.

mod streamed;

use std::time::UNIX_EPOCH;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, Position, Source, Span};
use gantrycd_claims::{RowOrStack, StackDependency};
use gantrycd_inputs::project::StackState;
use gantrycd_inputs::state::{identity_json, merge_objects};
use gantrycd_language::eval::Location;
use serde::Serialize;
use serde_json::{Value, json};

pub use streamed::{Document, Field, write_json};

/// The version of the JSON output format.
pub const FORMAT_VERSION: u32 = 1;

/// A file path and a range within it. The fields of this type and its parts are declared
/// alphabetically, to serialize in the same order as the keys of a [`Value`].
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
    /// Converts a location to a relative path and a range. A location in a state file becomes an
    /// empty range at the start of the file.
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

/// Identifies a resource instance by `stack` and `address`. For a whole stack, `address` is null.
pub fn row_name_json(snapshot: &Snapshot, row: impl Into<RowOrStack>) -> Value {
    let row = row.into();
    let address = row.row().map(|row| snapshot.address(row).to_string());
    json!({ "stack": row.stack.name(), "address": address })
}

/// Returns a dependency's kind, along with the identity and resource type of the object it refers
/// to. Both are null for a dependency on a whole state.
pub fn dependency_object_json(snapshot: &Snapshot, dependency: &StackDependency) -> Value {
    // Both ends have the same resource type and at most one is in another repository, so use a
    // local one.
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

/// Describes a stack's state file by its path, format, serial and lineage.
pub fn state_json(snapshot: &Snapshot, state: &StackState) -> Value {
    json!({
        "path": snapshot.relative(&state.path),
        "format": state.file.format.as_str(),
        "serial": state.file.serial,
        "lineage": state.file.lineage,
    })
}

/// Like [`state_json`], but adds `modified`, the file's modification time in seconds since the Unix
/// epoch.
pub fn timed_state_json(snapshot: &Snapshot, state: &StackState) -> Value {
    let modified = state.modified;
    let since_epoch = modified.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let time = json!({ "modified": since_epoch.map(|it| it.as_secs()) });
    merge_objects([state_json(snapshot, state), time])
}

/// Pretty-prints a JSON document with a trailing newline.
pub fn format_json(document: &impl Serialize) -> String {
    serde_json::to_string_pretty(document).expect("all keys are texts") + "\n"
}
