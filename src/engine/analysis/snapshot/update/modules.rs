//! Builds the modules of changed files again.
//!
//! A module consists of the `.tf` files of one directory. Only a few edits, such as a new `backend`
//! block or another local `source`, can change which directories are stacks.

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

/// The changes in the modules of a workspace.
pub(super) struct ModuleChanges {
    /// The directories of modules with a changed file.
    pub(super) directories: BTreeSet<Arc<Path>>,
    /// A module was added or removed.
    pub(super) is_set_changed: bool,
    /// The change may add or remove stacks.
    pub(super) affects_discovery: bool,
}

/// The facts about one module that decide which stacks exist.
#[derive(PartialEq)]
struct DiscoveryKey {
    root_evidence: RootEvidence,
    backend_kind: Option<Box<str>>,
    /// Without an address, the stacks of backend files can replace that of the directory.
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
    /// Builds the modules of changed files again.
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

    /// The module of a directory. `None` without configuration.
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

    /// Finds the modules to which Terragrunt may add files. Rebuilds each module that joins or
    /// leaves this set.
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
