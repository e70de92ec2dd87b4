//! Parts that all JSON documents share. Their keys and values are stable.
//!
//! Paths are relative to the workspace root. Lines and characters count from 0, characters in UTF-16
//! units.

use std::time::UNIX_EPOCH;

use serde_json::{Value, json};

use crate::analysis::Snapshot;
use crate::claims::{RowOrStack, StackDependency};
use crate::eval::Location;
use crate::project::StackState;
use crate::state::{identity_json, merge_objects};
use crate::text::{Encoding, Source, Span};

/// The version of the output format.
pub const FORMAT_VERSION: u32 = 1;

/// A path and a range. The range of a state is its start.
pub fn location_json(snapshot: &Snapshot, location: &Location) -> Value {
    let location = &snapshot.written_location(location.clone());
    json!({
        "path": snapshot.relative(&location.path),
        "range": range_json(snapshot.source(&location.path), location.span),
    })
}

/// The range of a span. Without a text, it is the start of the file.
pub fn range_json(source: Option<&Source>, span: Span) -> Value {
    let at = |offset| {
        let position = source.map(|it| it.position(offset, Encoding::Utf16));
        let position = position.unwrap_or_default();
        json!({ "line": position.line, "character": position.character })
    };
    json!({ "start": at(span.start), "end": at(span.end) })
}

/// The name of a row. The address of a whole stack is null.
pub fn row_name_json(snapshot: &Snapshot, row: impl Into<RowOrStack>) -> Value {
    let row = row.into();
    let address = row.row().map(|row| snapshot.address(row).to_string());
    json!({ "stack": snapshot.stacks[row.stack].name, "address": address })
}

/// The kind of a dependency, and the identity and type of its object. A state has neither.
pub fn dependency_object_json(snapshot: &Snapshot, dependency: &StackDependency) -> Value {
    let resource_type = dependency
        .owner
        .row()
        .map(|row| &*snapshot.address(row).resource_type);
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

/// The state of a stack. The member `time_key` is when its file was last written.
pub fn timed_state_json(snapshot: &Snapshot, state: &StackState, time_key: &str) -> Value {
    let modified = state.modified;
    let since_epoch = modified.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let time = json!({ time_key: since_epoch.map(|it| it.as_secs()) });
    merge_objects([state_json(snapshot, state), time])
}

/// Formats a JSON document.
pub fn format_json(document: &Value) -> String {
    format!("{document:#}\n")
}
