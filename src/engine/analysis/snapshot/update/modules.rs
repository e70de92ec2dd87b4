//! Rebuilds the modules whose files changed, as part of an incremental snapshot update. A module
//! consists of the `.tf` files in one directory.
//!
//! It also detects whether stack discovery has to run again. Only a few edits, such as adding a
//! `backend` block or changing a local `source`, can affect which directories are stacks.

use gantrycd_inputs::config::{MissingFiles, Module};
use gantrycd_inputs::project::{
    DEFAULT_WORKSPACE, PendingChanges, RootEvidence, SourcePattern, StateAddress, Workspace,
    is_module_file, local_directories, local_state_path, source_patterns, workspace_dir,
};
use rayon::prelude::*;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::AnalysisCache;

/// How a workspace's modules changed in one update.
pub(super) struct ModuleChanges {
    /// The directories of the modules that contain a changed file.
    pub(super) directories: BTreeSet<Arc<Path>>,
    /// Whether a module was added or removed.
    pub(super) is_set_changed: bool,
    /// Whether the change may add or remove stacks.
    pub(super) affects_discovery: bool,
}

/// The properties of a module that stack discovery depends on. An edit that leaves them unchanged
/// doesn't require rediscovery.
#[derive(PartialEq)]
struct DiscoveryKey {
    root_evidence: RootEvidence,
    backend_kind: Option<Box<str>>,
    /// Whether the `backend` block specifies a complete state address. If it doesn't, stacks
    /// defined by backend files can replace the directory's own stack.
    has_address: bool,
    has_one_workspace: bool,
    local_path: Option<Option<PathBuf>>,
    workspace_dir: Option<PathBuf>,
    calls: BTreeSet<PathBuf>,
    possible_calls: Vec<SourcePattern>,
}

impl DiscoveryKey {
    fn new(module: &Module) -> Self {
        let backend = module.backend();
        let local = backend.filter(|backend| backend.config.has_local_path());
        Self {
            root_evidence: RootEvidence::new(module),
            backend_kind: backend.map(|it| it.config.kind.clone()),
            has_address: backend.is_some_and(|it| {
                StateAddress::new(&it.config, DEFAULT_WORKSPACE, &module.directory).is_some()
            }),
            has_one_workspace: backend.is_some_and(|it| it.config.has_one_workspace()),
            local_path: local.map(|it| local_state_path(&module.directory, &it.config)),
            workspace_dir: backend.and_then(|it| workspace_dir(&module.directory, &it.config)),
            calls: local_directories(module).into_values().collect(),
            possible_calls: source_patterns(module).collect(),
        }
    }
}

impl AnalysisCache {
    /// Rebuilds the modules that contain a changed file.
    pub(super) fn update_modules(&mut self, changes: &PendingChanges) -> ModuleChanges {
        let files = changes.files.iter().filter(|it| is_module_file(it));
        let mut parents: Vec<_> = files.filter_map(|path| path.parent()).collect();
        parents.dedup();
        let directories: BTreeSet<Arc<Path>> = parents.into_iter().map(Arc::from).collect();
        let modules: Vec<_> = directories
            .par_iter()
            .map(|it| self.build_module(it))
            .collect();
        let mut is_set_changed = self.is_new;
        let mut affects_discovery = self.is_new;
        for (directory, new) in directories.iter().zip(modules) {
            let old = match &new {
                Some(new) => self.modules.insert(directory.clone(), new.clone()),
                None => self.modules.remove(directory),
            };
            is_set_changed |= old.is_some() != new.is_some();
            let key = |module: Option<Arc<Module>>| module.as_deref().map(DiscoveryKey::new);
            affects_discovery = affects_discovery || key(old) != key(new);
        }
        ModuleChanges {
            directories,
            is_set_changed,
            affects_discovery,
        }
    }

    /// Builds the module in a directory. Returns `None` if the directory has no configuration
    /// files.
    fn build_module(&self, directory: &Arc<Path>) -> Option<Arc<Module>> {
        let paths = self.files_by_module.get(directory)?;
        let files: Vec<_> = paths.values().flatten().cloned().collect();
        let missing_files = if files.len() < paths.len() {
            Some(MissingFiles::Unreadable)
        } else {
            self.terragrunt_modules
                .contains(directory)
                .then_some(MissingFiles::Terragrunt)
        };
        Some(Arc::new(Module::new(
            directory.clone(),
            files,
            missing_files,
        )))
    }

    /// Recomputes which modules Terragrunt may add files to, and rebuilds those that entered or
    /// left the set.
    pub(super) fn update_terragrunt_modules(&mut self, workspace: &Workspace) {
        let found = workspace.find_terragrunt_modules(&self.modules);
        let previous = std::mem::replace(&mut self.terragrunt_modules, found);
        let changed = previous.symmetric_difference(&self.terragrunt_modules);
        for directory in changed.cloned().collect::<Vec<_>>() {
            if let Some(module) = self.build_module(&directory) {
                self.modules.insert(directory, module);
            }
        }
    }
}
