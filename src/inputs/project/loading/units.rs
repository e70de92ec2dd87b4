//! Keeps the Terragrunt units of a workspace up to date, and decides what they mean for its modules.

use std::collections::{HashMap, HashSet};
use std::hash::BuildHasher as _;
use std::path::Path;
use std::sync::Arc;

use rustc_hash::FxBuildHasher;

use crate::inputs::config::Module;
use crate::inputs::project::discovery::discover::called_directories;
use crate::inputs::project::{DEFAULT_WORKSPACE, StateAddress, Workspace};
use crate::inputs::terragrunt::{TrackedFile, Unit, UnitGap};

impl Workspace {
    /// Evaluates the units whose files have changed. Lists the states again if a unit names another.
    pub(crate) fn update_units(&mut self) {
        if self.evaluate_units() && self.local_backend_paths() != self.local_backend_files {
            let was_loaded = self.is_loaded();
            self.list_states();
            if was_loaded {
                self.load_all();
            }
        }
    }

    /// Returns whether the change may add or remove stacks, or give them other states.
    pub(super) fn evaluate_units(&mut self) -> bool {
        if self.units.is_none() && !self.listing.uses_terragrunt {
            return false;
        }
        let before = self.units.as_ref().map(|_| self.hash_unit_layout());
        let all = self.config_files.keys().filter(|_| before.is_none());
        let units = self.units.get_or_insert_default();
        for path in all.chain(&self.pending_changes.files) {
            let file = self.config_files.get(path).map(|tracked| TrackedFile {
                path: path.clone(),
                content: tracked.file().cloned(),
            });
            units.track(path, file);
        }
        units.use_packages(&self.packages);
        if self.pending_changes.file_dependencies {
            units.reload();
        }
        if !units.update(&self.root, &self.workspace_file.settings) {
            return false;
        }
        self.pending_changes.units = true;
        let is_layout_changed = before != Some(self.hash_unit_layout());
        self.pending_changes.states_or_listing |= is_layout_changed;
        is_layout_changed
    }

    /// Stands for everything in units that discovery reads. The order of units does not count.
    fn hash_unit_layout(&self) -> u64 {
        let units = self.all_units().map(|unit| {
            let local = unit.backend.as_ref().filter(|backend| backend.is_local());
            let is_remote = unit.backend.is_some() && local.is_none();
            let directory = unit.directory.as_os_str();
            FxBuildHasher.hash_one((directory, local, is_remote, has_unknown_source(unit)))
        });
        let copied = self.units.iter().flat_map(|it| it.copied_directories());
        let copied = copied.map(|directory| FxBuildHasher.hash_one(directory));
        units.chain(copied).fold(0, u64::wrapping_add)
    }

    /// The units in no fixed order.
    pub(crate) fn all_units(&self) -> impl Iterator<Item = &Arc<Unit>> {
        self.units.iter().flat_map(|units| units.iter())
    }

    pub(crate) fn unit(&self, directory: &Path) -> Option<&Arc<Unit>> {
        self.units.as_ref()?.get(directory)
    }

    /// Whether Terragrunt copies a directory before it runs Terraform there, or generates it.
    pub(crate) fn is_copied_by_terragrunt(&self, directory: &Path) -> bool {
        let mut units = self.units.iter();
        units.any(|it| it.copied_directories().contains(directory))
    }

    /// The modules to which units may add files and values. If such a module is a stack itself, its
    /// own configuration proves nothing.
    pub(crate) fn find_terragrunt_modules(
        &self,
        modules: &HashMap<Arc<Path>, Arc<Module>>,
    ) -> HashSet<Arc<Path>> {
        if self.units.is_none() {
            return HashSet::new();
        }
        let called = called_directories(modules);
        let may_be_any = self.all_units().any(|unit| has_unknown_source(unit));
        let links = self.listing.state_links.iter().map(|(link, _)| link);
        let states = self.listing.states.iter().map(|path| &**path).chain(links);
        let with_states: HashSet<&Path> = states.filter_map(Path::parent).collect();
        let is_source = |directory: &Path, module: &Module| {
            let backend = module.backend();
            let address =
                backend.and_then(|it| StateAddress::new(&it.config, DEFAULT_WORKSPACE, directory));
            self.is_copied_by_terragrunt(directory)
                || may_be_any && address.is_none() && !with_states.contains(directory)
        };
        let sources = modules.iter().filter(|(directory, module)| {
            !called.contains(&***directory) && is_source(directory, module)
        });
        sources.map(|(directory, _)| directory.clone()).collect()
    }
}

/// Whether the source of a unit may be any module of the workspace.
fn has_unknown_source(unit: &Unit) -> bool {
    unit.has_unknown_source || unit.gap == Some(UnitGap::UnreadableFile) && unit.source.is_none()
}
