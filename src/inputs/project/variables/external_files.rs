//! Finds the files outside the repository that supply a stack with values.
//!
//! A pull request can add `x.auto.tfvars` as a symlink to any file on the CI runner, and use one of
//! its variables as a name or a realm. The evaluator marks such values, so that no report prints
//! them.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{FileBoundary, Overlay};

use super::layers::InputVariables;
use crate::github::paths::find_repository_root;

/// Selects the external files among those that set `variables`, and among the symlinks in a stack's
/// modules. `root` is the workspace root.
pub(super) fn find_external_files<'a>(
    root: &Path,
    overlay: &Overlay,
    variables: &'a InputVariables,
    symlinks: impl Iterator<Item = &'a Arc<Path>>,
) -> Arc<BTreeSet<Arc<Path>>> {
    let locations = variables
        .values
        .values()
        .filter_map(|it| it.first_location());
    let mut files: BTreeSet<_> = locations
        .map(|it| &it.path)
        .chain(symlinks)
        .cloned()
        .collect();
    if !files.is_empty() {
        let boundary = FileBoundary::new(root, find_repository_root(root));
        files.retain(|path| !boundary.contains(path, overlay));
    }
    files.into()
}
