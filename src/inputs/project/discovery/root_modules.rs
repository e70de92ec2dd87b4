//! Decides which directories are root modules, and therefore stacks, when there's no state to prove
//! it.
//!
//! Terraform doesn't distinguish root modules from reusable ones, and mistaking a module or an
//! example for a stack leads to false duplicates. A backend, a provider with a lock file, or a
//! `stack` block that names the directory normally settles the question. Otherwise we guess from
//! the directory's path and files, and from whether anything calls it.
//!
//! Older Terragrunt versions required `backend "s3" {}` even in reusable modules, so an empty
//! backend block settles nothing in a directory that looks like a unit's module.

use std::cell::OnceCell;
use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{file_name, relative};

use crate::config::is_test_file;
use crate::config::{MissingFiles, Module};
use crate::project::{BACKEND_RECORD, is_module_file};

use super::declared_workspaces::find_workspaces_in_labels;
use super::discover::called_directories;
use super::module_sources::local_directories;
use crate::project::Workspace;
use crate::project::loading::paths::is_editable;

/// The names of directories that, along with their subdirectories, demonstrate or test modules.
pub(super) const EXAMPLE_DIRECTORIES: [&str; 3] = ["example", "examples", "testdata"];

/// The properties of a module that indicate whether it's a root module.
#[derive(PartialEq)]
pub struct RootEvidence {
    has_backend: bool,
    /// Whether the backend block is empty, as in `backend "s3" {}`. Older Terragrunt versions
    /// required this, so reusable modules often still have one.
    pub(super) has_empty_backend: bool,
    has_provider: bool,
    configures_provider: bool,
    /// Whether the module contains a `resource`, `data` or `module` block, or a refactoring block
    /// such as `import`. A folder of shared files has none of these.
    pub has_resources: bool,
    /// Whether a file is unreadable, for instance because it's encrypted, and so may hide a
    /// backend.
    has_missing_files: bool,
    /// Whether the module has both `variables.tf` and `outputs.tf`, as the registries recommend for
    /// reusable modules.
    has_standard_files: bool,
}

impl RootEvidence {
    pub fn new(module: &Module) -> Self {
        let has_file = |name| module.files.iter().any(|it| file_name(&it.path) == name);
        Self {
            has_standard_files: has_file("variables.tf") && has_file("outputs.tf"),
            has_backend: module.backend().is_some(),
            has_empty_backend: module.backend().is_some_and(|it| {
                it.config.arguments.is_empty() && it.config.accepts_backend_files()
            }),
            has_provider: !module.providers().is_empty(),
            configures_provider: module.configures_provider(),
            has_resources: !module.resources().is_empty()
                || !module.calls.is_empty()
                || !module.refactorings.is_empty(),
            has_missing_files: module.missing_files == Some(MissingFiles::Unreadable),
        }
    }
}

/// Classifies modules as root modules or not, using information gathered from the whole workspace.
pub(super) struct RootModules<'a> {
    workspace: &'a Workspace,
    called: HashSet<PathBuf>,
    /// The repositories that contain backends or Terragrunt units. In these, a directory with
    /// neither is usually an unused module.
    with_backends: HashSet<&'a Path>,
    /// The directories containing a file that is symlinked from another directory.
    linked: HashSet<&'a Path>,
    /// The directories that serve as module libraries, such as `modules`.
    libraries: HashSet<PathBuf>,
    modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    /// The labels of the `stack` blocks that match at least one directory with a backend.
    backend_labels: OnceCell<HashSet<&'a str>>,
}

impl<'a> RootModules<'a> {
    pub(crate) fn new(
        workspace: &'a Workspace,
        modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    ) -> Self {
        let applied = modules
            .values()
            .filter(|it| it.backend().is_some() && is_editable(&it.directory));
        let applied = applied
            .map(|it| &it.directory)
            .chain(workspace.all_units().map(|it| &it.directory));
        let called = called_directories(modules);
        let links = workspace
            .listing
            .symlinks
            .iter()
            .filter(|(link, target)| link.parent() != target.parent());
        Self {
            workspace,
            modules,
            backend_labels: OnceCell::new(),
            linked: links.filter_map(|(_, target)| target.parent()).collect(),
            libraries: find_libraries(&workspace.top_directories(), modules, &called),
            called,
            with_backends: applied.map(|it| workspace.top_directory_of(it)).collect(),
        }
    }

    pub(crate) fn is_called(&self, module: &Module) -> bool {
        self.called.contains(&*module.directory)
    }

