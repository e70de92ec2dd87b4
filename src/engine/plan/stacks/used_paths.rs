//! Decides whether a changed file can affect a stack, without planning the stack.
//!
//! Editing `modules/vpc/main.tf` affects every stack that calls that module. Editing a `.tfvars`
//! file, or a template passed to `templatefile`, affects the stacks that read it.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{Overlay, canonical_path, links_to, normalize};
use gantrycd_inputs::project::{
    WORKSPACE_FILE, is_loaded_automatically, is_module_file, local_directories, may_set_variables,
};

use crate::evaluation::find_read_files;

use super::lazy_stack::LazyStack;

impl LazyStack {
    /// Returns those of `paths` whose change can affect the stack, directly or through a symbolic
    /// link. The paths don't have to exist anymore.
    pub fn used_paths<'a>(&self, paths: &'a BTreeSet<PathBuf>) -> Vec<&'a PathBuf> {
        let Some(tree) = &self.tree else {
            return Vec::new();
        };
        // Follow the module calls as well, since they still name modules that were deleted.
        let mut directories = BTreeSet::new();
        for module in tree.distinct_modules() {
            directories.insert(module.directory.to_path_buf());
            let called = local_directories(module).into_values();
            directories.extend(called.map(|path| canonical_path(&path).unwrap_or(path)));
        }
        let is_module =
            |path: &Path| directories.contains(path) || tree.possible_modules.contains(path);
        let mut settings_files = self.tool_files();
        settings_files.push(self.root.join(WORKSPACE_FILE));
        let may_read = self.read_test();
        let is_used = |path: &PathBuf| {
            is_module_file(path) && path.parent().is_some_and(is_module)
                || is_module(path)
                || self.is_passed(path)
                || self.unit.as_ref().is_some_and(|unit| unit.depends_on(path))
                || may_set_variables(self, path)
                || settings_files.contains(path)
                || may_read(path)
        };
        let targets = links_to(&directories, paths)
            .into_iter()
            .filter(|(link, _)| is_used(link))
            .map(|it| it.1);
        paths
            .iter()
            .filter(|it| is_used(it))
            .chain(targets)
            .collect()
    }

    /// Whether the stack is known to read variables or backend arguments from `path`.
    pub fn takes_values_from(&self, path: &Path) -> bool {
        self.is_passed(path)
            || is_loaded_automatically(path) && path.parent() == Some(&self.directory)
            || self.unit.as_ref().is_some_and(|unit| unit.depends_on(path))
    }

    /// Whether an expression may evaluate differently if the files in `overlay` replace those on
    /// disk.
    pub fn reads_from(&self, overlay: &Overlay) -> bool {
        // Most changes only touch module files and lock files, in which case no stack has to be
        // searched for file reads.
        let mut data_files = (overlay.paths())
            .filter(|path| !is_module_file(path) && !path.ends_with(".terraform.lock.hcl"));
        self.read_log.stamps().keys().any(|it| overlay.affects(it))
            || data_files.any(self.read_test())
    }

    /// Returns the files and directories that the stack's expressions and its Terragrunt unit have
    /// read so far.
    pub fn read_paths(&self) -> impl Iterator<Item = Arc<Path>> {
        let of_unit = self.unit.iter().flat_map(|unit| unit.read_files());
        self.read_log.stamps().into_keys().chain(of_unit.cloned())
    }

    /// Returns a predicate for whether an expression has read a path, or may read it once
    /// evaluated.
    fn read_test(&self) -> impl Fn(&Path) -> bool {
        let recorded: BTreeSet<_> = self
            .read_log
            .stamps()
            .keys()
            .map(|it| normalize(it))
            .collect();
        let possible = LazyCell::new(move || find_read_files(&self.evaluation_context()));
        move |path| recorded.contains(path) || possible.iter().any(|files| files.contains(path))
    }
}
