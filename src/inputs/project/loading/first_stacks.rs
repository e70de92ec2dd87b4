//! Loads the stacks of open files before all others, so that an editor gets their findings at once.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::config::Module;
use crate::project::{Workspace, is_module_file, local_directories};

/// With fewer files, reading all of them is fast enough.
pub const MIN_FILES: usize = 1000;

impl Workspace {
    /// Reads the configuration and lists the states. In a large workspace, it may read only the
    /// modules in `directories` and those that they call. [`Self::load_modules`] reads the rest.
    pub fn read_configuration_for(&mut self, directories: BTreeSet<PathBuf>) {
        // A unit may read any file.
        let may_defer =
            self.listing.config_files.len() >= MIN_FILES && !self.listing.uses_terragrunt;
        if !(may_defer && self.read_first_modules(directories)) {
            self.first_modules = None;
            self.reload_config_files();
        }
        self.evaluate_units();
        self.list_states();
    }

    /// Whether a file belongs to a module that is read later.
    pub(super) fn is_deferred(&self, path: &Path) -> bool {
        let first = self.first_modules.as_ref().zip(path.parent());
        first.is_some_and(|(first, directory)| !first.contains(directory)) && is_module_file(path)
    }

    /// Reads the root modules in `directories` and all that they call. Returns false if their
    /// findings may depend on other modules.
    fn read_first_modules(&mut self, mut directories: BTreeSet<PathBuf>) -> bool {
        directories.retain(|directory| directory.starts_with(&self.root));
        if directories.is_empty() {
            return false;
        }
        let mut modules = self.read_further_modules(directories.clone());
        if !modules.iter().all(|module| self.is_certainly_root(module)) {
            return false;
        }
        let manifests = directories.iter().filter_map(|it| self.manifest(it));
        let mut called: BTreeSet<_> = manifests.flat_map(|it| it.directories()).cloned().collect();
        while !modules.is_empty() {
            if modules.iter().any(|it| !it.computed_sources().is_empty()) {
                return false;
            }
            called.extend(
                modules
                    .iter()
                    .flat_map(|it| local_directories(it).into_values()),
            );
            modules = self.read_further_modules(std::mem::take(&mut called));
        }
        true
    }

    /// Adds directories to the first modules. Returns the modules of those that are new.
    fn read_further_modules(&mut self, mut directories: BTreeSet<PathBuf>) -> Vec<Module> {
        let first = self.first_modules.get_or_insert_default();
        directories.retain(|directory| first.insert(directory.clone()));
        if !directories.is_empty() {
            self.reload_config_files();
        }
        directories.iter().map(|it| self.read_module(it)).collect()
    }

    /// Whether the module is a stack even if another module calls it.
    fn is_certainly_root(&self, module: &Module) -> bool {
        let state = module.directory.join("terraform.tfstate");
        module.backend().is_some() || self.listing.states.contains(&state)
    }

    /// Loads the states of the stacks in these directories first.
    pub fn load_first(&mut self, mut directories: BTreeSet<PathBuf>) {
        if let Some(first) = &self.first_modules {
            directories.retain(|directory| first.contains(directory));
        }
        self.priority_directories = directories;
        let unread = std::mem::take(&mut self.unread_states);
        // These files may belong to any stack.
        let link_targets = self.listing.state_links.targets();
        let is_first = |path: &Path| {
            self.listing.inventories.contains(path)
                || link_targets.contains(path)
                || self.external_files.files.contains_key(path)
                || self.local_backend_files.contains(path)
                || path
                    .ancestors()
                    .any(|it| self.priority_directories.contains(it))
        };
        let (first, rest) = unread.into_iter().partition(|(path, _)| is_first(path));
        self.unread_states = rest;
        self.load_states(first);
    }
}
