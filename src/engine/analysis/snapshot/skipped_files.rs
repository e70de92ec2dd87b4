//! Finds the configuration files that no apply reads, so that no findings are reported in them.
//!
//! OpenTofu ignores `main.tf` if there is a `main.tofu` next to it, and Terraform ignores all
//! `.tofu` files. Such a file is skipped if none of the stacks that use its module reads it. Files
//! in Git-ignored directories are also skipped, unless a stack uses them.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::config::Module;

use crate::snapshot::Snapshot;

/// Whether a file is exempt from findings because no apply reads it.
pub fn is_skipped(snapshot: &Snapshot, path: &Path) -> bool {
    snapshot.skipped_files.contains(path)
}

pub(crate) fn find_skipped_files<'a>(
    snapshot: &Snapshot,
    modules: impl Iterator<Item = &'a Arc<Module>>,
    ignored: &[Arc<Path>],
) -> BTreeSet<Arc<Path>> {
    let is_unused = |path: &&Arc<Path>| {
        path.parent()
            .is_some_and(|it| snapshot.nodes_of_directory(it).is_empty())
            && !snapshot.sources.is_passed(path)
            && snapshot.units_reading(path).next().is_none()
    };
    let mut skipped: BTreeSet<_> = ignored.iter().filter(is_unused).cloned().collect();
    for module in modules {
        let Some(for_terraform) = &module.without_tofu_files else {
            continue;
        };
        let nodes = snapshot.nodes_of_directory(&module.directory);
        // No stack here uses the module, so its callers could be running either Terraform or
        // OpenTofu.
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
