//! Maps between the directory where `terraform init` would install a remote module and the
//! directory that holds our own download of it (its *package*). This lets `path.module` evaluate as
//! it does in Terraform, while file functions still find the module's files.
//!
//! For example, if the remote module `vpc` calls `file("${path.module}/policy.json")`, the path
//! evaluates to `.terraform/modules/vpc/policy.json`, but the file is read from our download.

use std::path::{Path, PathBuf};

use gantrycd_base::files::{clean_path, normalize, relative};
use gantrycd_inputs::packages::package_root;
use gantrycd_inputs::project::{ModuleTree, NodeId};

const INSTALL_DIRECTORY: &str = ".terraform/modules";

/// Returns the directory where `init` would install a remote module, relative to the root module.
/// Returns `None` unless the module comes from one of our downloads.
pub(super) fn install_path(tree: &ModuleTree, node: NodeId) -> Option<String> {
    let directory = &tree.nodes()[node].module.directory;
    let below = relative(package_root(directory)?, directory);
    let key = tree.call_path(node).join(".");
    Some(clean_path(&format!("{INSTALL_DIRECTORY}/{key}/{below}")))
}

/// Translates an absolute path under `.terraform/modules` to the corresponding path in our
/// download, if there is one.
pub(super) fn stored_path(tree: &ModuleTree, path: &Path) -> Option<PathBuf> {
    let path = normalize(path);
    let installed = tree.root_module().directory.join(INSTALL_DIRECTORY);
    let mut names = path.strip_prefix(installed).ok()?.iter();
    let mut calls = names.next()?.to_str()?.split('.');
    let node = calls.try_fold(NodeId::ROOT, |node, name| tree.child(node, name))?;
    let package = package_root(&tree.nodes()[node].module.directory)?;
    Some(package.join(names.as_path()))
}
