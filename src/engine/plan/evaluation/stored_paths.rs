//! Lets a stored package seem to be where `init` would install it. So `path.module` has the value
//! that Terraform gives it, and still leads to the files of the package.
//!
//! For example, a downloaded module `vpc` calls `file("${path.module}/policy.json")`. That path is
//! `.terraform/modules/vpc/policy.json`, but the file is read from our own download.

use std::path::{Path, PathBuf};

use gantrycd_base::files::{clean_path, normalize, relative};
use gantrycd_inputs::packages::package_root;
use gantrycd_inputs::project::{ModuleTree, NodeId};

const INSTALL_DIRECTORY: &str = ".terraform/modules";

/// The directory in which `init` would install the module of a remote call, relative to the root
/// module. `None` unless the module is in a stored package.
pub(super) fn install_path(tree: &ModuleTree, node: NodeId) -> Option<String> {
    let directory = &tree.nodes()[node].module.directory;
    let below = relative(package_root(directory)?, directory);
    let key = tree.call_path(node).join(".");
    Some(clean_path(&format!("{INSTALL_DIRECTORY}/{key}/{below}")))
}

/// The stored file or directory that `init` would install at an absolute path.
pub(super) fn stored_path(tree: &ModuleTree, path: &Path) -> Option<PathBuf> {
    let path = normalize(path);
    let installed = tree.root_module().directory.join(INSTALL_DIRECTORY);
    let mut names = path.strip_prefix(installed).ok()?.iter();
    let mut calls = names.next()?.to_str()?.split('.');
    let node = calls.try_fold(NodeId::ROOT, |node, name| tree.child(node, name))?;
    let package = package_root(&tree.nodes()[node].module.directory)?;
    Some(package.join(names.as_path()))
}
