//! Tests for the built-in provider tables, and helpers that list the resource types in the
//! generated ones.

mod summary;
mod types_file;

use std::collections::BTreeMap;

use gantrycd_identity::CLOUDS;
use serde::de::IgnoredAny;

/// Returns the resource types in the JSON of a generated table.
pub fn list_types(table: &str) -> impl Iterator<Item = &str> {
    let lines: BTreeMap<&str, IgnoredAny> = serde_json::from_str(table).unwrap();
    lines.into_keys().filter(|key| *key != "version")
}

/// Returns the resource types that have an ID pattern in a cloud's `ids.json`.
pub fn types_with_generated_form() -> impl Iterator<Item = &'static str> {
    CLOUDS.iter().flat_map(|cloud| list_types(cloud.id_forms))
}

/// Returns the resource types that have an entry in a cloud's `imports.json`.
pub fn types_with_import_effects() -> impl Iterator<Item = &'static str> {
    CLOUDS.iter().flat_map(|cloud| list_types(cloud.imports))
}
