//! Decides whether a stack uses a path. It needs no plan.
//!
//! An edit of `modules/vpc/main.tf` affects each stack that calls this module. An edit of a
//! `.tfvars` file, or of a template for `templatefile`, affects the stacks that read it.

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
    /// The paths whose change can affect the stack, also through links. They may be deleted.
    pub fn used_paths<'a>(&self, paths: &'a BTreeSet<PathBuf>) -> Vec<&'a PathBuf> {
        let Some(tree) = &self.tree else {
            return Vec::new();
        };
        // The calls also name the modules that were deleted.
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

    /// Whether the stack is known to get variables or backend arguments from a file.
    pub fn takes_values_from(&self, path: &Path) -> bool {
        self.is_passed(path)
            || is_loaded_automatically(path) && path.parent() == Some(&self.directory)
            || self.unit.as_ref().is_some_and(|unit| unit.depends_on(path))
    }

    /// Whether an expression may have another value with the files of an overlay.
    pub fn reads_from(&self, overlay: &Overlay) -> bool {
        // Most changes have only module files, and then no stack is searched.
        let mut data_files = overlay.paths().filter(|path| !is_module_file(path));
        self.read_log.stamps().keys().any(|it| overlay.affects(it))
            || data_files.any(self.read_test())
    }

    /// The files and directories that its expressions, and those of its unit, have read so far.
    pub fn read_paths(&self) -> impl Iterator<Item = Arc<Path>> {
        let of_unit = self.unit.iter().flat_map(|unit| unit.read_files());
        self.read_log.stamps().into_keys().chain(of_unit.cloned())
    }

    /// Tests whether an expression has read a path, or may read it when it is evaluated.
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
