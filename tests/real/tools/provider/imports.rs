//! Tests what gantrycd-ls's built-in tables say about importing each AWS resource type, against
//! recordings of real imports into the AWS emulator moto. For example, a type's *import ID
//! template* says how to build the `id` of an `import` block from a resource's attributes.
//!
//! This file holds the shared helpers. The resources and the code that records their imports are in
//! `tests/xtask/recorders/imports`.

pub mod effects;
pub mod finished_moves;
pub mod ids;

use std::collections::BTreeSet;

use crate::tools::provider::aws_types;

/// Returns the types whose import ID template is, or isn't, marked as confirmed by a real import
/// (`"evidence": "run"`).
pub fn types_with_evidence(is_confirmed: bool) -> BTreeSet<String> {
    let mut types = aws_types();
    if is_confirmed {
        // Types that manage no cloud object have a table of their own. Only AWS types are listed as
        // unconfirmed.
        let others = include_str!("../../../../src/identity/types_without_objects.json");
        types.append(&mut serde_json::from_str(others).unwrap());
    }
    types.retain(|_, entry| {
        entry["import"]["id"].is_string() && (entry["import"]["evidence"] == "run") == is_confirmed
    });
    types.into_keys().collect()
}

/// Returns the lines of a file such as `unconfirmed.txt`, skipping blank lines and comments.
fn parse_list(list: &str) -> BTreeSet<String> {
    let lines = list.lines();
    let entries = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    entries.map(String::from).collect()
}
