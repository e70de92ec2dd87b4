//! Locates the argument that sets a stack's state address when it isn't in the `backend` block, so
//! that a finding about a changed address can point to the line that was edited.
//!
//! An example is `key = "prod/app.tfstate"` in a `-backend-config` file or in Terragrunt's
//! `remote_state` block.

use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::project::{StackInput, locating_arguments};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::Body;

use crate::snapshot::Snapshot;

/// Locates the argument that changed the state address, in a `-backend-config` file or a Terragrunt
/// file. This is the first address argument whose value doesn't occur in `old_address`.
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
    // Fall back to the last argument, because a key that was only shortened still occurs in the old
    // address.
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
