//! Tracks symlinks to state files.
//!
//! Terraform follows a `terraform.tfstate` symlink, so its target is the state of the stack that
//! contains the link. Resolving links up front means that each target is read only once, however
//! many links point to it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use super::disk::real_path;

const WORKSPACES_DIRECTORY: &str = "terraform.tfstate.d";

/// Maps each symlink to its target. A broken link maps to itself, and later turns up as an
/// unreadable file.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct StateLinks(BTreeMap<PathBuf, PathBuf>);

impl StateLinks {
    pub(crate) fn add(&mut self, root: &Path, link: PathBuf) {
        let target = real_path(root, &link).unwrap_or_else(|| link.clone());
        self.0.insert(link, target);
    }

    /// Adds the state files reached through `link`, a symlinked `terraform.tfstate.d` or a
    /// symlinked Terraform workspace directory inside one.
    pub(crate) fn add_directory(&mut self, root: &Path, link: &Path) -> std::io::Result<()> {
        let mut workspaces = Vec::new();
        if link.ends_with(WORKSPACES_DIRECTORY) {
            for entry in fs::read_dir(link)? {
                workspaces.push(entry?.path());
            }
        } else {
            fs::metadata(link)?;
            workspaces.push(link.to_owned());
        }
        for workspace in workspaces {
            let state = workspace.join("terraform.tfstate");
            if state.is_file() || gantrycd_base::files::is_unreachable(&state) {
                self.add(root, state);
            }
        }
        Ok(())
    }

    /// Returns the target if `path` is a known link, and otherwise `path` itself.
    pub(crate) fn resolve<'a>(&'a self, path: &'a Path) -> &'a Path {
        self.0.get(path).map_or(path, |target| target)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Path, &Path)> {
        self.0.iter().map(|(link, target)| (&**link, &**target))
    }

    pub(crate) fn targets(&self) -> BTreeSet<&Path> {
        self.iter().map(|(_, target)| target).collect()
    }
}

/// Whether `path` is `terraform.tfstate.d` or a direct child of it, which holds one Terraform
/// workspace.
pub(crate) fn is_workspace_directory(path: &Path) -> bool {
    path.ancestors()
        .take(2)
        .any(|directory| directory.ends_with(WORKSPACES_DIRECTORY))
}
