//! Compares a stack's backend configuration with the one that its last `init` recorded.
//!
//! The two can differ for two reasons. Either `init` received arguments that aren't in the files,
//! and only its record leads to the right state, or the files have changed since, and the record is
//! outdated.

use std::path::Path;

use gantrycd_inputs::config::BackendConfig;
use gantrycd_inputs::project::recorded_backend;
use serde_json::Value as Json;

use super::direct::IRRELEVANT_ARGUMENTS;

/// Whether `directory` was initialized with exactly this backend.
pub(super) fn is_initialized_with(directory: &Path, backend: &BackendConfig) -> bool {
    let differs = |_: &str, recorded: &Json, written: &Json| !is_same_value(recorded, written);
    compare_with_record(directory, backend, differs) == Some(false)
}

/// Whether the last `init` in `directory` may have led to a different state than `backend` does.
pub(super) fn may_have_other_state(directory: &Path, backend: &BackendConfig) -> bool {
    let differs = |name: &str, recorded: &Json, written: &Json| {
        may_be_override(&backend.kind, name, recorded, written)
    };
    compare_with_record(directory, backend, differs) == Some(true)
}

/// Whether the recorded backend has another type than `backend`, or an argument that `differs`.
/// Returns `None` if no backend was recorded.
fn compare_with_record(
    directory: &Path,
    backend: &BackendConfig,
    differs: impl Fn(&str, &Json, &Json) -> bool,
) -> Option<bool> {
    let record = recorded_backend(directory)?;
    let mut arguments = record["config"].as_object()?.iter();
    let has_other_argument = arguments.any(|(name, value)| match backend.arguments.get(&**name) {
        None => differs(name, value, &Json::Null),
        Some(written) => written.as_ref().is_some_and(|it| differs(name, value, it)),
    });
    Some(record["type"] != *backend.kind || has_other_argument)
}

/// Whether the value that `init` recorded for an argument may have been passed on the command line,
/// and may select another state or other credentials than the `written` one. An argument that
/// `init` didn't have at all was added to the files afterwards.
pub(super) fn may_be_override(kind: &str, name: &str, recorded: &Json, written: &Json) -> bool {
    let is_irrelevant = kind == "s3" && IRRELEVANT_ARGUMENTS.contains(&name);
    !is_irrelevant && !recorded.is_null() && !is_same_value(recorded, written)
}

/// Compares a backend argument with the value that `init` recorded for it. The comparison is loose,
/// because `init` converts values to the schema's types and fills in unset keys with null.
pub(super) fn is_same_value(recorded: &Json, written: &Json) -> bool {
    let text = |value: &Json| {
        value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned)
    };
    match recorded {
        Json::Object(entries) => entries
            .iter()
            .all(|(key, value)| is_same_value(value, &written[key])),
        // Lists never determine the state's location, and `init` reorders sets.
        Json::Array(_) => true,
        _ => text(recorded) == text(written),
    }
}
