//! Finds the text that gives a stack its state address, if that is not in its backend block.
//!
//! An example is the line `key = "prod/app.tfstate"` in a file for `-backend-config`, or in
//! Terragrunt's `remote_state`.

use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::project::{StackInput, locating_arguments};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::Body;

use crate::snapshot::Snapshot;

/// The argument in a Terragrunt file or a backend file whose value `old_address` lacks.
pub fn locate_new_address(
    snapshot: &Snapshot,
    stack: &StackInput,
    old_address: &str,
) -> Option<Location> {
    let backend = stack.backend.as_ref()?;
    let names = locating_arguments(&backend.kind);
    let is_new = |name: &&&str| {
        backend
            .text(name)
            .is_some_and(|text| !old_address.contains(text))
    };
    // A key that only got shorter is still a part of the old address.
    let name = names.iter().find(is_new).or(names.last())?;
    let in_body =
        |path: &Arc<Path>, body: &Body| Some(Location::new(path, body.attribute(name)?.span));
    let mut files = stack.backend_files.iter().rev();
    if let Some(location) = files.find_map(|path| in_body(path, &snapshot.file(path)?.top_level()))
    {
        return Some(location);
    }
    let unit = stack.unit.as_ref()?;
    if let Some(location) = unit.backend_arguments.get(*name) {
        return Some(location.clone());
    }
    let generated = unit.module.backend()?;
    Some(snapshot.written_location(in_body(&generated.file.path, &generated.block.body)?))
}
