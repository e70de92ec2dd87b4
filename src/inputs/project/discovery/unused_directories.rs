//! Tracks directories that declare resources but are neither a stack nor called as a module, and
//! estimates what each one is for.
//!
//! Discovery can only guess which directories are applied. A script may copy a backend into one
//! just before running Terraform, for example. Listing these directories ensures that their
//! resources don't go unchecked without the user knowing.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{file_name, relative};
use gantrycd_identity::Mode;

use crate::config::{MissingFiles, Module, is_variables_file};
use crate::project::Workspace;

use super::root_modules::{EXAMPLE_DIRECTORIES, RootEvidence, RootModules};

/// The names of directories whose code isn't applied as is, in addition to those for examples and
/// modules.
const SAMPLE_DIRECTORIES: [&str; 4] = ["fixtures", "template", "templates", "tests"];

/// Whether a directory with this name usually contains examples, tests or templates.
pub(super) fn is_sample_directory(name: &str) -> bool {
    EXAMPLE_DIRECTORIES.contains(&name) || SAMPLE_DIRECTORIES.contains(&name)
}

/// A directory that declares resources, but is neither a stack nor used by one.
#[derive(Clone)]
pub struct UnusedDirectory {
    pub module: Arc<Module>,
    /// Whether the directory's path, its neighbors or a symlink suggest that it's only there to
    /// support other code.
    is_shared: bool,
    has_variable_file: bool,
}

/// Our best guess at the purpose of an unused directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LikelyRole {
    Stack,
    /// The directory needs variable values but has no `.tfvars` file, so either a calling module or
    /// a script may supply them. It could also be a copy of a stack.
    Unclear,
    Module,
}

impl UnusedDirectory {
    /// Describes a directory that isn't a stack. Returns `None` if its module declares no
    /// resources, or is used by a module call or a Terragrunt unit.
    pub(super) fn new(
        workspace: &Workspace,
        root_modules: &RootModules,
        module: &Arc<Module>,
    ) -> Option<Self> {
        let directory = &module.directory;
        if root_modules.is_called(module)
            || workspace.is_copied_by_terragrunt(directory)
            || !RootEvidence::new(module).has_resources
        {
            return None;
        }
        let is_sample = |step: &str| step.contains("module") || is_sample_directory(step);
        let following = (workspace.config_files)
            .range::<Path, _>((Bound::Included(&**directory), Bound::Unbounded));
        let paths = following.map(|(path, _)| path);
        let mut below = paths.take_while(|path| path.starts_with(directory));
        Some(Self {
            module: module.clone(),
            is_shared: root_modules.is_shared(directory)
                || **directory != *workspace.root && file_name(directory).starts_with('.')
                || module.missing_files == Some(MissingFiles::Terragrunt)
                || relative(workspace.top_directory_of(directory), directory)
                    .split('/')
                    .any(is_sample),
            has_variable_file: below.any(|path| is_variables_file(file_name(path))),
        })
    }

    pub fn role(&self) -> LikelyRole {
        let mut variables = self.module.variables.iter();
        let evidence = RootEvidence::new(&self.module);
        if self.module.backend().is_some() && !(evidence.has_empty_backend && self.is_shared) {
            // A directory with a backend normally only ends up here if Git ignores it and it may be
            // a copy.
            LikelyRole::Unclear
        } else if self.is_shared {
            LikelyRole::Module
        } else if self.has_variable_file
            || variables.all(|(_, it)| it.attribute("default").is_some())
        {
            LikelyRole::Stack
        } else {
            LikelyRole::Unclear
        }
    }

    /// Counts the directory's `resource` blocks and module calls, ignoring `count` and `for_each`.
    pub fn count_resources(&self) -> usize {
        let modes = self
            .module
            .resources()
            .iter()
            .filter_map(|block| Some(block.base().resource()?.0));
        modes.filter(|mode| *mode == Mode::Managed).count() + self.module.calls.iter().count()
    }
}
