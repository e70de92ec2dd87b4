//! Tests the provider tables against recorded imports of each AWS resource type that moto supports.
//!
//! The resources and the code that records their imports are in `tests/xtask/recorders/imports`.

pub mod effects;
pub mod finished_moves;
pub mod ids;

use std::collections::BTreeSet;

use crate::tools::provider::aws_types;

/// With `is_run`, returns the types whose import ID template is marked as confirmed by a real
/// import (`"evidence": "run"`). Otherwise, returns the AWS types whose template isn't.
pub fn types_with_evidence(is_run: bool) -> BTreeSet<String> {
    let mut rows = aws_types();
    if is_run {
        let others = include_str!("../../../../src/identity/types_without_objects.json");
        rows.append(&mut serde_json::from_str(others).unwrap());
    }
    rows.retain(|_, row| {
        row["import"]["id"].is_string() && (row["import"]["evidence"] == "run") == is_run
    });
    rows.into_keys().collect()
}

/// Returns the lines of a list file, skipping blank lines and comments.
fn parse_list(list: &str) -> BTreeSet<String> {
    let lines = list.lines();
    let entries = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    entries.map(String::from).collect()
}
