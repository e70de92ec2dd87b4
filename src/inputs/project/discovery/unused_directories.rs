//! The directories with resources that are no stack, and that no module calls.
//!
//! Discovery only guesses which directories are applied. A script may copy the backend into each, so
//! their resources must not vanish in silence.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;

use crate::base::files::{file_name, relative};
use crate::identity::Mode;
use crate::inputs::config::{MissingFiles, Module, is_variables_file};
use crate::inputs::project::Workspace;

use super::root_modules::{EXAMPLE_DIRECTORIES, RootEvidence, RootModules};

/// Besides examples and modules, these directories have code that users do not apply as it is.
const SAMPLE_DIRECTORIES: [&str; 4] = ["fixtures", "template", "templates", "tests"];

#[derive(Clone)]
pub(crate) struct UnusedDirectory {
    pub(crate) module: Arc<Module>,
    /// Whether its path, its neighbours or a link show that it serves other code.
    is_shared: bool,
    has_variable_file: bool,
}

/// What an unused directory probably is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LikelyRole {
    Stack,
    /// It needs values that no file beside it has. A caller or a script may pass them.
    Unclear,
    Module,
}

impl UnusedDirectory {
    /// `None` if the module has no resources, or if a module or a unit uses it.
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
        let is_sample = |step: &str| {
            step.contains("module")
                || EXAMPLE_DIRECTORIES.contains(&step)
                || SAMPLE_DIRECTORIES.contains(&step)
        };
        let following = (workspace.config_files)
            .range::<Path, _>((Bound::Included(&**directory), Bound::Unbounded));
        let paths = following.map(|(path, _)| path);
        let mut below = paths.take_while(|path| path.starts_with(directory));
        Some(Self {
            module: module.clone(),
            is_shared: root_modules.is_shared(directory)
                || **directory != *workspace.root && file_name(directory).starts_with('.')
                || module.missing_files == Some(MissingFiles::Terragrunt)
                || relative(&workspace.root, directory)
                    .split('/')
                    .any(is_sample),
            has_variable_file: below.any(|path| is_variables_file(file_name(path))),
        })
    }

    pub(crate) fn role(&self) -> LikelyRole {
        let mut variables = self.module.variables.iter();
        if self.is_shared {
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
    pub(crate) fn count_resources(&self) -> usize {
        let blocks = self.module.resources().iter();
        let modes = blocks.filter_map(|block| Some(block.base().resource()?.0));
        modes.filter(|mode| *mode == Mode::Managed).count() + self.module.calls.iter().count()
    }
}

#[cfg(test)]
mod tests {
    use super::LikelyRole::{Module, Stack, Unclear};
    use crate::fixture::Fixture;

    const BOOTSTRAP: &str = "#- bootstrap/main.tf\nterraform {\nbackend \"s3\" {}\n}\n";
    const VPC: &str = "resource \"aws_vpc\" \"v\" {}\n";

    #[test]
    fn a_directory_with_resources_is_a_stack_a_module_or_unused() {
        let (needs_value, call) = (
            "variable \"v\" {}\n",
            "module \"m\" { source = \"../stacks/a\" }\n",
        );
        #[rustfmt::skip]
        let cases = [
            ("stacks/a", String::new(), Some(Stack)),
            ("stacks/a", "variable \"v\" { default = 1 }\n#- stacks/a/variables.tf\n#- stacks/a/outputs.tf\n".to_owned(), Some(Stack)),
            ("stacks/a", needs_value.to_owned(), Some(Unclear)),
            ("stacks/a", format!("{needs_value}#- stacks/a/env/dev.tfvars\nv = 1\n"), Some(Stack)),
            ("stacks/a", format!("{needs_value}#- stacks/ab/dev.tfvars\nv = 1\n"), Some(Unclear)),
            ("modules/a", String::new(), Some(Module)),
            ("terraform-modules/aws/a", String::new(), Some(Module)),
            ("stacks/.a", String::new(), Some(Module)),
            ("modules/a", "#- modules/a/.terraform.lock.hcl\n".to_owned(), Some(Module)),
            ("examples/a", String::new(), Some(Module)),
            ("stacks/a", format!("#- bootstrap/call.tf\n{call}"), None),
            ("stacks/a", "#- unit/terragrunt.hcl\nterraform { source = \"../stacks/a\" }\n".to_owned(), None),
            ("stacks/a", "#- gantrycd.hcl\nstack \"stacks/*\" {}\n".to_owned(), None),
            ("stacks/a", "#- gantrycd.hcl\nexclude = [\"stacks\"]\n".to_owned(), None),
        ];
        for (directory, rest, expected) in cases {
            let text = format!("{BOOTSTRAP}#- {directory}/main.tf\n{VPC}{rest}");
            let snapshot = Fixture::new(&text).snapshot();
            let roles = Vec::from_iter(snapshot.unused_directories.iter().map(|it| it.role()));
            assert_eq!(roles, Vec::from_iter(expected), "{text}");
        }
    }

    #[test]
    fn a_glob_with_backend_arguments_names_stacks_unless_it_completes_a_backend() {
        for (label, stacks) in [("stacks/*", 2), ("**", 1)] {
            let block = format!("stack \"{label}\" {{ backend_config = {{ bucket = \"b\" }} }}\n");
            let text = format!("{BOOTSTRAP}#- stacks/a/main.tf\n{VPC}#- gantrycd.hcl\n{block}");
            assert_eq!(
                Fixture::new(&text).snapshot().stacks.len(),
                stacks,
                "{label}"
            );
        }
    }
}
