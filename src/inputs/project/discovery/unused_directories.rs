//! The directories with resources that are no stack, and that no module calls.
//!
//! Discovery only guesses which directories are applied. A script may copy the backend into each, so
//! their resources must not vanish in silence.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{file_name, relative};
use gantrycd_identity::Mode;

use crate::config::{MissingFiles, Module, is_variables_file};
use crate::project::Workspace;

use super::root_modules::{EXAMPLE_DIRECTORIES, RootEvidence, RootModules};

/// Besides examples and modules, these directories have code that users do not apply as it is.
const SAMPLE_DIRECTORIES: [&str; 4] = ["fixtures", "template", "templates", "tests"];

/// Whether a directory with this name usually contains examples, tests or templates.
pub(super) fn is_sample_directory(name: &str) -> bool {
    EXAMPLE_DIRECTORIES.contains(&name) || SAMPLE_DIRECTORIES.contains(&name)
}

#[derive(Clone)]
pub struct UnusedDirectory {
    pub module: Arc<Module>,
    /// Whether its path, its neighbours or a link show that it serves other code.
    is_shared: bool,
    has_variable_file: bool,
}

/// What an unused directory probably is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LikelyRole {
    Stack,
    /// It needs values that no file beside it has. A caller or a script may pass them. Or it
    /// may be a copy of a stack.
    Unclear,
    Module,
}

impl UnusedDirectory {
    /// Describes a directory with resources that no stack uses. Returns `None` if the module has no
    /// resources, or if a module or a unit uses it.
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
                || relative(workspace.top_of(directory), directory)
                    .split('/')
                    .any(is_sample),
            has_variable_file: below.any(|path| is_variables_file(file_name(path))),
        })
    }

    pub fn role(&self) -> LikelyRole {
        let mut variables = self.module.variables.iter();
        if self.module.backend().is_some() {
            // Only a possible copy that git ignores has a backend, and is no stack.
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

    /// Each `resource` block and each module call counts as one.
    pub fn count_resources(&self) -> usize {
        let modes = self
            .module
            .resources()
            .iter()
            .filter_map(|block| Some(block.base().resource()?.0));
        modes.filter(|mode| *mode == Mode::Managed).count() + self.module.calls.iter().count()
    }
}
