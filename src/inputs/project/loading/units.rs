//! Keeps a workspace's Terragrunt units (the directories that Terragrunt can apply) up to date as
//! files change.
//!
//! It also identifies the modules that units may use as their `source`. These can look like
//! standalone stacks, even though Terragrunt supplies their backend and inputs.

use std::collections::{HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use crate::config::Module;
use crate::project::discovery::discover::called_directories;
use crate::project::{DEFAULT_WORKSPACE, StateAddress, Workspace};
use crate::terragrunt::{TrackedFile, Unit, UnitChanges};

impl Workspace {
    /// Reevaluates the units whose files have changed, and lists the state files again if that
    /// changes the path of a `local` backend.
    pub fn update_units(&mut self) {
        if self.evaluate_units() && self.local_backend_paths() != self.local_backend_files {
            let was_loaded = self.is_loaded();
            self.list_states();
            if was_loaded {
                self.load_all();
            }
        }
    }

    /// Reevaluates the units affected by `pending_changes`. Returns whether stacks may have been
    /// added, removed or pointed at different state.
    pub(super) fn evaluate_units(&mut self) -> bool {
        if self.units.is_none() && !self.listing.uses_terragrunt {
            return false;
        }
        let is_first = self.units.is_none();
        let all = self.config_files.keys().filter(|_| is_first);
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
        let changes = units.update(
            &self.root,
            &self.workspace_file,
            &self.layout.repositories.extent,
        );
        let is_layout_changed = matches!(changes, UnitChanges::Layout);
        match changes {
            UnitChanges::None => {}
            UnitChanges::One(directory) => self.pending_changes.edited_units.push(directory),
            UnitChanges::Any | UnitChanges::Layout => self.pending_changes.units = true,
        }
        self.pending_changes.states_or_listing |= is_layout_changed;
        is_layout_changed
    }

    /// Iterates over all Terragrunt units, in arbitrary order.
    pub(crate) fn all_units(&self) -> impl Iterator<Item = &Arc<Unit>> {
        self.units.iter().flat_map(|units| units.iter())
    }

    pub fn unit(&self, directory: &Path) -> Option<&Arc<Unit>> {
        self.units.as_ref()?.get(directory)
    }

    /// Whether Terragrunt copies `directory` before running Terraform, or generates it from a stack
    /// file.
    pub(crate) fn is_copied_by_terragrunt(&self, directory: &Path) -> bool {
        self.units
            .iter()
            .any(|it| it.copied_directories().contains(directory))
    }

    /// Finds the modules that units may use as their source, adding generated files and inputs. If
    /// one of them is also treated as a stack, its own configuration may be incomplete and isn't
    /// reliable evidence.
    pub fn find_terragrunt_modules(
        &self,
        modules: &HashMap<Arc<Path>, Arc<Module>>,
    ) -> HashSet<Arc<Path>> {
        if self.units.is_none() {
            return HashSet::new();
        }
        let called = called_directories(modules);
        let may_be_any = self.all_units().any(|unit| unit.may_use_any_module());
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
