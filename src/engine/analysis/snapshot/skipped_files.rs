//! Finds the files that every stack skips. OpenTofu skips `main.tf` beside `main.tofu`, and
//! Terraform skips all `.tofu` files.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::config::Module;

use crate::Snapshot;

/// Whether stacks use the module of a file, but none of them reads the file.
pub fn is_skipped(snapshot: &Snapshot, path: &Path) -> bool {
    snapshot.skipped_files.contains(path)
}

pub(crate) fn find_skipped_files<'a>(
    snapshot: &Snapshot,
    modules: impl Iterator<Item = &'a Arc<Module>>,
) -> BTreeSet<Arc<Path>> {
    let mut skipped = BTreeSet::new();
    for module in modules {
        let Some(for_terraform) = &module.without_tofu_files else {
            continue;
        };
        let nodes = snapshot.nodes_of_directory(&module.directory);
        // Either tool may call a module that no stack here uses.
        if nodes.is_empty() {
            continue;
        }
        let files = module.files.iter().chain(&for_terraform.files);
        skipped.extend(files.map(|file| file.path.clone()));
        for file in nodes
            .iter()
            .flat_map(|it| &snapshot.module_node(*it).module.files)
        {
            skipped.remove(&file.path);
        }
    }
    skipped
}
