//! Gives hovers and checks access to the module around a file, whether or not a stack uses it.

use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::config::{ConfigFile, Module};
use gantrycd_inputs::project::{is_module_file, lone_module_input};
use gantrycd_plan::{LazyStack, StackContext};

use crate::snapshot::Snapshot;

/// Prepares the module that contains `file` for evaluation without a caller. Returns `None` unless
/// the file is part of a module.
pub fn lone_module(snapshot: &Snapshot, file: &ConfigFile) -> Option<StackContext> {
    let directory = file.path.parent().filter(|_| is_module_file(&file.path))?;
    let files = list_module_files(snapshot, directory).cloned().collect();
    Some(lone_stack(snapshot, directory, files).context())
}

/// Builds a stand-in stack that consists of the module with these `files`.
pub(crate) fn lone_stack(
    snapshot: &Snapshot,
    directory: &Path,
    files: Vec<Arc<ConfigFile>>,
) -> LazyStack {
    let module = Arc::new(Module::new(directory.into(), files, None));
    let input = lone_module_input(&module, snapshot.top_directory_of(directory));
    LazyStack::unplanned(input, Default::default(), &snapshot.registry)
}

/// Lists the files of the module in `directory`, in no particular order.
pub fn list_module_files<'a>(
    snapshot: &'a Snapshot,
    directory: &'a Path,
) -> impl Iterator<Item = &'a Arc<ConfigFile>> {
    let files = snapshot.files.values();
    files.filter(move |it| it.path.parent() == Some(directory) && is_module_file(&it.path))
}