    /// Whether `module` should be treated as a root module.
    pub(crate) fn contains(&self, module: &Module) -> bool {
        let Workspace {
            root,
            listing,
            layout,
            ..
        } = self.workspace;
        if self.workspace.is_copied_by_terragrunt(&module.directory) {
            return false;
        }
        let evidence = RootEvidence::new(module);
        // A lock file alone proves nothing, because people also run `init` in reusable modules.
        let is_locked = listing.locked_directories.contains(&*module.directory);
        let is_leftover = evidence.has_empty_backend
            && (self.is_called(module) || self.is_meant_for_units(module))
            && !self.has_stack_files(module);
        if !is_leftover && (evidence.has_backend || evidence.has_provider && is_locked) {
            return true;
        }
        let name = relative(root, &module.directory);
        let blocks = layout.blocks_at(&module.directory);
        let mut has_glob = false;
        for layer in blocks.layers() {
            if let Some(block) = layer.find(&[&name]) {
                if is_leftover || block.label == layer.local_name(&name) {
                    return true;
                }
                // A glob that exists to complete other directories' backends says nothing about a
                // directory without one.
                has_glob |= !block.completes_backend() || !self.matches_backend(&block.label);
            }
        }
        // From here on we have to guess, because a script may copy a backend into each directory. A
        // lock file or a matching glob outweighs indications that this is a reusable module.
        let top = self.workspace.top_directory_of(&module.directory);
        let path = relative(top, &module.directory);
        let uses_backends = self.with_backends.contains(top);
        let may_be_source = module.missing_files == Some(MissingFiles::Terragrunt);
        let may_be_applied = (!uses_backends || evidence.has_provider && !may_be_source)
            && !self.is_shared(&module.directory)
            && !self.is_reusable(module, &path, &evidence)
            || evidence.has_missing_files
            || is_locked && !(uses_backends && is_in_library(&path))
            || has_glob;
        // Deleting a stack's last resource must not look like deleting the stack.
        let has_code = evidence.has_resources || evidence.configures_provider && !uses_backends;
        blocks.has_scopes_for(&name)
            || !find_workspaces_in_labels(self.workspace, &module.directory).is_empty()
            || may_be_applied && has_code && !self.is_called(module) && !is_leftover
    }

    /// Whether a module is probably there for Terragrunt units to use, because it is in a `modules`
    /// directory or beside one that they do use.
    fn is_meant_for_units(&self, module: &Module) -> bool {
        let top = self.workspace.top_directory_of(&module.directory);
        let is_library = is_in_library(&relative(top, &module.directory));
        let units = self.workspace.all_units();
        let mut units = units.filter(|it| self.workspace.top_directory_of(&it.directory) == top);
        units.any(|unit| {
            let source = &unit.module.directory;
            is_library || *source != unit.directory && source.parent() == module.directory.parent()
        })
    }

    /// Whether the module's directory looks like it's applied directly: `init` has configured a
    /// backend there, or it contains an extra file that may complete one.
    fn has_stack_files(&self, module: &Module) -> bool {
        let following = self
            .workspace
            .config_files
            .range(module.directory.clone()..);
        let mut below = following.take_while(|(path, _)| path.starts_with(&module.directory));
        below.any(|(path, _)| !is_module_file(path) && !is_test_file(file_name(path)))
            || module.directory.join(BACKEND_RECORD).exists()
    }

    fn matches_backend(&self, label: &str) -> bool {
        let Workspace { root, layout, .. } = self.workspace;
        let labels = self.backend_labels.get_or_init(|| {
            let mut labels = HashSet::new();
            for module in self.modules.values().filter(|it| it.backend().is_some()) {
                let name = relative(root, &module.directory);
                labels.extend(
                    layout
                        .blocks_at(&module.directory)
                        .for_directory(&name)
                        .map(|it| &*it.label),
                );
            }
            labels
        });
        labels.contains(label)
    }

    /// Whether a directory's path or files suggest that it's an example or a reusable module.
    fn is_reusable(&self, module: &Module, name: &str, evidence: &RootEvidence) -> bool {
        let has_values = || {
            let path = module.directory.join("terraform.tfvars");
            self.workspace.config_files.contains_key(&*path)
        };
        let is_module = evidence.has_standard_files || is_in_library(name);
        name.split('/').any(|it| EXAMPLE_DIRECTORIES.contains(&it))
            || is_module && !evidence.has_provider && !has_values()
    }

    /// Whether other directories link to this directory's files, or its parent is a module library.
    pub(super) fn is_shared(&self, directory: &Path) -> bool {
        self.linked.contains(directory)
            || directory
                .parent()
                .is_some_and(|it| self.libraries.contains(it))
    }
}

fn is_in_library(name: &str) -> bool {
    name.split('/').any(|step| step == "modules")
}

/// Finds module libraries such as `modules`. A directory qualifies if at least half of the modules
/// directly inside it are called, the uncalled ones don't call their siblings, and none has a
/// backend.
fn find_libraries(
    top_directories: &[&Path],
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    called: &HashSet<PathBuf>,
) -> HashSet<PathBuf> {
    let mut by_parent: HashMap<&Path, Vec<&Module>> = HashMap::new();
    for module in modules.values() {
        if let Some(parent) = module.directory.parent()
            && !top_directories.contains(&parent)
            && !top_directories.contains(&&*module.directory)
        {
            by_parent.entry(parent).or_default().push(module);
        }
    }
    let is_library = |parent: &Path, members: &[&Module]| {
        let (used, unused): (Vec<&Module>, Vec<_>) = members
            .iter()
            .partition(|it| called.contains(&*it.directory));
        let mut calls = unused
            .iter()
            .flat_map(|it| local_directories(it).into_values());
        used.len() >= unused.len()
            && members.iter().all(|it| it.backend().is_none())
            && !calls.any(|directory| directory.parent() == Some(parent))
    };
    let libraries = by_parent
        .into_iter()
        .filter(|(parent, members)| is_library(parent, members));
    libraries.map(|(parent, _)| parent.to_owned()).collect()
}
