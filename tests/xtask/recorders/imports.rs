//! Records what happens when the real provider imports an object of each AWS type that the moto
//! emulator supports.
//!
//! The resources are split into *batches*, each with its own emulated account. Stack `a` creates a
//! batch's objects, and stack `b` imports them into identical resource blocks. This file uses plain
//! `import` blocks for that, whereas `finished_moves` runs `gantrycd-ls finish-move`.

mod batch;
mod comparison;
mod effects;
pub mod finished_moves;
mod ids;
mod schema;

use std::collections::BTreeSet;

use gantrycd_support::terraform;

use self::batch::AppliedBatch;
use crate::tools::provider::imports::effects::{Effects, RECORDING as EFFECTS_RECORDING};
use crate::tools::provider::imports::ids::{Imports, RECORDING as IDS_RECORDING};
use crate::tools::provider::{items, text};

/// Writes two recordings: the import IDs that the provider accepted, and whether each argument
/// survived the import or would make the next apply replace the object or overwrite a secret.
pub fn record_the_imports() {
    let (mut imports, mut effects) = (Imports::new(), Effects::default());
    for (batch_imports, batch_effects) in batch::apply_each(import_batch) {
        imports.extend(batch_imports);
        effects.merge(batch_effects);
    }
    terraform::write_recorded(IDS_RECORDING, &imports);
    terraform::write_recorded(EFFECTS_RECORDING, &effects);
}

/// Plans the import of a batch into `b`, and returns the import IDs that the provider accepted and
/// the effects on each argument. Panics if any import is missing from the plan.
fn import_batch(batch: &AppliedBatch) -> (Imports, Effects) {
    let imports = ids::write_imports(batch);
    let plan = batch.plan("b");
    let mut not_imported = BTreeSet::from_iter(imports.keys().map(String::as_str));
    for resource in items(&plan["resource_changes"]) {
        if resource["change"]["importing"].is_object() {
            not_imported.remove(text(&resource["address"]));
        }
    }
    assert!(not_imported.is_empty(), "{}: {not_imported:#?}", batch.name);
    // Batches can use the same address, so the recording's keys include the batch name.
    let imports = imports
        .into_iter()
        .map(|(address, import)| (format!("{} {address}", batch.name), import));
    (imports.collect(), Effects::from_plan(batch, &plan))
}
