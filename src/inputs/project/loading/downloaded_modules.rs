//! Reads the child modules of a root module that Terragrunt has downloaded for a unit.
//!
//! Terragrunt keeps the download in its cache directory, which the workspace's file listing skips.
//! The modules it calls therefore have to be read on demand to build the unit's module tree.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;

use crate::config::{MissingFiles, Module};

use super::disk::config_files_in;
use super::load::load_config_file;
use super::manifest::Manifest;
use crate::project::TrackedConfigFile;
use crate::project::discovery::module_sources::local_directories;

/// Reads the modules that `root` calls through local paths or that `init` installed for it,
/// recursively and up to `Limit::ModuleCalls`. Returns them by directory, along with the manifest
/// of installed modules.
pub(crate) fn read_called_modules(root: &Module) -> (HashMap<Arc<Path>, Arc<Module>>, Manifest) {
    let manifest = Manifest::read(&root.directory.join(".terraform/modules/modules.json"));
    let mut pending: Vec<_> = local_directories(root).into_values().collect();
    pending.extend(manifest.directories().cloned());
    let mut modules = HashMap::new();
    while let Some(directory) = pending.pop() {
        if modules.contains_key(&*directory) || !Limit::ModuleCalls.allows(modules.len()) {
            continue;
        }
        let paths = config_files_in(&directory);
        let load =
            |path: &Path| load_config_file(&path.into(), None, &TrackedConfigFile::default());
        let files: Vec<_> = paths.iter().filter_map(|path| load(path).on_disk).collect();
        let missing_files = (files.len() < paths.len()).then_some(MissingFiles::Unreadable);
        if !paths.is_empty() {
            let module = Module::new(directory.into(), files, missing_files);
            pending.extend(local_directories(&module).into_values());
            modules.insert(module.directory.clone(), Arc::new(module));
        }
    }
    (modules, manifest)
}
