//! The real provider imports an object of each AWS type that moto can serve.
//!
//! Stack `a` creates the objects. Stack `b` has the same blocks, and imports them. `ids` and
//! `effects` write plain `import` blocks for that, and `finished_moves` runs `finish-move`.

mod batch;
mod comparison;
mod effects;
mod finished_moves;
mod ids;
mod schema;

use std::collections::BTreeSet;

use batch::AppliedBatch;
use effects::Effects;
use gantrycd_support::terraform;
use ids::Imports;

use crate::tools::provider::{aws_types, items, text};

#[test]
#[ignore = "takes several minutes"]
fn record_the_imports() {
    let (mut imports, mut effects) = (Imports::new(), Effects::default());
    for (batch_imports, batch_effects) in batch::apply_each(import_batch) {
        imports.extend(batch_imports);
        effects.merge(batch_effects);
    }
    // Two runs are never equal, because AWS chooses random ids.
    if should_regenerate() {
        terraform::write_recorded(ids::RECORDING, &imports);
        terraform::write_recorded(effects::RECORDING, &effects);
    }
}

fn import_batch(batch: &AppliedBatch) -> (Imports, Effects) {
    let imports = ids::write_imports(batch);
    let plan = batch.plan("b");
    let mut failed = BTreeSet::from_iter(imports.keys().map(String::as_str));
    for resource in items(&plan["resource_changes"]) {
        if resource["change"]["importing"].is_object() {
            failed.remove(text(&resource["address"]));
        }
    }
    assert!(failed.is_empty(), "{}: {failed:#?}", batch.name);
    let imports = imports
        .into_iter()
        .map(|(address, import)| (format!("{} {address}", batch.name), import));
    (imports.collect(), Effects::from_plan(batch, &plan))
}

fn should_regenerate() -> bool {
    std::env::var_os("GANTRYCD_REGENERATE").is_some()
}

/// The types with a template that claim a real import, or the AWS types that do not.
fn types_with_evidence(is_run: bool) -> BTreeSet<String> {
    let mut rows = aws_types();
    if is_run {
        let others = include_str!("../../../../../src/identity/types_without_objects.json");
        rows.append(&mut serde_json::from_str(others).unwrap());
    }
    rows.retain(|_, row| {
        row["import"]["id"].is_string() && (row["import"]["evidence"] == "run") == is_run
    });
    rows.into_keys().collect()
}

/// The lines of a list, without its comments.
fn parse_list(list: &str) -> BTreeSet<String> {
    let lines = list.lines();
    let entries = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    entries.map(String::from).collect()
}
